{{/* .Chart.Name is the alias if a parent chart sets one, so two aliases select different pods. */}}
{{- define "queues.name" -}}
{{ .Values.nameOverride | default (lower .Chart.Name) | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The name of every object, by the same rule as in "helm create". */}}
{{- define "queues.fullname" -}}
{{- $name := include "queues.name" . }}
{{- $usual := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) -}}
{{ .Values.fullnameOverride | default $usual | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "queues.selector" -}}
app.kubernetes.io/name: {{ include "queues.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "queues.metadata" -}}
name: {{ include "queues.fullname" . | quote }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "queues.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "queues.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (include "queues.fullname" .) }}
{{- end }}

{{- define "queues.host" -}}
{{ include "queues.fullname" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "queues.scheme" -}}
{{ if .Values.secrets.tls }}https{{ else }}http{{ end }}
{{- end }}

{{/* Rejects values with which the server cannot start, and lists everything that is missing. */}}
{{- define "queues.check" -}}
{{- $secrets := .Values.secrets }}
{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
  {{- fail (printf "enabled=false needs \"condition: %s.enabled\" in the parent chart's dependencies." .Chart.Name) }}
{{- end }}
{{- $name := include "queues.fullname" . }}
{{- /* Kubernetes accepts a StatefulSet with a longer name, but cannot create its pods. */}}
{{- if and (gt (len $name) 52) (not $secrets.database) }}
  {{- fail (printf "Set a shorter fullnameOverride, because the name %s has more than 52 characters." $name) }}
{{- end }}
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
