{{- /* These have no permissions and no token, because no pod calls the Kubernetes API. */ -}}
{{- $parts := dict "coordinator" .Values.coordinators.serviceAccount.annotations "worker" .Values.workers.serviceAccount.annotations }}
{{- if eq .Values.storage.type "bundled" }}{{ $_ := set $parts "store" dict }}{{ end }}
{{- range $part, $annotations := $parts }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "pupil.name" $ }}-{{ $part }}
  labels: {{- include "pupil.labels" (list $ $part) | nindent 4 }}
{{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
{{- end }}
automountServiceAccountToken: false
{{- end }}
