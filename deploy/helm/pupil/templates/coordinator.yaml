{{- $name := include "pupil.name" . }}
{{- $full := printf "%s-coordinator" $name }}
{{- $founders := int (include "pupil.founders" .) }}
{{- $c := .Values.coordinators }}
{{- $external := .Values.nats.external.url }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
  annotations:
    pupil/founders: {{ $founders | quote }}
data:
{{- /* One file per pod. The founders know each other, and later coordinators join the first three. */}}
{{- $peers := list }}
{{- $routes := list }}
{{- $first := list }}
{{- range until 3 }}
{{- $peer := printf "%s-%d=%s-%d.%s:7071" $full . $full . (include "pupil.host" (list $ "coordinator")) }}
{{- if lt . $founders }}
{{- $peers = append $peers $peer }}
{{- $routes = append $routes (printf "%s-%d.%s:6222" $full . (include "pupil.host" (list $ "coordinator"))) }}
{{- end }}
{{- if lt . (int $c.replicas) }}{{ $first = append $first $peer }}{{ end }}
{{- end }}
{{- range until (int $c.replicas) }}
  {{ $full }}-{{ . }}.yaml: |
    serve:
{{- if lt . $founders }}
      peers: {{ join "," $peers | quote }}
{{- else }}
      join: true
      peers: {{ join "," $first | quote }}
{{- end }}
{{- if not $external }}
      nats-peers: {{ join "," $routes | quote }}
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
  annotations:
    pupil/founders: {{ $founders | quote }}
spec:
  serviceName: {{ $full }}
  replicas: {{ $c.replicas }}
  podManagementPolicy: Parallel # most of them must be there before one is ready
  selector:
    matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pupil.podLabels" (list . "coordinator") | nindent 8 }}
      annotations:
        pupil/peers: {{ join "," $peers | sha256sum | trunc 16 | quote }}
{{- with .Values.podAnnotations }}
{{ toYaml . | indent 8 }}
{{- end }}
    spec:
      {{- include "pupil.pod" (list .) | nindent 6 }}
      serviceAccountName: {{ $full }}
      terminationGracePeriodSeconds: 30 # to hand over to another leader, and to leave the cluster
      {{- include "pupil.placement" $c | nindent 6 }}
{{- with $c.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
{{- end }}
{{- if $c.affinity }}
      affinity: {{- toYaml $c.affinity | nindent 8 }}
{{- else if eq $c.antiAffinity "required" }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 18 }}
{{- else if eq $c.antiAffinity "preferred" }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 20 }}
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 20 }}
{{- end }}
      containers:
        - name: coordinator
          image: {{ include "pupil.image" (list . "coordinator") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError # kubectl describe says why it ended
          securityContext: {{- include "pupil.container" . | nindent 12 }}
          args:
            - serve
            - --config=/etc/pupil/coordinator.yaml
            - --id=$(POD_NAME)
            - --data=/var/lib/pupil/coordinator
            - --listen=0.0.0.0:7070
            - --raft=0.0.0.0:7071
            - --advertise=$(POD_NAME).{{ include "pupil.host" (list . "coordinator") }}:7071
{{- if $external }}
            - --nats={{ $external }}
            - --nats-credentials=/etc/pupil/broker/broker.json
{{- else }}
            - --nats-listen=0.0.0.0:4222
            - --nats-advertise=$(POD_NAME).{{ include "pupil.host" (list . "coordinator") }}:4222
            - --nats-routes=0.0.0.0:6222
{{- end }}
            - --token-file=/etc/pupil/secrets/token
            - --worker-token-file=/etc/pupil/secrets/worker-token
            - --storage={{ include "pupil.storageURL" . }}
            - --data-plane={{ $c.dataPlane }}
            - --worker-timeout={{ $c.workerTimeout }}
            - --election-timeout={{ $c.electionTimeout }}
{{- if .Values.tls.enabled }}
            - --tls-cert=/etc/pupil/tls/tls.crt
            - --tls-key=/etc/pupil/tls/tls.key
            - --tls-ca=/etc/pupil/tls/ca.crt
{{- else }}
            - --insecure
{{- end }}
            - --metrics-listen=0.0.0.0:9090
            - --metrics-token-file=/etc/pupil/secrets/metrics-token
            {{- include "pupil.tracingArgs" . | nindent 12 }}
            - --log-level={{ .Values.logLevel }}
            - --log-format={{ .Values.logFormat }}
{{- with $c.extraArgs }}
{{ toYaml . | indent 12 }}
{{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: HOME, value: /tmp}
            {{- include "pupil.storageEnv" . | nindent 12 }}
            {{- include "pupil.tracingEnv" . | nindent 12 }}
{{- with $c.extraEnv }}
{{ toYaml . | indent 12 }}
{{- end }}
          ports:
            - {name: commands, containerPort: 7070}
            - {name: raft, containerPort: 7071}
{{- if not $external }}
            - {name: nats, containerPort: 4222}
            - {name: routes, containerPort: 6222}
{{- end }}
            - {name: metrics, containerPort: 9090}
          startupProbe: # a long log takes a while to be read
            httpGet: {path: /healthz, port: commands, scheme: {{ include "pupil.scheme" . }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: commands, scheme: {{ include "pupil.scheme" . }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe: # there is a leader, and this one knows it
            httpGet: {path: /readyz, port: commands, scheme: {{ include "pupil.scheme" . }}}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml $c.resources | nindent 12 }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/pupil}
            - {name: config, mountPath: /etc/pupil/coordinator.yaml, subPathExpr: $(POD_NAME).yaml, readOnly: true}
            - {name: secrets, mountPath: /etc/pupil/secrets, readOnly: true}
{{- if $external }}
            - {name: broker, mountPath: /etc/pupil/broker, readOnly: true}
{{- end }}
{{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/pupil/tls, readOnly: true}
{{- end }}
            - {name: scratch, mountPath: /tmp}
            {{- include "pupil.dataMount" . | nindent 12 }}
      volumes:
        - name: config
          configMap: {name: {{ $full }}}
        {{- include "pupil.secretVolume" (list (include "pupil.secret" .) "secrets" "token" "worker-token" "metrics-token") | nindent 8 }}
{{- if $external }}
        {{- include "pupil.secretVolume" (list .Values.nats.external.existingSecret "broker" "broker.json") | nindent 8 }}
{{- end }}
{{- if .Values.tls.enabled }}
        {{- include "pupil.tlsVolume" (include "pupil.tlsSecret" .) | nindent 8 }}
{{- end }}
        - name: scratch
          emptyDir: {}
        {{- include "pupil.dataVolume" . | nindent 8 }}
  {{- include "pupil.claims" (list . $full "coordinators.storage" "state" $c.storage.size $c.storage.className) | nindent 2 }}
---
# Names the coordinators and their brokers even before they are ready, because they must first elect a leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "pupil.selector" (list . "coordinator") | nindent 4 }}
  ports:
    - {name: commands, port: 7070, targetPort: commands}
    - {name: raft, port: 7071, targetPort: raft}
{{- if not $external }}
    - {name: nats, port: 4222, targetPort: nats}
    - {name: routes, port: 6222, targetPort: routes}
{{- end }}
    - {name: metrics, port: 9090, targetPort: metrics}
---
# Any coordinator, for commands.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
{{- with $c.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
{{- end }}
spec:
  type: {{ $c.service.type }}
  selector: {{- include "pupil.selector" (list . "coordinator") | nindent 4 }}
  ports:
    - {name: commands, port: {{ $c.service.port }}, targetPort: commands}
{{- if $c.podDisruptionBudget }}
---
# Evict one at a time, so that a majority remains.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # one that does not get ready holds up no drain
  selector:
    matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 6 }}
{{- end }}
