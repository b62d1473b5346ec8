{{- define "pupil.trainPod" -}}
{{- $t := include "pupil.train" . | fromYaml -}}
{{- $w := .Values.workers -}}
metadata:
  labels: {{- include "pupil.podLabels" (list . "train") | nindent 4 }}
{{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
{{- end }}
spec:
  {{- include "pupil.pod" (list .) | nindent 2 }}
  restartPolicy: Never # the Job decides by the exit code
{{- if $t.output }}
  serviceAccountName: {{ include "pupil.name" . }}-worker # for its role in the store
{{- end }}
  {{- include "pupil.placement" $t | nindent 2 }}
{{- with $t.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
{{- end }}
  containers:
    - name: train
      image: {{ include "pupil.image" (list . "coordinator") }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext: {{- include "pupil.container" . | nindent 8 }}
      args:
        - train
        - {{ $t.images | quote }}
        - {{ $t.output | default (printf "/tmp/results/%s" $t.run) | quote }}
        - --for-cluster
        - --run={{ required "train.run is empty; name the run, so that a Job that starts again continues it" $t.run }}
        - --minutes={{ $t.minutes }}
        - --workers={{ ternary $w.autoscaling.maxReplicas $w.replicas $w.autoscaling.enabled | int | max 1 }}
        - --coordinator={{ include "pupil.coordinatorURL" . }}
        - --token-file=/etc/pupil/secrets/token
        - --patience=5m # the coordinators and workers may be starting
{{- if .Values.tls.enabled }}
        - --tls-ca=/etc/pupil/tls/ca.crt
{{- end }}
{{- with $t.extraArgs }}
{{ toYaml . | indent 8 }}
{{- end }}
      env:
        - {name: HOME, value: /tmp}
        - {name: PUPIL_KEEP_CANCELLED, value: "true"}
{{- with $t.hub.endpoint }}
        - {name: HF_ENDPOINT, value: {{ . | quote }}}
{{- end }}
{{- with $t.hub.existingSecret }}
        - name: HF_TOKEN
          valueFrom: {secretKeyRef: {name: {{ . }}, key: token}}
{{- end }}
{{- if $t.output }}
        {{- include "pupil.storageEnv" . | nindent 8 }}
{{- end }}
{{- with $t.extraEnv }}
{{ toYaml . | indent 8 }}
{{- end }}
      resources: {{- toYaml $t.resources | nindent 8 }}
      volumeMounts:
        - {name: secrets, mountPath: /etc/pupil/secrets, readOnly: true}
{{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /etc/pupil/tls, readOnly: true}
{{- end }}
        - {name: scratch, mountPath: /tmp}
  volumes:
    {{- include "pupil.secretVolume" (list ($t.existingSecret | default (include "pupil.secret" .)) "secrets" "token") | nindent 4 }}
{{- if .Values.tls.enabled }}
    {{- include "pupil.secretVolume" (list (include "pupil.workerTLSSecret" .) "tls" "ca.crt") | nindent 4 }}
{{- end }}
    - name: scratch
      emptyDir: {}
{{- end -}}

{{- if (.Values.train | default dict).images }}
{{- $pod := include "pupil.trainPod" . }}
# A Job's pod cannot be changed, so another pod makes another Job. It continues the run of the same name.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "pupil.name" . }}-train-{{ sha256sum $pod | trunc 8 }}
  labels: {{- include "pupil.labels" (list . "train") | nindent 4 }}
spec:
  podFailurePolicy:
    rules:
      - action: FailJob # the run was cancelled, or its model misses --min-accuracy
        onExitCodes: {containerName: train, operator: In, values: [3, 5]}
      - action: Ignore # an eviction is not one of the attempts
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
  template: {{- $pod | nindent 4 }}
{{- end }}
