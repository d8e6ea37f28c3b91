"""The drill: real nodes, a random story of acts and faults, and a model that checks each step.

docs/contributing/drill.md explains it. These are its parts:

  topologies/  how nodes are joined              features/    what gives and takes access, or stores something
  operations/  what an operator does to nodes    faults/      what happens to them

  parts      how those files declare themselves  model        what is promised, and which node knows of it
  world      the nodes and peers of one story    check        compares the model with every ready node
  node       one node, as an operator sees it    admitted     the exceptions that SECURITY.md admits
  story      a story as text                     known        the faults that are not mended yet
  draw       chooses a story by a seed           play         runs one, in a process of its own
  shrink     makes a failing one short           campaign     runs many
"""
