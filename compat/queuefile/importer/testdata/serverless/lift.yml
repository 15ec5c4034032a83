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
  files: {type: storage}
