apiVersion: v1
kind: Service
metadata:
  {{- include "queues.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "queues.selector" . | nindent 4 }}
  {{- if not .Values.secrets.database }}
  # There is no other node. On a full disk this one is not ready, and consumers must still drain it.
  publishNotReadyAddresses: true
  {{- end }}
  ports:
    - {name: sqs, port: 9324, targetPort: sqs}
    - {name: admin, port: 9325, targetPort: admin}
