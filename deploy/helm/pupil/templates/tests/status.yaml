# helm test: checks that a coordinator responds over TLS with the token, which requires a leader.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "pupil.name" . }}-test
  labels: {{- include "pupil.podLabels" (list . "test") | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "pupil.pod" (list .) | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: status
      image: {{ include "pupil.image" (list . "coordinator") }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      securityContext: {{- include "pupil.container" . | nindent 8 }}
      args:
        - list
        - --coordinator={{ include "pupil.coordinatorURL" . }}
        - --token-file=/etc/pupil/secrets/token
        - --patience=60s
{{- if .Values.tls.enabled }}
        - --tls-ca=/etc/pupil/tls/ca.crt
{{- end }}
      env:
        - {name: HOME, value: /tmp}
      resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {cpu: 500m, memory: 128Mi}}
      volumeMounts:
        - {name: secrets, mountPath: /etc/pupil/secrets, readOnly: true}
{{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /etc/pupil/tls, readOnly: true}
{{- end }}
  volumes:
    {{- include "pupil.secretVolume" (list (include "pupil.secret" .) "secrets" "token") | nindent 4 }}
{{- if .Values.tls.enabled }}
    {{- include "pupil.tlsVolume" (include "pupil.workerTLSSecret" .) | nindent 4 }}
{{- end }}
