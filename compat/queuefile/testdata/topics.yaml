owner: shop
queues: {billing: , dead: , ledger.fifo: }
topics:
  orders:
    attributes:
      DisplayName: Orders
      SignatureVersion: 2
      TracingConfig: Active
      MaximumMessageSize: 2048
      DeliveryPolicy: {http: {defaultHealthyRetryPolicy: {minDelayTarget: 1, maxDelayTarget: 9, numRetries: 5}}}
    tags: {team: shop, empty: ""}
    policy:
      Statement:
        - {Effect: Allow, Principal: {AWS: "111111111111"}, Action: "sns:Publish", Resource: "*"}
    subscriptions:
      - queue: billing
        raw: true
        filter: {order: {cents: [{numeric: [">", 100]}], note: [null], code: ["7"]}}
        filterScope: MessageBody
        deadLetterQueue: dead
      - queue: arn:aws:sqs:eu-west-1:111111111111:far
      - function: resize
      - url: https://jordan:hunter2@example.com/orders?key=hunter2
        deliveryPolicy: {healthyRetryPolicy: {minDelayTarget: 2, maxDelayTarget: 2, numRetries: 1}}
      - url: https://jordan:hunter2@example.com/orders?key=hunter3
        raw: true
  payments.fifo:
    attributes: {FifoTopic: true, ContentBasedDeduplication: true, FifoThroughputScope: MessageGroup}
    subscriptions: [{queue: ledger.fifo}]
