# It has no role. The server uses its token only to read the public keys of the cluster's issuer.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
