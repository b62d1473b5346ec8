{{- if eq .Values.storage.type "bundled" }}
{{- $b := .Values.storage.bundled }}
{{- $full := printf "%s-store" (include "pupil.name" .) }}
{{- $server := include "pupil.store" . }}
{{- $installed := include "pupil.installedStore" . | default $server }}
{{- if ne $server $installed }}
{{- fail (printf `storage.bundled: the release's store is %[1]s, whose files %[2]s cannot read. Set storage.bundled.server=%[1]s to keep it.
To start with an empty %[2]s, download what you need, delete the StatefulSet and repeat the upgrade. The old volume stays:
  kubectl -n %[3]s delete statefulset %[4]s` $installed $server .Release.Namespace $full) }}
{{- end }}
{{- $minio := eq $server "minio" }}
{{- /* Each server has a claim of its own, so neither is ever given the other's files. */}}
{{- $claim := ternary "data" "objects" $minio }}
{{- /* A single server without TLS, for trying out the chart. Do not keep real data in it. */}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "store") | nindent 4 }}
spec:
  serviceName: {{ $full }}
  replicas: 1
  selector:
    matchLabels: {{- include "pupil.selector" (list . "store") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pupil.podLabels" (list . "store") | nindent 8 }}
{{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
{{- end }}
    spec:
      {{- include "pupil.pod" (list .) | nindent 6 }}
      serviceAccountName: {{ $full }}
      initContainers:
        - name: bucket # a folder is a bucket
          image: {{ include "pupil.storeImage" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext: {{- include "pupil.container" . | nindent 12 }}
          command: [mkdir, -p, {{ ternary "/data/pupil" "/data/buckets/pupil" $minio }}]
          resources: {{- toYaml $b.resources | nindent 12 }}
          volumeMounts:
            - {name: {{ $claim }}, mountPath: /data}
      containers:
        - name: {{ $server }}
          image: {{ include "pupil.storeImage" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext: {{- include "pupil.container" . | nindent 12 }}
{{- if $minio }}
          command: [{{ $b.program | default "minio" | quote }}, server, --address, ":9000", --config-dir, /tmp/config, /data]
          env:
            - name: MINIO_ROOT_USER
              valueFrom: {secretKeyRef: {name: {{ include "pupil.storageSecret" . }}, key: access-key}}
            - name: MINIO_ROOT_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ include "pupil.storageSecret" . }}, key: secret-key}}
            - {name: MINIO_BROWSER, value: "off"}
            - {name: MINIO_UPDATE, value: "off"}
            - {name: HOME, value: /tmp}
{{- else }}
          {{- /* With O_TMPFILE, a listing can show the temporary name of an object that is being replaced. */}}
          command: [{{ $b.program | default "versitygw" | quote }}, --port, ":9000", --health, /health, --quiet, posix, --disableotmp, /data/buckets]
          env:
            - name: ROOT_ACCESS_KEY
              valueFrom: {secretKeyRef: {name: {{ include "pupil.storageSecret" . }}, key: access-key}}
            - name: ROOT_SECRET_KEY
              valueFrom: {secretKeyRef: {name: {{ include "pupil.storageSecret" . }}, key: secret-key}}
{{- end }}
          ports:
            - {name: s3, containerPort: 9000}
          startupProbe:
            httpGet: {path: {{ ternary "/minio/health/live" "/health" $minio }}, port: s3}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: {{ ternary "/minio/health/live" "/health" $minio }}, port: s3}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- /* The path "ready" answers 200 while MinIO still refuses requests. */}}
            httpGet: {path: {{ ternary "/minio/health/cluster" "/health" $minio }}, port: s3}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml $b.resources | nindent 12 }}
          volumeMounts:
            - {name: {{ $claim }}, mountPath: /data}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: scratch
          emptyDir: {}
  {{- include "pupil.claims" (list . $full "storage.bundled" $claim $b.size $b.className) | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $full }}
  labels: {{- include "pupil.labels" (list . "store") | nindent 4 }}
spec:
  selector: {{- include "pupil.selector" (list . "store") | nindent 4 }}
  ports:
    - {name: s3, port: 9000, targetPort: s3}
{{- end }}
