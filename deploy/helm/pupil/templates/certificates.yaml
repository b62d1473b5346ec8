{{- /* A throwaway CA signs two certificates. Upgrades keep them; to renew them, delete both secrets and upgrade. */ -}}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $name := include "pupil.name" . }}
{{- $servers := printf "%s-tls" $name }}
{{- $workers := printf "%s-worker-tls" $name }}
{{- $keys := list "ca.crt" "tls.crt" "tls.key" }}
{{- if ne (list (include "pupil.isDrawn" (concat (list . $servers) $keys)) (include "pupil.isDrawn" (concat (list . $workers) $keys)) | join " ") "true true" }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $servers).data | default dict }}
{{- $oldWorker := (lookup "v1" "Secret" .Release.Namespace $workers).data | default dict }}
{{- if not (and $old $oldWorker) }}
{{- $authority := genCAWithKey "pupil" (int .Values.tls.days) (genPrivateKey "ecdsa") }}
{{- $names := list "localhost" }}
{{- range list $name (printf "*.%s-coordinator" $name) }}
{{- $names = concat $names (list . (printf "%s.%s" . $.Release.Namespace) (printf "%s.%s.svc" . $.Release.Namespace)
      (printf "%s.%s.svc.%s" . $.Release.Namespace $.Values.clusterDomain)) }}
{{- end }}
{{- $server := genSignedCertWithKey $name (list "127.0.0.1" "::1") (concat $names .Values.tls.extraNames) (int .Values.tls.days)
      $authority (genPrivateKey "ecdsa") }}
{{- $worker := genSignedCertWithKey (printf "%s-worker" $name) list (list (printf "%s-worker" $name)) (int .Values.tls.days)
      $authority (genPrivateKey "ecdsa") }}
{{- $ca := $authority.Cert | b64enc }}
{{- $old = dict "ca.crt" $ca "tls.crt" ($server.Cert | b64enc) "tls.key" ($server.Key | b64enc) }}
{{- $oldWorker = dict "ca.crt" $ca "tls.crt" ($worker.Cert | b64enc) "tls.key" ($worker.Key | b64enc) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $servers }}
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
  annotations: {{- include "pupil.drawnOnce" . | nindent 4 }}
type: kubernetes.io/tls
data: {{- toYaml $old | nindent 2 }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $workers }}
  labels: {{- include "pupil.labels" (list . "worker") | nindent 4 }}
  annotations: {{- include "pupil.drawnOnce" . | nindent 4 }}
type: kubernetes.io/tls
data: {{- toYaml $oldWorker | nindent 2 }}
{{- end }}
{{- end }}
