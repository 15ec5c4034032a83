services:
  sqs:
    image: softwaremill/elasticmq-native
    command: -Dconfig.file=/etc/mq/queues.inc -Drest-sqs.bind-port=1
    environment: {PREFIX: "${STAGE:-dev}"}
    volumes: [{type: bind, source: ., target: /etc/mq}]
  infrastructure: {image: "hashicorp/terraform"}
