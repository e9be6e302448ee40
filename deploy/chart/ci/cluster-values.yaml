# All options of a cluster.
auth: {existingSecret: redpoll-password}
cluster: {nodes: 9, replicas: 2}
commonLabels: {team: data}
commonConfiguration: |
  maxmemory-policy allkeys-lru
node:
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}
  persistence: {size: 12Gi, storageClass: fast}
  podAntiAffinityPreset: soft
  extraEnvVars: [{name: REDPOLL_JVM_OPTIONS, value: -Xmx512m}]
  sidecars: [{name: log, image: busybox, args: [sleep, infinity]}]
sentinel: {replicaCount: 5}
networkPolicy: {allowExternal: false}
tls: {enabled: true, certManager: {issuerRef: {name: ca, kind: ClusterIssuer}}}
metrics:
  allowFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
console: {enabled: true, readOnly: true}
backup: {enabled: true}
extraDeploy:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-more"}}
