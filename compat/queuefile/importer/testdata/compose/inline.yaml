services:
  sqs:
    image: softwaremill/elasticmq
    configs: [{source: mq, target: /opt/elasticmq.conf}]
configs:
  mq:
    content: |
      queues { ${ABSENT:-${STAGE}}-jobs { fifo = true } }
