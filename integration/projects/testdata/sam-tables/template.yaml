Transform: AWS::Serverless-2016-10-31
Resources:
  Jobs:
    Type: AWS::SQS::Queue
    Properties: {QueueName: jobs}
  Totals:
    Type: AWS::Serverless::SimpleTable
  Receipts:
    Type: AWS::S3::Bucket
  Storage:
    Type: AWS::Serverless::Application
    Properties: {Location: storage/template.yaml}
  Archive:
    Type: AWS::Serverless::Function
    Properties:
      CodeUri: archive
      Handler: app.handler
      Runtime: python3.13
      Timeout: 120
      Environment:
        Variables:
          ORDERS: !GetAtt Storage.Outputs.Orders
          TOTALS: !Ref Totals
          RECEIPTS: !Ref Receipts
      Events:
        Job: {Type: SQS, Properties: {Queue: !GetAtt Jobs.Arn}}
