{{- /* For a single node, a budget would either do nothing or block every drain. */ -}}
{{- if gt (int .Values.replicas) 1 -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  # While the database is down no node is ready, which must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "queues.selector" . | nindent 6 }}
{{- end }}
