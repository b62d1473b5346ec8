# Values of the chart. values.schema.json refuses what is not here; docs/kubernetes.md tells how they go together.

nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local

# Images, made from deploy/Containerfile. All parts run one build.
image:
  registry: "" # such as registry.example/team; put before every repository
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of secrets
  coordinator: pupil/coordinator
  worker: pupil/worker

# Key-value settings for every pod, besides those of its part.
podLabels: {}
podAnnotations: {}

logLevel: info # debug, info, warn or error
logFormat: json # json or text

# Token of the cluster, of which the brokers' passwords are made, token with which workers join, token for metrics. Without a
# secret of yours they are drawn at the installation and kept over upgrades. A secret of yours has the keys token, worker-token
# and metrics-token.
secrets:
  existingSecret: ""

# Certificates. Without secrets of yours an authority and two certificates are made at the installation and kept over
# upgrades. Secrets of yours have the keys ca.crt, tls.crt and tls.key, as those of cert-manager do.
tls:
  enabled: true # false: everybody on the network can read along and change what is sent
  existingSecret: "" # of coordinators
  worker:
    existingSecret: "" # of workers and commands; default: that of the coordinators, if there is one
  extraNames: [] # more names in the certificate that is made, such as that of a load balancer
  days: 3650 # life of the certificates that are made

coordinators:
  replicas: 3 # 1, 3 or 5
  # How many the cluster began with, for tools that render the chart without the cluster. Default: what the installation had, or
  # replicas.
  founders: null
  # How the workers' sums go: mesh (straight from worker to worker, also while no coordinator lives), broker, or auto: mesh, with an
  # external broker broker.
  dataPlane: auto
  workerTimeout: 3s # a worker that is silent for so long is lost
  electionTimeout: 500ms # a leader that is silent for so long is replaced
  storage:
    size: 1Gi # of the log of each
    className: null # null: the cluster's default
  antiAffinity: preferred # required: never two on one node; preferred; none
  podDisruptionBudget: true
  service:
    type: ClusterIP
    port: 7070
    annotations: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {cpu: "2", memory: 1Gi}
  nodeSelector: {}
  tolerations: []
  affinity: {} # instead of antiAffinity
  priorityClassName: ""
  serviceAccount:
    annotations: {} # such as those that give a pod a role for S3
  extraArgs: []
  extraEnv: []

# Each coordinator has a broker within it; they carry the messages, and with coordinators.dataPlane broker the sums of the
# workers. Give the coordinators the CPU and the network for that.
nats:
  external:
    url: "" # such as tls://nats.example:4222; then the coordinators have none
    existingSecret: "" # with the key broker.json, whose users it knows
    ports: [4222] # which the network policy opens

workers:
  kind: Deployment # or StatefulSet, whose workers keep their names and, with cache.persistent, their cache
  replicas: 2
  threads: null # that compute; null: the limit of CPUs
  graceSeconds: 60 # to finish the step and hand over at the end of a pod; longer than a step takes
  resources:
    requests: {cpu: "2", memory: 1Gi}
    limits: {cpu: "2", memory: 4Gi}
  cache: # of datasets and weights on S3
    sizeGB: 10 # 0: none
    persistent: false # with a StatefulSet
    className: null
  hub: # for models from Hugging Face that submit could not copy into the run's storage
    enabled: false
    existingSecret: "" # with the key token, for gated and private models
    endpoint: "" # of a mirror
    ports: [443] # which the network policy opens
    cache:
      sizeGB: 10 # of each pod's own
      existingClaim: "" # ReadWriteMany; instead, one cache that all workers share and that outlives them
  spot: false # tolerate the nodes that clouds take away at any time
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podDisruptionBudget:
    maxUnavailable: null # such as 1 or 25%; null: a drain may take all at once
  autoscaling: # by the lanes of the runs; needs an adapter that offers pupil_run_lanes as an external metric
    enabled: false
    minReplicas: 1
    maxReplicas: 8
    lanesPerWorker: 2
    metric: pupil_run_lanes
  serviceAccount:
    annotations: {}
  extraArgs: []
  extraEnv: []

# Where datasets, teachers and runs are.
storage:
  type: bundled # bundled: one MinIO, for trials; s3; volume: a claim that all pods mount
  s3:
    url: "" # s3://bucket/prefix, below which each run has its folder
    endpoint: "" # https://host:port; default: AWS
    region: ""
    existingSecret: "" # with the keys access-key and secret-key; default: the role of the service account
    ports: [443, 9000] # which the network policy opens; add 80 where an agent on the node gives pods the keys of their role
  volume:
    existingClaim: "" # ReadWriteMany; runs are in its folder runs, and all of it is under /data in jobs
  bundled:
    image: minio/minio:RELEASE.2025-09-07T16-13-09Z
    size: 20Gi
    className: null
    existingSecret: "" # with the keys access-key and secret-key; default: drawn
    resources:
      requests: {cpu: 100m, memory: 256Mi}
      limits: {cpu: "1", memory: 1Gi}

networkPolicy:
  enabled: true
  # Who else may give commands: peers as in a NetworkPolicy. Pods of the release and kubectl port-forward always may.
  commandsFrom: []
  # Who may read metrics.
  metricsFrom:
    - namespaceSelector: {}

# Traces of steps for an OpenTelemetry collector, OTLP over HTTP.
tracing:
  endpoint: "" # such as http://collector.observability:4318; none: nothing is traced
  every: 100 # one of so many steps
  headers: {existingSecret: "", key: headers} # "name=value,..." to send along, such as a token
  ports: [4318] # which the network policy opens

monitoring:
  serviceMonitor:
    enabled: false # needs the Prometheus operator
    interval: 15s
    labels: {}
  rules:
    enabled: false # alerts; needs the Prometheus operator
    labels: {}
  dashboard:
    enabled: false # a config map that Grafana's sidecar finds by its label
    labels: {grafana_dashboard: "1"}
