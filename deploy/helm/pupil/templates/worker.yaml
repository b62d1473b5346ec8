{{- $w := .Values.workers }}
{{- $full := printf "%s-worker" (include "pupil.name" .) }}
{{- $set := eq $w.kind "StatefulSet" }}
{{- $keepsCache := and $set $w.cache.persistent (gt (int $w.cache.sizeGB) 0) }}
{{- $mesh := eq (include "pupil.mesh" .) "true" }}
{{- $hub := include "pupil.hub" . | fromYaml }}
apiVersion: apps/v1
kind: {{ $w.kind }}
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "worker") | nindent 4 }}
spec:
{{- if not $w.autoscaling.enabled }}
  replicas: {{ $w.replicas }}
{{- end }}
{{- if $set }}
  serviceName: {{ $full }}
  podManagementPolicy: Parallel
{{- else }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 0, maxUnavailable: 100%} # All stop together, since a cluster takes the workers of only one release.
  progressDeadlineSeconds: {{ add (int $w.graceSeconds) 600 }}
{{- end }}
  selector:
    matchLabels: {{- include "pupil.selector" (list . "worker") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pupil.podLabels" (list . "worker") | nindent 8 }}
{{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
{{- end }}
    spec:
      {{- include "pupil.pod" (list .) | nindent 6 }}
      serviceAccountName: {{ $full }}
      terminationGracePeriodSeconds: {{ add (int $w.graceSeconds) 15 }} # more than --grace
      {{- include "pupil.placement" $w | nindent 6 }}
{{- if or $w.spot $w.tolerations }}
      tolerations:
{{- if $w.spot }}
        - {key: cloud.google.com/gke-spot, operator: Equal, value: "true", effect: NoSchedule}
        - {key: kubernetes.azure.com/scalesetpriority, operator: Equal, value: spot, effect: NoSchedule}
        - {key: spot, operator: Exists} # as many clusters on AWS name it
{{- end }}
{{- with $w.tolerations }}
{{ toYaml . | indent 8 }}
{{- end }}
{{- end }}
{{- with $w.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
{{- end }}
{{- with $w.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
{{- end }}
      containers:
        - name: worker
          image: {{ include "pupil.image" (list . "worker") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {{- include "pupil.container" . | nindent 12 }}
          args:
            - join
            - --id=$(POD_NAME)
            - --coordinator={{ include "pupil.coordinatorURL" . }}
            - --token-file=/etc/pupil/secrets/worker-token
            - --grace={{ $w.graceSeconds }}s
            - --threads=$(THREADS)
{{- if .Values.tls.enabled }}
            - --tls-cert=/etc/pupil/tls/tls.crt
            - --tls-key=/etc/pupil/tls/tls.key
            - --tls-ca=/etc/pupil/tls/ca.crt
{{- end }}
{{- if $mesh }}
            - --ring-listen=0.0.0.0:4223 # the others hear the address from which this one reaches the broker
{{- end }}
            - --metrics-listen=0.0.0.0:9090
            - --metrics-token-file=/etc/pupil/secrets/metrics-token
{{- if .Values.tls.enabled }}
            - --metrics-tls-cert=/etc/pupil/tls/tls.crt
            - --metrics-tls-key=/etc/pupil/tls/tls.key
{{- end }}
            {{- include "pupil.tracingArgs" . | nindent 12 }}
            - --log-level={{ .Values.logLevel }}
            - --log-format={{ .Values.logFormat }}
{{- with $w.extraArgs }}
{{ toYaml . | indent 12 }}
{{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: THREADS
{{- if $w.threads }}
              value: {{ $w.threads | quote }}
{{- else }}
              valueFrom: {resourceFieldRef: {containerName: worker, resource: limits.cpu, divisor: "1"}}
{{- end }}
            - {name: HOME, value: /tmp}
            - {name: PUPIL_CACHE_DIR, value: /var/cache/pupil}
            - {name: PUPIL_CACHE_SIZE, value: {{ if $w.cache.sizeGB }}{{ $w.cache.sizeGB }}GB{{ else }}"0"{{ end }}}
{{- if $hub.enabled }}
            - {name: HF_HOME, value: /var/cache/huggingface}
{{- with $hub.endpoint }}
            - {name: HF_ENDPOINT, value: {{ . | quote }}}
{{- end }}
{{- with $hub.existingSecret }}
            - name: HF_TOKEN
              valueFrom: {secretKeyRef: {name: {{ . }}, key: token}}
{{- end }}
{{- end }}
            {{- include "pupil.storageEnv" . | nindent 12 }}
            {{- include "pupil.tracingEnv" . | nindent 12 }}
{{- with $w.extraEnv }}
{{ toYaml . | indent 12 }}
{{- end }}
          ports:
            - {name: metrics, containerPort: 9090}
{{- if $mesh }}
            - {name: ring, containerPort: 4223}
{{- end }}
          startupProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ include "pupil.scheme" . }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ include "pupil.scheme" . }}}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe: # a coordinator has taken it in
            httpGet: {path: /readyz, port: metrics, scheme: {{ include "pupil.scheme" . }}}
            periodSeconds: 5
            timeoutSeconds: 10
          resources: {{- toYaml $w.resources | nindent 12 }}
          volumeMounts:
            - {name: cache, mountPath: /var/cache/pupil}
{{- if $hub.enabled }}
            - {name: models, mountPath: /var/cache/huggingface}
{{- end }}
            - {name: secrets, mountPath: /etc/pupil/secrets, readOnly: true}
{{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/pupil/tls, readOnly: true}
{{- end }}
            - {name: scratch, mountPath: /tmp}
            {{- include "pupil.dataMount" . | nindent 12 }}
      volumes:
{{- if not $keepsCache }}
        - name: cache
          emptyDir: {sizeLimit: {{ add1 (int $w.cache.sizeGB) }}G}
{{- end }}
{{- if $hub.enabled }}
        - name: models
{{- with $hub.cache.existingClaim }}
          persistentVolumeClaim: {claimName: {{ . }}}
{{- else }}
          emptyDir: {sizeLimit: {{ int $hub.cache.sizeGB }}G}
{{- end }}
{{- end }}
        {{- include "pupil.secretVolume" (list (include "pupil.secret" .) "secrets" "worker-token" "metrics-token") | nindent 8 }}
{{- if .Values.tls.enabled }}
        {{- include "pupil.tlsVolume" (include "pupil.workerTLSSecret" .) | nindent 8 }}
{{- end }}
        - name: scratch
          emptyDir: {}
        {{- include "pupil.dataVolume" . | nindent 8 }}
{{- if $keepsCache }}
  {{- include "pupil.claims" (list . $full "workers.cache" "cache" (printf "%dG" (add1 (int $w.cache.sizeGB))) $w.cache.className) | nindent 2 }}
{{- end }}
---
# Names the workers for metrics scraping. Workers reach each other by address.
apiVersion: v1
kind: Service
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "worker") | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "pupil.selector" (list . "worker") | nindent 4 }}
  ports:
    - {name: metrics, port: 9090, targetPort: metrics}
{{- if not (kindIs "invalid" $w.podDisruptionBudget.maxUnavailable) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "worker") | nindent 4 }}
spec:
  maxUnavailable: {{ $w.podDisruptionBudget.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "pupil.selector" (list . "worker") | nindent 6 }}
{{- end }}
{{- with $w.autoscaling }}
{{- if .enabled }}
---
# Scales to one worker per lanesPerWorker lanes or per shardsPerWorker shards, over all runs, whichever is more.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list $ "worker") | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: {{ $w.kind }}, name: {{ $full }}}
  minReplicas: {{ .minReplicas }}
  maxReplicas: {{ .maxReplicas }}
  metrics:
    - type: External
      external:
        metric:
          name: {{ .metric }}
          selector:
            matchLabels: {namespace: {{ $.Release.Namespace }}}
        target: {type: AverageValue, averageValue: {{ .lanesPerWorker | quote }}}
{{- if .shardMetric }}
    - type: External
      external:
        metric:
          name: {{ .shardMetric }}
          selector:
            matchLabels: {namespace: {{ $.Release.Namespace }}}
        target: {type: AverageValue, averageValue: {{ .shardsPerWorker | default 8 | quote }}}
{{- end }}
{{- end }}
{{- end }}
