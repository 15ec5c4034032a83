{{- if .Values.config -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
data:
  queues.yaml: {{ toJson .Values.config }}
{{- end }}
