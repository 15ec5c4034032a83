# "queues help kubernetes" and "queues help helm-chart" explain these values.

# Objects are named RELEASE-queues, or RELEASE if the release's name contains "queues". nameOverride replaces
# "queues", and fullnameOverride replaces the whole name. Do not change them after installation, because a
# server with a new name gets a new, empty volume.
nameOverride: ""
fullnameOverride: ""

# For a parent chart that lists this chart with "condition: queues.enabled".
# enabled: true

image:
  repository: queues
  # The default is the chart's appVersion.
  tag: ""
  # Names of image pull Secrets.
  pullSecrets: []

# Names of Secrets that you create. The chart itself contains no secrets. All except the metrics Secret
# are mounted under /etc/queues, for example at /etc/queues/keys.
secrets:
  # Required. Contains keys.yaml and any files that it refers to.
  keys: ""
  # Contains tls.crt and tls.key for NAME.NAMESPACE.svc. Prometheus also needs ca.crt.
  tls: ""
  # Contains encryption.yaml.
  encryption: ""
  # Contains url and any files that it refers to. If set, data is stored in PostgreSQL instead of a volume.
  database: ""
  # Contains token, which needs the metrics role. If set, the chart creates a ServiceMonitor and alert
  # rules.
  metrics: ""

# Enables --strict, which requires secrets.tls and secrets.encryption.
strict: true

# --public-url: the URL at which clients and subscribers reach the server, such as https://queues.queues.svc:9324.
# Required to subscribe HTTP endpoints to topics. Queue URLs then start with it too.
publicURL: ""

# More than one replica requires secrets.database.
replicas: 1

# The data volume, used unless secrets.database is set. These values cannot change after installation.
storage:
  size: 10Gi
  # Defaults to the cluster's default storage class.
  className: ""
  # Use ReadWriteOnce if the storage class does not support this mode.
  accessMode: ReadWriteOncePod

backups:
  # The name of a PersistentVolumeClaim that you create. If set, the server writes hourly backups to it.
  claimName: ""

# The content of the configuration file; see "queues help config-file". Changes apply without a restart.
# Give it an "owner" that no other file has.
config: ""

# Other settings, as the environment variables listed by "queues serve --help". QUEUES_DATA is set to
# /data/queues on the volume, unless secrets.database is set.
env:
  QUEUES_AUDIT_LOG: "-"
# Passed to the container. Use it for secrets in the configuration file and for the AWS credentials of
# upstreams.
envFrom: []

# The server's ServiceAccount. On EKS it gives the server an IAM role, for a migration from AWS.
serviceAccount:
  # Set to false to use a ServiceAccount that already exists.
  create: true
  # The default is the name of the other objects.
  name: ""
  # For example, eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/queues
  annotations: {}

# Restricts incoming connections to the listed NetworkPolicy peers, each of which has a podSelector, a
# namespaceSelector or an ipBlock. An empty list closes its port. Outgoing connections are not restricted.
networkPolicy:
  enabled: false
  # Peers that may connect to port 9324: SQS, SNS, STS and the Queues API.
  apiFrom: []
  # Peers that may connect to port 9325: the console, the admin API and metrics.
  adminFrom: []

# The server derives its internal limits from the memory limit.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 512Mi}

monitoring:
  # The labels by which your Prometheus selects ServiceMonitors and PrometheusRules.
  labels: {}
  # Replaces the ServiceMonitor's default TLS settings, which trust ca.crt from secrets.tls.
  tlsConfig: {}

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
