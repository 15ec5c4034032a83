Transform: AWS::Serverless-2016-10-31
Resources:
  Uploads: {Type: "AWS::SNS::Topic", Properties: {TopicName: uploads}}
  Scans: {Type: "AWS::SQS::Queue", Properties: {QueueName: scans}}
  Resize:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: nodejs22.x
      Handler: index.handler
      Timeout: 9
      EventInvokeConfig: {MaximumRetryAttempts: 0}
      Events:
        New: {Type: SNS, Properties: {Topic: !Ref Uploads, FilterPolicy: {width: [640]}}}
  Index:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: python3.13
      Handler: app.handler
      Events:
        Direct: {Type: SNS, Properties: {Topic: !Ref Uploads, SqsSubscription: false}}
        Made: {Type: SNS, Properties: {Topic: !Ref Uploads, SqsSubscription: true, FilterPolicy: {kind: [text]}}}
  Scan:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        Given:
          Type: SNS
          Properties:
            Topic: !Ref Uploads
            SqsSubscription: {QueueArn: !GetAtt Scans.Arn, QueueUrl: !Ref Scans, BatchSize: 2}
