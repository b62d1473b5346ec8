{{- /* Generated on install. Upgrading from a chart that kept them in the release moves them out of it, and adds missing keys. */ -}}
{{- if and (not .Values.secrets.existingSecret) (ne (include "pupil.isDrawn" (list . (include "pupil.secret" .) "token" "worker-token" "metrics-token")) "true") }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "pupil.secret" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "pupil.secret" . }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
  annotations: {{- include "pupil.drawnOnce" . | nindent 4 }}
type: Opaque
data:
  token: {{ $old.token | default (randAlphaNum 32 | b64enc) }}
  worker-token: {{ index $old "worker-token" | default (randAlphaNum 32 | b64enc) }}
  metrics-token: {{ index $old "metrics-token" | default (randAlphaNum 32 | b64enc) }}
---
{{- end }}
{{- if and (eq .Values.storage.type "bundled") (not .Values.storage.bundled.existingSecret)
      (ne (include "pupil.isDrawn" (list . (include "pupil.storageSecret" .) "access-key" "secret-key")) "true") }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "pupil.storageSecret" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "pupil.storageSecret" . }}
  labels: {{- include "pupil.labels" (list . "store") | nindent 4 }}
  annotations: {{- include "pupil.drawnOnce" . | nindent 4 }}
type: Opaque
data:
  access-key: {{ index $old "access-key" | default (randAlphaNum 20 | b64enc) }}
  secret-key: {{ index $old "secret-key" | default (randAlphaNum 40 | b64enc) }}
{{- end }}
