{{- define "queues.selector" -}}
app.kubernetes.io/name: queues
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Every object has the release's name. */}}
{{- define "queues.metadata" -}}
name: {{ .Release.Name | quote }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "queues.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "queues.serviceAccount" -}}
{{ .Values.serviceAccount.name | default .Release.Name }}
{{- end }}

{{- define "queues.host" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "queues.scheme" -}}
{{ if .Values.secrets.tls }}https{{ else }}http{{ end }}
{{- end }}

{{/* Rejects values with which the server cannot start, and lists everything that is missing. */}}
{{- define "queues.check" -}}
{{- $secrets := .Values.secrets }}
{{- $missing := list }}
{{- if not $secrets.keys }}
  {{- $missing = append $missing "secrets.keys" }}
{{- end }}
{{- if and .Values.strict (not $secrets.tls) }}
  {{- $missing = append $missing "secrets.tls (or strict=false)" }}
{{- end }}
{{- if and .Values.strict (not $secrets.encryption) }}
  {{- $missing = append $missing "secrets.encryption (or strict=false)" }}
{{- end }}
{{- if and (gt (int .Values.replicas) 1) (not $secrets.database) }}
  {{- $missing = append $missing "secrets.database (or replicas=1)" }}
{{- end }}
{{- if and (.Values.backups).claimName $secrets.database }}
  {{- fail "Remove backups.claimName, and back up PostgreSQL with its own tools. See \"queues help postgres\"." }}
{{- end }}
{{- if $missing }}
  {{- fail (printf "Set %s. See \"queues help kubernetes\"." (join ", " $missing)) }}
{{- end }}
{{- end }}
