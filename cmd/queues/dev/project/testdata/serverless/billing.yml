service: billing
params:
  default: {retries: 4}
provider:
  name: aws
  stage: ${opt:stage, 'dev'}
  region: ${env:ABSENT, 'eu-west-1'}
  environment:
    INVOICES: !Ref Invoices
    TOKEN: ${ssm:/billing/token}
custom: ${file(./custom.inc.yml)}
functions:
  book:
    handler: book.run
    timeout: 20
    reservedConcurrency: 2
    events:
      - sqs:
          arn: !GetAtt Invoices.Arn
          batchSize: ${self:custom.batch.${sls:stage}}
          functionResponseType: ReportBatchItemFailures
          filterPatterns: [{body: {cents: [300]}}]
      - http: GET /book
  mail-out:
    handler: mail.run
    runtime: python3.12
    events:
      - sqs: arn:aws:sqs:#{AWS::Region}:#{AWS::AccountId}:mails
      - sns: paid
      - sns:
          topicName: refunded
          filterPolicy: {cents: [{numeric: [">", 0]}]}
          redrivePolicy: {deadLetterTargetRef: Failed}
resources:
  - ${file(./resources.js):more}
  - Resources:
      Invoices:
        Type: AWS::SQS::Queue
        Properties:
          QueueName: ${self:service}-${env:STAGE}-invoices
          VisibilityTimeout: ${ssm:/billing/timeout, 45}
          RedrivePolicy:
            deadLetterTargetArn: !GetAtt Failed.Arn
            maxReceiveCount: ${param:retries}
      Failed:
        Type: AWS::SQS::Queue
        Properties:
          QueueName: !Sub "${AWS::StackName}-${self:custom.suffix}"
      Hidden:
        Type: AWS::SQS::Queue
        Properties:
          QueueName: ${cf:other.Name}
      Accounts: {Type: "AWS::DynamoDB::Table"}
      Ledger: {Type: "AWS::DynamoDB::Table"}
      Uploads:
        Type: AWS::S3::Bucket
        Properties:
          NotificationConfiguration: {QueueConfigurations: [{Queue: !GetAtt Invoices.Arn}]}
