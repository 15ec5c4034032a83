{{- if .Values.secrets.metrics -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "queues.selector" . | nindent 6 }}
  endpoints:
    - port: admin
      scheme: {{ include "queues.scheme" . }}
      authorization:
        credentials: {name: {{ quote .Values.secrets.metrics }}, key: token}
      {{- if .Values.monitoring.tlsConfig }}
      tlsConfig: {{ toJson .Values.monitoring.tlsConfig }}
      {{- else if .Values.secrets.tls }}
      tlsConfig:
        serverName: {{ include "queues.host" . }}
        ca:
          secret: {name: {{ quote .Values.secrets.tls }}, key: ca.crt}
      {{- end }}
      # The rules and the dashboard expect this job, and that nodes differ only by instance.
      relabelings:
        - {action: replace, targetLabel: job, replacement: queues}
        - {action: replace, targetLabel: instance, sourceLabels: [pod]}
        - {action: labeldrop, regex: pod}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- $rules := .Files.Get "alerts.yml" | fromYaml }}
    {{- required "alerts.yml must be a link to ../alerts.yml" $rules.groups | toYaml | nindent 4 }}
    # An unscheduled pod is not a scrape target, so it causes no failed scrape.
    - name: queues-kubernetes
      rules:
        - alert: QueuesDown
          expr: absent(up{job="queues", namespace="{{ .Release.Namespace }}", service="{{ include "queues.fullname" . }}"})
          for: 2m
          labels: {severity: critical}
          annotations:
            summary: "{{ include "queues.host" . }} has no pod to scrape."
            description: "kubectl describe says why a pod does not start."
{{- end }}
