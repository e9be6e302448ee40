# The values of the chart, with their defaults. The names are those of Bitnami's chart for Redis, if it has the same
# value. A name that is not in this file is refused.

# From a parent chart: `imageRegistry`, `imagePullSecrets` and `storageClass` apply to all its charts.
global: {}

# Replaces "redpoll" in the names of all objects; fullnameOverride replaces the whole name.
nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
commonLabels: {}
# Additional objects, as YAML or as text with templates.
extraDeploy: []

image:
  registry: ""
  repository: redpoll
  # Empty: the chart's appVersion.
  tag: ""
  # Used instead of the tag: sha256:…
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# cluster: shards with replicas, and sentinels that replace failed masters. Clients need to know Redis Cluster.
# replication: one master with replicas, and sentinels. Clients need to know Redis Sentinel, or use masterService.
# standalone: one node. Works with any client. It cannot be changed later.
architecture: cluster

cluster:
  # Total number of nodes: shards × (1 + replicas). 6 nodes with 1 replica each are 3 shards.
  nodes: 6
  # Number of replicas of each master.
  replicas: 1
  # For clients outside Kubernetes: each node has a second port with its own Service, and sends these clients addresses
  # that they can reach.
  externalAccess:
    enabled: false
    # The address of a node for these clients: "{pod}.redis.example.com". {pod} is replaced by the pod's name, such as
    # redpoll-shard-0-1. With NodePort, use the address of any machine of the Kubernetes cluster for all nodes.
    hostTemplate: ""
    service:
      # Or NodePort.
      type: LoadBalancer
      # With NodePort, each node has a different port: pod 1 of shard 2 has this port + 21.
      port: 6379
      # {pod} is replaced here as well: external-dns.alpha.kubernetes.io/hostname: "{pod}.redis.example.com"
      annotations: {}

# Only with architecture replication.
replica:
  replicaCount: 2

# For clients without support for Redis Cluster and Sentinel: two HAProxy pods that connect them to the master. Only
# with architecture replication.
masterService:
  enabled: false
  image: haproxy:3.2-alpine
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 128Mi}

auth:
  # Whether clients need a password.
  enabled: true
  # Prefer existingSecret: Helm also stores this value in the release.
  password: ""
  # The name of an existing Secret. Its key `second-password` is valid as well, so that the password can be changed
  # without downtime: see README.md beside this chart.
  existingSecret: ""
  existingSecretPasswordKey: redis-password
  # Nodes and sentinels log in at each other with a random secret, which upgrades keep. Set this to false with Argo CD
  # and other users of `helm template`, which cannot look it up. The keys `cluster-secret` and `second-cluster-secret`
  # of existingSecret are then used if they exist, and otherwise the password.
  generateClusterSecret: true

# Lines of redis.conf for all nodes, after those of the chart:
#   maxmemory-policy allkeys-lru
# maxmemory is derived from the memory limit. Ports, TLS, passwords and the cluster have separate values.
commonConfiguration: ""

node:
  # io-threads is derived from the CPU request. There is no CPU limit on purpose, because a throttled node may be
  # considered down. The memory request should equal the limit.
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  persistence:
    enabled: true
    # Three times the memory limit: a rewrite of the append-only file needs room for both.
    size: 8Gi
    # Empty: the default of the Kubernetes cluster.
    storageClass: ""
  # hard: the nodes of a shard must run on different machines. soft: they do if possible. Empty: no rule.
  podAntiAffinityPreset: hard
  # Used instead of the preset.
  affinity: {}
  nodeSelector: {}
  tolerations: []
  # Empty: the nodes of a shard are spread over zones if possible.
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  podLabels: {}
  podAnnotations: {}
  # For instance REDPOLL_JVM_OPTIONS.
  extraEnvVars: []
  extraVolumes: []
  extraVolumeMounts: []
  sidecars: []
  initContainers: []
  # Only the times can be changed; the checks themselves are fixed.
  startupProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60}
  livenessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3}
  readinessProbe: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 2}
  # Before a node ends, it hands its shard over and saves its data.
  terminationGracePeriodSeconds: 60

# The same values as for nodes. With architecture standalone there are no sentinels.
sentinel:
  # The name of the master for Sentinel-aware clients, with architecture replication.
  masterSet: mymaster
  # 3 or 5. It cannot be changed later.
  replicaCount: 3
  # How long a node must not answer before it counts as down. It takes precedence over cluster-node-timeout.
  downAfterMilliseconds: 2000
  # 384Mi are enough for about 370 nodes: see "Limits" in docs/sentinel.md.
  resources:
    requests: {cpu: 100m, memory: 384Mi}
    limits: {memory: 384Mi}
  # The volume contains the cluster map, which must not be lost.
  persistence:
    enabled: true
    size: 1Gi
    storageClass: ""
  podAntiAffinityPreset: hard
  affinity: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  podLabels: {}
  podAnnotations: {}
  extraEnvVars: []
  extraVolumes: []
  extraVolumeMounts: []
  sidecars: []
  initContainers: []
  startupProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60}
  livenessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3}
  readinessProbe: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 2}
  terminationGracePeriodSeconds: 60

# The Service to which clients connect first.
service:
  # Other types than ClusterIP are only possible with architecture standalone or for masterService. For a cluster, use
  # cluster.externalAccess.
  type: ClusterIP
  ports: {redis: 6379, sentinel: 26379}
  annotations: {}

# How many nodes of a shard (with architecture replication: of all nodes), and how many sentinels, may be evicted at the
# same time when a machine is drained.
pdb:
  create: true
  maxUnavailable: 1

networkPolicy:
  enabled: true
  # false: only pods with the label redpoll-client: "true" can connect, and only from the same namespace.
  allowExternal: true
  # Additional rules for nodes and sentinels.
  extraIngress: []

# TLS for clients, and between nodes and sentinels. Metrics and health checks do not use it.
tls:
  enabled: false
  # Whether clients must present a certificate of the same authority.
  authClients: true
  # The name of an existing Secret. A renewed certificate is used without a restart.
  existingSecret: ""
  certFilename: tls.crt
  certKeyFilename: tls.key
  certCAFilename: ca.crt
  certManager:
    # Used instead of existingSecret: cert-manager creates the certificate: {name: my-issuer, kind: ClusterIssuer}
    issuerRef: {}

# Port 9121 has metrics for Prometheus, so no exporter is needed.
metrics:
  # Who may read the metrics, in the format of a NetworkPolicy: [{namespaceSelector: …}]. Empty: everybody.
  allowFrom: []
  # Needs the Prometheus operator.
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {}
  # Alerts, for the Prometheus operator.
  prometheusRule:
    enabled: false
    labels: {}
  # A ConfigMap that Grafana's sidecar finds by its label.
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}

# The web console, only with architecture cluster. It has no Service: open it with kubectl port-forward.
console:
  enabled: false
  # Refuse everything that changes data or the cluster, for every user.
  readOnly: false
  resources:
    requests: {cpu: 100m, memory: 768Mi}
    limits: {memory: 768Mi}

# Periodic backups: each run writes a consistent copy of all data into a new directory.
backup:
  enabled: false
  # In the time zone of Kubernetes, usually UTC.
  schedule: "0 3 * * *"
  # How many backups are kept.
  keep: 7
  # Used instead of a volume that the chart creates. That volume stays when the release is uninstalled.
  existingClaim: ""
  persistence:
    size: 8Gi
    storageClass: ""
  # Also for the pods of restore and `helm test`.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}

# Loads the data of a new release from a backup. A cluster needs the backup of a cluster. Omit this in later upgrades.
restore:
  # The directory of one backup, such as 2026-01-31T03-00-00Z
  directory: ""
  # The volume with the backup: <release>-backup. With architecture replication, several machines must be able to mount
  # it.
  existingClaim: ""
