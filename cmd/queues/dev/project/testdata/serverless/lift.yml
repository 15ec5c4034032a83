service: shop
provider: {name: aws, runtime: nodejs22.x}
constructs:
  mails:
    type: queue
    worker:
      handler: mail.send
      environment:
        ORDERS: ${construct:paid-orders.queueUrl}
        FAILED: ${construct:mails.dlqArn}
        BUCKET: ${construct:files.bucketName}
  paid-orders:
    type: queue
    fifo: true
    delay: 5
    maxRetries: 7
    batchSize: 4
    maxConcurrency: 2
    alarm: ops@example.com
    worker: {handler: orders.book, timeout: 20}
  reports:
    type: queue
    maxBatchingWindow: 3
    worker: report
    extensions:
      queue: {Properties: {VisibilityTimeout: 50, ReceiveMessageWaitTimeSeconds: 10}}
      alarm: {Properties: {Threshold: 5}}
  files: {type: storage}
functions:
  audit:
    handler: audit.run
    environment: {TABLE: !Ref Ledger, FILES: !Ref Archive}
    events:
      - sns: paid
      - sqs: ${construct:mails.dlqArn}
        batchSize: 2
  report: {handler: report.run, timeout: 8}
resources:
  extensions:
    SNSTopicPaid: {Properties: {DisplayName: Paid}}
  Resources:
    Ledger: {Type: "AWS::DynamoDB::Table", Properties: {TableName: ledger}}
    Archive: {Type: "AWS::S3::Bucket"}
