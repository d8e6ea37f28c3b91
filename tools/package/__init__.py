"""Makes the .deb and the tarball from a finished build. `./dev package` runs it."""
