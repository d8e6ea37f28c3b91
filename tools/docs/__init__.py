"""Builds the manual's site from docs/ (./dev docs). generate.py and words.py are commands of their own."""
