"""The plugins with which pytest runs the process tests. pytest.ini has the settings.

  choice            which tests run, in which order, and which stay together on one worker
  environment       the program under test, the network namespace, ports and npm folders
  imports           the rooms' folders of tests/integration are on Python's path
  interrupts        Ctrl-C and SIGTERM leave no node behind
  renewal           after a failure, the rest of a class gets a new scene
  results           each test's verdict for ./dev test
  timers            nodes are patient with a silent member, unless their test asks otherwise
  unittest_support  what unittest reports and pytest 7 would miss
"""
