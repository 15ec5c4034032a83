service: shop
provider:
  name: aws
  runtime: python3.13
  region: eu-north-1
  timeout: 120
  environment:
    ORDERS: ${self:service}-${sls:stage}-orders
    TOTALS: !Ref Totals
    RECEIPTS: !Ref Receipts
functions:
  archive:
    handler: archive/app.handler
    events:
      - sqs: {arn: !GetAtt Jobs.Arn}
resources:
  Resources:
    Jobs:
      Type: AWS::SQS::Queue
      Properties: {QueueName: jobs}
    Orders:
      Type: AWS::DynamoDB::Table
      Properties:
        TableName: ${self:provider.environment.ORDERS}
        BillingMode: PAY_PER_REQUEST
        AttributeDefinitions:
          - {AttributeName: id, AttributeType: S}
          - {AttributeName: customer, AttributeType: S}
        KeySchema: [{AttributeName: id, KeyType: HASH}]
        GlobalSecondaryIndexes:
          - IndexName: byCustomer
            KeySchema: [{AttributeName: customer, KeyType: HASH}]
            Projection: {ProjectionType: INCLUDE, NonKeyAttributes: [price, note]}
    Totals:
      Type: AWS::DynamoDB::Table
      Properties:
        BillingMode: PAY_PER_REQUEST
        AttributeDefinitions:
          - {AttributeName: id, AttributeType: S}
        KeySchema: [{AttributeName: id, KeyType: HASH}]
    Receipts:
      Type: AWS::S3::Bucket
      Properties:
        BucketName: ${self:service}-${sls:stage}-receipts
