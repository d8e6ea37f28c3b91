"""Real processes on this machine: what the tests and the benchmarks start and watch.

  process    a place for one run: temporary folder, free ports, child processes that end with it
  cluster    kith nodes: their configuration files, start, kill -9, SIGTERM, /status
  journey_files  nodes whose files `kith init` and `kith join` have written
  testing    the base classes of tests: ProcessTest and SharedClusterTest
  settle     waits until replication and the records of usage have caught up
  contract   checks responses of the admin API against its OpenAPI document, with python3-jsonschema
  unshared   gives each test of a class a scene of its own
  balancer   HAProxy and NGINX in front of the nodes, round robin, no affinity
  browser    one person: cookies, redirects, forms
  upstream   an application that tells what reached it
  faults     a TCP proxy that delays, cuts and records
  websocket  the few lines of RFC 6455 that a test needs
  resp       the Redis protocol as a client speaks it
  redis      a real redis-server
  ldap       a real slapd, and an LDAP client
  active_directory  a domain, as Samba or as a mock
  peers      npm folders and packages of conda-forge, installed when they are needed
  model_provider  a strict mock of OpenAI, Anthropic and Gemini
  batch_provider  the same with files and batches
  billing_provider  a mock that keeps its own bill, also for calls that nobody reads to their end
  coding_clients  the real Claude Code and Codex
  sdk_types  the names in the TypeScript types of the SDKs of OpenAI and Anthropic
  saml       both sides of SAML 2.0, with xmlsec1 and the OASIS schemas
  rsa_keys   keys that one test leaves to the next
  clock      a wall clock of their own for some processes
  loopback   a network namespace that no test can leave
  hosts      Debian systems with namespaces and cgroups of their own, for Docker and systemd
  kubernetes_node  a kubelet with its control plane, in such a host
  tiers      @slow and @heavy: the tests that `./dev test` leaves to the rotation
  shares     divides a long check among parts of the rotation
  again      the variables with which a failed test runs again
  timers     @real_timers: the tests whose nodes take a silent member for hung as soon as the product does
  rooms      which files of tests belong to a room
  sources    the files of src/, for tests that read the code

Python's standard library only. Network traffic goes to loopback only.
"""
