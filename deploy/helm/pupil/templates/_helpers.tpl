{{/* The prefix of all object names. */}}
{{- define "pupil.name" -}}
{{- $chart := .Values.nameOverride | default .Chart.Name -}}
{{- if .Values.fullnameOverride -}}{{ .Values.fullnameOverride | trunc 40 | trimSuffix "-" }}
{{- else if contains $chart .Release.Name -}}{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- else -}}{{ printf "%s-%s" .Release.Name $chart | trunc 40 | trimSuffix "-" }}
{{- end -}}
{{- end -}}

{{/* A component's selector labels: (list . "worker"). They never change. */}}
{{- define "pupil.selector" -}}
{{- $ := index . 0 -}}
app.kubernetes.io/name: {{ $.Values.nameOverride | default $.Chart.Name }}
app.kubernetes.io/instance: {{ $.Release.Name }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end -}}

{{/* All labels of a component's objects. */}}
{{- define "pupil.labels" -}}
{{- $ := index . 0 -}}
{{ include "pupil.selector" . }}
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $.Release.Service }}
app.kubernetes.io/part-of: pupil
helm.sh/chart: {{ printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "pupil.podLabels" -}}
{{ include "pupil.labels" . }}
{{- with (index . 0).Values.podLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The image of a program: (list . "worker"). */}}
{{- define "pupil.image" -}}
{{- $ := index . 0 -}}
{{- with $.Values.image.registry -}}{{ trimSuffix "/" . }}/{{ end -}}
{{ index $.Values.image (index . 1) }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}
{{- end -}}

{{- define "pupil.pod" -}}
{{- $ := index . 0 -}}
automountServiceAccountToken: false
enableServiceLinks: false # its variables would begin with PUPIL_, as those for flags do
{{- with $.Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ . }}
{{- end }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{/* Scheduling settings of a component's pods: (list . values). */}}
{{- define "pupil.placement" -}}
{{- with .nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end -}}

{{- define "pupil.container" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
runAsNonRoot: true
capabilities: {drop: [ALL]}
{{- end -}}

{{/* The names of the secrets, and the files that a component mounts from them. */}}
{{- define "pupil.secret" -}}
{{ .Values.secrets.existingSecret | default (printf "%s-secrets" (include "pupil.name" .)) }}
{{- end -}}

{{- define "pupil.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "pupil.name" .)) }}
{{- end -}}

{{- define "pupil.workerTLSSecret" -}}
{{- if .Values.tls.worker.existingSecret -}}{{ .Values.tls.worker.existingSecret }}
{{- else -}}{{ .Values.tls.existingSecret | default (printf "%s-worker-tls" (include "pupil.name" .)) }}
{{- end -}}
{{- end -}}

{{- define "pupil.storageSecret" -}}
{{- if eq .Values.storage.type "s3" -}}{{ .Values.storage.s3.existingSecret }}
{{- else if eq .Values.storage.type "bundled" -}}{{ .Values.storage.bundled.existingSecret | default (printf "%s-store" (include "pupil.name" .)) }}
{{- end -}}
{{- end -}}

{{/* A cluster-internal DNS name: (list . "store"). */}}
{{- define "pupil.host" -}}
{{- $ := index . 0 -}}
{{ include "pupil.name" $ }}-{{ index . 1 }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end -}}

{{/* Any coordinator that is ready. */}}
{{- define "pupil.coordinatorURL" -}}
{{ ternary "https" "http" .Values.tls.enabled }}://{{ include "pupil.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ .Values.coordinators.service.port }}
{{- end -}}

{{- define "pupil.scheme" -}}
{{ ternary "HTTPS" "HTTP" .Values.tls.enabled }}
{{- end -}}

{{- define "pupil.tlsVolume" -}}
- name: tls
  secret: {secretName: {{ . }}, defaultMode: 0440}
{{- end -}}

{{/* A volume with selected keys of the token secret: (list name "secrets" "token" "metrics-token"). */}}
{{- define "pupil.secretVolume" -}}
- name: {{ index . 1 }}
  secret:
    secretName: {{ index . 0 }}
    defaultMode: 0440
    items:
{{- range slice . 2 }}
      - {key: {{ . }}, path: {{ . }}}
{{- end }}
{{- end -}}

{{/* How a process reaches the storage. */}}
{{- define "pupil.storageURL" -}}
{{- if eq .Values.storage.type "s3" -}}{{ .Values.storage.s3.url }}
{{- else if eq .Values.storage.type "volume" -}}file:///data/runs
{{- else -}}s3://pupil/runs
{{- end -}}
{{- end -}}

{{- define "pupil.storageEnv" -}}
{{- if eq .Values.storage.type "bundled" }}
- {name: PUPIL_S3_ENDPOINT, value: "http://{{ include "pupil.host" (list . "store") }}:9000"}
{{- else if eq .Values.storage.type "s3" }}
{{- with .Values.storage.s3.endpoint }}
- {name: PUPIL_S3_ENDPOINT, value: {{ . | quote }}}
{{- end }}
{{- with .Values.storage.s3.region }}
- {name: PUPIL_S3_REGION, value: {{ . | quote }}}
{{- end }}
{{- end }}
{{- with include "pupil.storageSecret" . }}
- name: PUPIL_S3_ACCESS_KEY
  valueFrom: {secretKeyRef: {name: {{ . }}, key: access-key}}
- name: PUPIL_S3_SECRET_KEY
  valueFrom: {secretKeyRef: {name: {{ . }}, key: secret-key}}
{{- end }}
{{- end -}}

{{/* The bundled store's server in the release as it is installed, or "". Its container has the server's name. */}}
{{- define "pupil.installedStore" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-store" (include "pupil.name" .)) | default dict -}}
{{- range dig "spec" "template" "spec" "containers" list $set -}}
{{- if has .name (list "minio" "versitygw") }}{{ .name }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The bundled store's server. Earlier charts had only MinIO, so an image of an unknown name is one, and so is the volume that an uninstall has left. */}}
{{- define "pupil.store" -}}
{{- $b := .Values.storage.bundled -}}
{{- $named := $b.image | default "" | splitList "/" | last | regexFind "versitygw|minio" -}}
{{- $left := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-store-0" (include "pupil.name" .)) -}}
{{- coalesce $b.server $named (include "pupil.installedStore" .) (ternary "versitygw" "minio" (and (empty $b.image) (empty $left))) -}}
{{- end -}}

{{/* Its image. An installed MinIO keeps its own, since no registry may serve another. --reuse-values passes the default of earlier charts, which is no choice. */}}
{{- define "pupil.storeImage" -}}
{{- $minio := "minio/minio:RELEASE.2025-09-07T16-13-09Z" -}}
{{- $image := .Values.storage.bundled.image -}}
{{- $installed := "" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-store" (include "pupil.name" .)) | default dict -}}
{{- range dig "spec" "template" "spec" "containers" list $set -}}
{{- if eq .name "minio" }}{{ $installed = .image }}{{ end -}}
{{- end -}}
{{- if and $image (ne $image $minio) -}}{{ $image }}
{{- else if eq (include "pupil.store" .) "minio" -}}{{ coalesce $installed $image (print "quay.io/" $minio) }}
{{- else -}}versity/versitygw:v1.8.0
{{- end -}}
{{- end -}}

{{/* workers.hub with its defaults, which an upgrade with --reuse-values does not add. */}}
{{- define "pupil.hub" -}}
{{ mergeOverwrite (dict "ports" (list 443) "cache" (dict "sizeGB" 10)) (.Values.workers.hub | default dict) | toYaml }}
{{- end -}}

{{/* train with its defaults, likewise. */}}
{{- define "pupil.train" -}}
{{- $resources := dict "requests" (dict "cpu" "2" "memory" "2Gi") "limits" (dict "cpu" "2" "memory" "4Gi") -}}
{{ mergeOverwrite (dict "minutes" 30 "hub" (dict "ports" (list 443)) "resources" $resources) (.Values.train | default dict) | toYaml }}
{{- end -}}

{{/* Where traces go. */}}
{{- define "pupil.tracingArgs" -}}
{{- with .Values.tracing.endpoint }}
- --trace-otlp={{ . }}
- --trace-every={{ $.Values.tracing.every }}
{{- end }}
{{- end -}}

{{- define "pupil.tracingEnv" -}}
{{- if and .Values.tracing.endpoint .Values.tracing.headers.existingSecret }}
- name: OTEL_EXPORTER_OTLP_HEADERS
  valueFrom: {secretKeyRef: {name: {{ .Values.tracing.headers.existingSecret }}, key: {{ .Values.tracing.headers.key }}}}
{{- end }}
{{- end -}}

{{- define "pupil.dataMount" -}}
{{- if eq .Values.storage.type "volume" }}
- {name: shared, mountPath: /data}
{{- end }}
{{- end -}}

{{- define "pupil.dataVolume" -}}
{{- if eq .Values.storage.type "volume" }}
- name: shared
  persistentVolumeClaim: {claimName: {{ .Values.storage.volume.existingClaim }}}
{{- end }}
{{- end -}}

{{/* The number of founding coordinators, at most three. Later ones join them. */}}
{{- define "pupil.founders" -}}
{{- $name := printf "%s-coordinator" (include "pupil.name" .) -}}
{{- $founders := .Values.coordinators.founders -}}
{{- range list (lookup "v1" "ConfigMap" .Release.Namespace $name) (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) -}}
{{- $founders = $founders | default (dig "metadata" "annotations" "pupil/founders" "" (. | default dict)) -}}
{{- end -}}
{{- min 3 (int ($founders | default .Values.coordinators.replicas)) -}}
{{- end -}}

{{/* "true" if a secret has all keys and is not part of the release: (list $ name key...). Hooks create such secrets once, because a rollback
restores everything in a release, including credentials that were rotated after a leak. */}}
{{- define "pupil.isDrawn" -}}
{{- $secret := lookup "v1" "Secret" (index . 0).Release.Namespace (index . 1) | default dict -}}
{{- $drawn := eq (dig "metadata" "annotations" "helm.sh/resource-policy" "" $secret) "keep" -}}
{{- range slice . 2 -}}{{- $drawn = and $drawn (hasKey ($secret.data | default dict) .) -}}{{- end -}}
{{ $drawn }}
{{- end -}}

{{- define "pupil.drawnOnce" -}}
helm.sh/hook: pre-install,pre-upgrade
helm.sh/resource-policy: keep
{{- end -}}

{{/* Bytes of a quantity. */}}
{{- define "pupil.bytes" -}}
{{- $units := dict "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) -}}
{{- mulf (float64 (trimSuffix $unit (toString .))) (float64 (get $units $unit | default 1)) -}}
{{- end -}}

{{/* A StatefulSet's volume claim template: (list $ set value claim size class). Kubernetes never changes them. */}}
{{- define "pupil.claims" -}}
{{- $ := index . 0 -}}{{- $set := index . 1 -}}{{- $value := index . 2 -}}{{- $claim := index . 3 -}}{{- $size := index . 4 -}}{{- $class := index . 5 | default "" -}}
{{- range dig "spec" "volumeClaimTemplates" list (lookup "apps/v1" "StatefulSet" $.Release.Namespace $set | default dict) -}}
{{- $was := .spec.resources.requests.storage -}}
{{- $wasClass := .spec.storageClassName | default "" -}}
{{- if or (ne (include "pupil.bytes" $was) (include "pupil.bytes" $size)) (ne $wasClass $class) -}}
{{- fail (printf `%[1]s: the StatefulSet %[2]s creates volumes of %[3]s (class %[4]q), and Kubernetes cannot change that to %[5]s (class %[6]q).
Existing volumes can grow, if their class allows it:
  for claim in $(kubectl -n %[7]s get pvc -o name | grep /%[8]s-%[2]s-); do
    kubectl -n %[7]s patch $claim -p '{"spec": {"resources": {"requests": {"storage": "%[5]s"}}}}'
  done
Then delete the StatefulSet, but not its pods, and repeat the upgrade to recreate it:
  kubectl -n %[7]s delete statefulset %[2]s --cascade=orphan` $value $set $was $wasClass $size $class $.Release.Namespace $claim) -}}
{{- end -}}
{{- end -}}
volumeClaimTemplates:
  - metadata:
      name: {{ $claim }}
    spec:
      accessModes: [ReadWriteOnce]
{{- with $class }}
      storageClassName: {{ . }}
{{- end }}
      resources: {requests: {storage: {{ $size }}}}
{{- end -}}

{{- /* "true": workers listen for each other's sums. */ -}}
{{- define "pupil.mesh" -}}
{{- $plane := .Values.coordinators.dataPlane -}}
{{- or (eq $plane "mesh") (and (eq $plane "auto") (not .Values.nats.external.url)) -}}
{{- end -}}
