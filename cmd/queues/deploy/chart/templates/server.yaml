{{- include "queues.check" . -}}
apiVersion: apps/v1
kind: {{ if .Values.secrets.database }}Deployment{{ else }}StatefulSet{{ end }}
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "queues.selector" . | nindent 6 }}
  {{- if .Values.secrets.database }}
  # An old node stops only when a new one has been ready for a while. A release with a new format number
  # does not start beside old nodes, so install it with replicas=0 first.
  minReadySeconds: 5
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  {{- else }}
  serviceName: {{ include "queues.fullname" . | quote }}
  # Otherwise an upgrade would not replace a pod that cannot start.
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [{{ .Values.storage.accessMode }}]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
  {{- end }}
  template:
    {{- include "queues.pod" . | nindent 4 }}
