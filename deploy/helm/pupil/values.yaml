# The chart's values. values.schema.json rejects any others. See also docs/kubernetes.md.

nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local

# Images built from deploy/Containerfile. All pods run the same build.
image:
  registry: "" # such as registry.example/team; prepended to both repositories
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of secrets
  coordinator: pupil/coordinator
  worker: pupil/worker

# Extra labels and annotations for every pod.
podLabels: {}
podAnnotations: {}

logLevel: info # debug, info, warn or error
logFormat: json # json or text

# The cluster's token (from which broker passwords are derived), the workers' token and the metrics token. They are generated on
# install and kept across upgrades, unless you provide a secret with the keys token, worker-token and metrics-token.
secrets:
  existingSecret: ""

# A CA and two certificates are generated on install and kept across upgrades, unless you provide secrets with the keys ca.crt,
# tls.crt and tls.key, as cert-manager creates them.
tls:
  enabled: true # if false, anyone on the network can read and modify traffic
  existingSecret: "" # for coordinators
  worker:
    existingSecret: "" # for workers and commands; default: tls.existingSecret, if set
  extraNames: [] # extra names for the generated certificate, such as a load balancer's
  days: 3650 # lifetime of generated certificates

coordinators:
  replicas: 3 # 1, 3 or 5
  # The initial number of coordinators, for tools that render the chart without cluster access. Default: the number at install
  # time, or replicas.
  founders: null
  # How gradients travel: mesh (directly between workers, even with no coordinator up), broker, or auto (mesh, or broker if
  # nats.external is set).
  dataPlane: auto
  workerTimeout: 3s # a worker that is silent for this long is considered lost
  electionTimeout: 500ms # a leader that is silent for this long is replaced
  storage:
    size: 1Gi # per coordinator
    className: null # null: the cluster's default
  antiAffinity: preferred # required (never two on one node), preferred or none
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
    annotations: {} # for example, to assign an IAM role for S3
  extraArgs: []
  extraEnv: []

# Each coordinator embeds a broker. With coordinators.dataPlane: broker it also relays all gradients, so give the coordinators
# enough CPU and bandwidth.
nats:
  external:
    url: "" # such as tls://nats.example:4222; replaces the embedded brokers
    existingSecret: "" # with the key broker.json, which holds that server's credentials
    ports: [4222] # opened by the network policy

workers:
  kind: Deployment # or StatefulSet, whose workers keep their names and, with cache.persistent, their cache
  replicas: 2
  threads: null # compute threads; null: the CPU limit
  graceSeconds: 60 # time for a terminating pod to finish its step and hand over; must be longer than a step
  resources:
    requests: {cpu: "2", memory: 1Gi}
    limits: {cpu: "2", memory: 4Gi}
  cache: # for datasets and weights from S3
    sizeGB: 10 # 0 disables it
    persistent: false # requires a StatefulSet
    className: null
  hub: # for models from Hugging Face that submit could not copy into the run's storage
    enabled: false
    existingSecret: "" # with the key token, for gated and private models
    endpoint: "" # of a mirror
    ports: [443] # opened by the network policy
    cache:
      sizeGB: 10 # per pod
      existingClaim: "" # a ReadWriteMany claim, for one persistent cache shared by all workers
  spot: false # tolerate spot and preemptible nodes
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podDisruptionBudget:
    maxUnavailable: null # such as 1 or 25%; null: a drain may evict all at once
  autoscaling: # scales with the runs' lanes and shards; needs an adapter that exposes both metrics as external ones
    enabled: false
    minReplicas: 1
    maxReplicas: 8
    lanesPerWorker: 2
    metric: pupil_run_lanes
    shardsPerWorker: 8 # of packing and feature extraction; a large dataset has 256 or more
    shardMetric: pupil_run_shards # "": follow only the lanes
  serviceAccount:
    annotations: {}
  extraArgs: []
  extraEnv: []

# A Job that runs coordinator train: from images in a bucket to a student.
train:
  images: "" # s3://bucket/photos, which the workers must be able to read; "": no Job
  run: "" # the run's name; a Job that starts again continues it, unless it was cancelled
  minutes: 30
  output: "" # s3://bucket/folder for a copy of student/ and summary.json; they also stay in the run's storage
  existingSecret: "" # with the key token, of the role submitter; default: the cluster's token
  hub: # the Job downloads the models, and uploads them for the workers
    existingSecret: "" # with the key token, for gated and private models
    endpoint: "" # of a mirror
    ports: [443] # opened by the network policy
  resources: # the Job times a few steps, so give it the kind of CPU that the workers have
    requests: {cpu: "2", memory: 2Gi}
    limits: {cpu: "2", memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  extraArgs: [] # such as --classes=cat,dog
  extraEnv: []

# Where datasets, teachers and runs are.
storage:
  type: bundled # bundled: one S3 server, for trials; s3; volume: a claim that all pods mount
  s3:
    url: "" # s3://bucket/prefix, under which each run gets a folder
    endpoint: "" # https://host:port; default: AWS
    region: ""
    existingSecret: "" # with the keys access-key and secret-key; default: the service account's role
    ports: [443, 9000] # opened by the network policy; add 80 if a node agent provides role credentials
  volume:
    existingClaim: "" # ReadWriteMany; jobs see it as /data, and runs go in /data/runs
  bundled:
    # versitygw or minio. Default: what the image's name says, or else what the release has already, or else versitygw. Tools that render the
    # chart without cluster access cannot see that, so set minio there for a release that began with it.
    server: ""
    image: "" # default: versity/versitygw:v1.8.0; for MinIO the installed image, or else quay.io/minio/minio:RELEASE.2025-09-07T16-13-09Z
    program: "" # the server's command in that image, if it is not versitygw or minio
    size: 20Gi
    className: null
    existingSecret: "" # with the keys access-key and secret-key; default: generated
    resources:
      requests: {cpu: 100m, memory: 256Mi}
      limits: {cpu: "1", memory: 1Gi}

networkPolicy:
  enabled: true
  # NetworkPolicy peers that may use the API. The release's pods and kubectl port-forward always can.
  commandsFrom: []
  # Who may read metrics.
  metricsFrom:
    - namespaceSelector: {}

# Traces of steps for an OpenTelemetry collector, OTLP over HTTP.
tracing:
  endpoint: "" # such as http://collector.observability:4318; empty disables tracing
  every: 100 # trace one step in this many
  headers: {existingSecret: "", key: headers} # extra headers as "name=value,...", such as authorization=Bearer%20TOKEN
  ports: [4318] # opened by the network policy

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
