{{- if .Values.networkPolicy.enabled }}
{{- /* Each component can reach only what it needs. */ -}}
{{- $name := include "pupil.name" . }}
{{- $mesh := eq (include "pupil.mesh" .) "true" }}
{{- $bundled := eq .Values.storage.type "bundled" }}
{{- $external := .Values.nats.external.url }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-coordinator
  labels: {{- include "pupil.labels" (list . "coordinator") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: commands}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ .Release.Name }}
{{- with .Values.networkPolicy.commandsFrom }}
{{ toYaml . | indent 8 }}
{{- end }}
    - ports: [{port: raft}{{ if not $external }}, {port: routes}{{ end }}]
      from:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 14 }}
{{- if not $external }}
    - ports: [{port: nats}]
      from:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "worker") | nindent 14 }}
{{- end }}
{{- with .Values.networkPolicy.metricsFrom }}
    - ports: [{port: metrics}]
      from: {{- toYaml . | nindent 8 }}
{{- end }}
  egress:
    {{- include "pupil.egress" (list . "coordinator") | nindent 4 }}
    - ports: [{port: 7071}{{ if not $external }}, {port: 6222}{{ end }}]
      to:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 14 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-worker
  labels: {{- include "pupil.labels" (list . "worker") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pupil.selector" (list . "worker") | nindent 6 }}
  policyTypes: [Ingress, Egress]
{{- if or $mesh .Values.networkPolicy.metricsFrom }}
  ingress:
{{- with .Values.networkPolicy.metricsFrom }}
    - ports: [{port: metrics}]
      from: {{- toYaml . | nindent 8 }}
{{- end }}
{{- if $mesh }}
    - ports: [{port: ring}]
      from:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "worker") | nindent 14 }}
{{- end }}
{{- end }}
  egress:
    {{- include "pupil.egress" (list . "worker") | nindent 4 }}
{{- $hub := include "pupil.hub" . | fromYaml }}
{{- if $hub.enabled }}
    - ports:
{{- range $hub.ports }}
        - port: {{ . }}
{{- end }}
{{- end }}
    - ports: [{port: 7070}{{ if not $external }}, {port: 4222}{{ end }}]
      to:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 14 }}
{{- if $mesh }}
    - ports: [{port: 4223}]
      to:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "worker") | nindent 14 }}
{{- end }}
{{- $train := include "pupil.train" . | fromYaml }}
{{- if $train.images }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-train
  labels: {{- include "pupil.labels" (list . "train") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pupil.selector" (list . "train") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "pupil.egress" (list . "train") | nindent 4 }}
    - ports:
{{- range $train.hub.ports }}
        - port: {{ . }}
{{- end }}
    - ports: [{port: 7070}]
      to:
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list . "coordinator") | nindent 14 }}
{{- end }}
{{- if $bundled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-store
  labels: {{- include "pupil.labels" (list . "store") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pupil.selector" (list . "store") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: s3}]
      from:
{{- range list "coordinator" "worker" (ternary "train" "" (not (empty $train.output))) | compact }}
        - podSelector:
            matchLabels: {{- include "pupil.selector" (list $ .) | nindent 14 }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Egress for all of our programs: DNS, an external broker, the trace collector and the storage. */ -}}
{{- define "pupil.egress" -}}
{{- $ := index . 0 -}}
- ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
{{- if $.Values.nats.external.url }}
- ports:
{{- range $.Values.nats.external.ports }}
    - port: {{ . }}
{{- end }}
{{- end }}
{{- if $.Values.tracing.endpoint }}
- ports:
{{- range $.Values.tracing.ports }}
    - port: {{ . }}
{{- end }}
{{- end }}
{{- if eq $.Values.storage.type "bundled" }}
- ports: [{port: 9000}]
  to:
    - podSelector:
        matchLabels: {{- include "pupil.selector" (list $ "store") | nindent 10 }}
{{- else if eq $.Values.storage.type "s3" }}
- ports:
{{- range $.Values.storage.s3.ports }}
    - port: {{ . }}
{{- end }}
{{- end }}
{{- end -}}
