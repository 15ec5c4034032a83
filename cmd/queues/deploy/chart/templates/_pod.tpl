{{/* The pod template, used both with a volume and with PostgreSQL. */}}
{{- define "queues.pod" -}}
{{- $secrets := .Values.secrets }}
{{- $env := .Values.env | default dict }}
{{- $backups := (.Values.backups).claimName }}
{{- $directories := omit $secrets "metrics" -}}
metadata:
  labels:
    {{- include "queues.selector" . | nindent 4 }}
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations: {{ toJson .Values.podAnnotations }}
spec:
  serviceAccountName: {{ include "queues.serviceAccount" . | quote }}
  enableServiceLinks: false
  # The preStop hook takes 10 seconds, and the server's shutdown takes up to 20, or 45 during a migration from AWS.
  terminationGracePeriodSeconds: 70
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    # Otherwise every start would make the data files accessible to the group.
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  topologySpreadConstraints:
    {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
    - topologyKey: {{ . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      matchLabelKeys: [pod-template-hash]
      labelSelector:
        matchLabels:
          {{- include "queues.selector" $ | nindent 10 }}
    {{- end }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  containers:
    - name: queues
      image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
      imagePullPolicy: IfNotPresent
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      resources: {{ toJson .Values.resources }}
      terminationMessagePolicy: FallbackToLogsOnError
      ports:
        - {name: sqs, containerPort: 9324}
        - {name: admin, containerPort: 9325}
      envFrom: {{ toJson .Values.envFrom }}
      env:
        - {name: QUEUES_KEYS, value: /etc/queues/keys/keys.yaml}
        {{- if .Values.strict }}
        - {name: QUEUES_STRICT, value: "true"}
        {{- end }}
        {{- with .Values.publicURL }}
        - {name: QUEUES_PUBLIC_URL, value: {{ quote . }}}
        {{- end }}
        {{- if $secrets.tls }}
        - {name: QUEUES_TLS_CERT, value: /etc/queues/tls/tls.crt}
        - {name: QUEUES_TLS_KEY, value: /etc/queues/tls/tls.key}
        {{- end }}
        {{- if $secrets.encryption }}
        - {name: QUEUES_ENCRYPTION_KEYS, value: /etc/queues/encryption/encryption.yaml}
        {{- end }}
        {{- if .Values.config }}
        - {name: QUEUES_CONFIG, value: /etc/queues/config/queues.yaml}
        {{- end }}
        {{- if $backups }}
        - {name: QUEUES_BACKUPS, value: /backups}
        {{- end }}
        {{- if $secrets.database }}
        - name: QUEUES_STORE
          valueFrom:
            secretKeyRef: {name: {{ quote $secrets.database }}, key: url}
        {{- else }}
        # The volume's root is accessible to the group, so the server uses a private subdirectory.
        - {name: QUEUES_DATA, value: {{ $env.QUEUES_DATA | default "/data/queues" | quote }}}
        {{- end }}
        {{- range $name, $value := omit $env "QUEUES_DATA" }}
        {{- /* Helm reads an unquoted off as false, which QUEUES_SYNC does not accept. */}}
        {{- if and (kindIs "bool" $value) (hasPrefix "QUEUES_" $name) }}
        {{- $value = ternary "on" "off" $value }}
        {{- end }}
        {{- /* toJson keeps a large number from becoming 1e+06. */}}
        - {name: {{ quote $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}}
        {{- end }}
      # The server does not respond while it migrates its data. Allow 15 minutes.
      startupProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 450
      livenessProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 10
        timeoutSeconds: 5
      readinessProbe:
        httpGet: {path: /health/ready, port: admin}
        periodSeconds: 3
        timeoutSeconds: 3
      {{- if $secrets.database }}
      # Keep serving until every machine has stopped sending new connections here.
      lifecycle:
        preStop:
          sleep: {seconds: 10}
      {{- end }}
      # Do not use subPath, because such mounts do not receive updates.
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        {{- if $backups }}
        - {name: backups, mountPath: /backups}
        {{- end }}
        {{- range $directory, $secret := $directories }}
        {{- if $secret }}
        - {name: {{ $directory }}, mountPath: /etc/queues/{{ $directory }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- if .Values.config }}
        - {name: config, mountPath: /etc/queues/config, readOnly: true}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- if $backups }}
    - {name: backups, persistentVolumeClaim: {claimName: {{ quote $backups }}}}
    {{- end }}
    {{- if $secrets.database }}
    # Unused, but the image declares a volume there.
    - {name: data, emptyDir: {}}
    {{- end }}
    {{- range $directory, $secret := $directories }}
    {{- if $secret }}
    - name: {{ $directory }}
      # 288 is 0440. The server warns about world-readable secrets.
      secret: {secretName: {{ quote $secret }}, defaultMode: 288}
    {{- end }}
    {{- end }}
    {{- if .Values.config }}
    - name: config
      configMap: {name: {{ include "queues.fullname" . | quote }}}
    {{- end }}
{{- end }}
