# The guide is docs/guides/containers.md

replicaCount: 3

image:
  repository: kith # build it from the Dockerfile and push it to your registry
  tag: "" # the default is the chart's appVersion
  digest: "" # sha256:..., which wins over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Kith's configuration, such as connectors and apps. It is merged over what the chart renders.
# A new installation with generated keys gets the newest compatibility level. With keys of yours, set `compatibility` here.
config: {}
# Merged over the chart's entry of `clusters`, such as failover or admission.
cluster: {}

secrets:
  # A Secret of yours with the keys master-key, mesh-key and journal-key (each from `kith keygen psk`), and
  # any others that `config` refers to as <name>. Without one the chart generates the three keys. It keeps them at
  # an upgrade by looking them up, which `helm template` and Argo CD cannot do.
  existingSecret: ""
  # More keys for the generated Secret.
  extra: {}
  # The URL of another secret provider, such as Vault, in place of a Secret.
  provider: ""

env: []
extraVolumes: []
extraVolumeMounts: []

clusterDomain: cluster.local
ipFamily: IPv4 # of the pods' first address: IPv4 or IPv6

ports:
  http: 8080
  admin: 9090 # metrics, probes, the admin API and the dashboard
  membership: 9450
  data: 9451
  # Each of these gets a Service of its own, NAME-ldap or NAME-redis. Give the port on which `config` has
  # ldapProvider.uri or caches[].endpoint.address listen.
  # ldap: 1389
  # redis: 6379

service:
  type: ClusterIP
  port: 80
  annotations: {}

# It leads all paths of these hosts to the Service. Add the controller to config.http.trustedProxies.
ingress:
  enabled: false
  className: ""
  annotations: {}
  hosts: []
  tls: [] # as in an Ingress: hosts and secretName

persistence:
  enabled: true # without it a pod that is replaced gets its state from the others
  size: 2Gi
  storageClass: ""

# Kith runs one worker for each processor of the CPU limit, or of the machine without one. `config.workers`
# sets the number.
resources:
  requests: { cpu: 100m, memory: 128Mi }
  limits: { cpu: "2" }

terminationGracePeriodSeconds: 35 # longer than http.drain.delay and http.drain.timeout together

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# DoNotSchedule makes the spread over zones and machines a requirement.
whenUnsatisfiable: ScheduleAnyway

# The mesh ports are open to Kith's own pods only. The lists are NetworkPolicy peers; an empty one admits everybody.
networkPolicy:
  enabled: true
  httpFrom: []
  adminFrom:
    - podSelector: {} # this namespace; add that of your Prometheus
  ldapFrom:
    - podSelector: {}
  redisFrom:
    - podSelector: {}
  extraIngress: []

serviceMonitor:
  enabled: false # needs the Prometheus Operator
  interval: 30s
  labels: {}
  tlsConfig: {} # the operator's, such as ca and serverName, where config.admin.tls is set

serviceAccount:
  annotations: {}
  automountToken: false # Vault's Kubernetes login needs the token

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
