owner: shop
account: 000000000000
region: us-east-1
queues:
  orders:
    attributes: &usual
      VisibilityTimeout: 60
      DelaySeconds: 1
      MaximumMessageSize: 2048
      MessageRetentionPeriod: 1209600
      ReceiveMessageWaitTimeSeconds: 20
    redrive: {deadLetterQueue: orders-dead, maxReceiveCount: 5}
    tags: {team: shop, version: 1.10, empty: ""}
    policy:
      Version: 2012-10-17
      Statement:
        - {Effect: Allow, Principal: {AWS: "111111111111"}, Action: "sqs:SendMessage", Resource: "*"}
    consumer:
      url: https://example.com/orders?key=hunter2
      headers: {Authorization: Bearer hunter2}
      signingSecret: whsec_hunter2AAAAAAAAAAAAAAAAAAAAAAAAA
      format: lambda
      batchSize: 5
      batchTimeout: 0
      maxConcurrency: 2
      maxRetries: 3
      retryDelay: 4
      timeout: 10
  orders-dead:
    attributes:
      <<: *usual
      DelaySeconds: 0
      RedriveAllowPolicy: {redrivePermission: byQueue, sourceQueueArns: ["arn:aws:sqs:us-east-1:000000000000:orders"]}
      KmsMasterKeyId: alias/shop
      KmsDataKeyReusePeriodSeconds: 600
      SqsManagedSseEnabled: false
  payments.fifo:
    attributes: {FifoQueue: true, ContentBasedDeduplication: true, DeduplicationScope: messageGroup, FifoThroughputLimit: perMessageGroupId}
    functions:
      charge:
        listen: 127.0.0.1:0
        batchSize: 2
        batchTimeout: 0
        timeout: 1.5
        maxConcurrency: 3
        filters: [{body: {cents: [{numeric: [">", 0]}], note: [null]}}]
        filtered: leave
        itemFailures: false
        keepOrder: false
namespaces:
  - account: "111111111111"
    region: eu-west-1
    queues:
      orders:
