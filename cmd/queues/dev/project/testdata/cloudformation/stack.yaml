Parameters:
  Stage: {Type: String, Default: qa, AllowedValues: [qa, live]}
  Limit: {Type: Number, Default: 6}
  Teams: {Type: CommaDelimitedList, Default: "red, blue"}
  Key: {Type: "AWS::SSM::Parameter::Value<String>", Default: /keys/carts}
Mappings:
  Stages: {qa: {Wait: 2}, live: {Wait: 20}}
Conditions:
  Live: !Equals [!Ref Stage, live]
  Test: !And [!Not [!Condition Live], !Or [!Condition Live, !Equals [1, "1"]]]
Resources:
  Access:
    Type: AWS::SQS::QueuePolicy
    Properties:
      Queues: [!Ref Carts, https://example.com/1/other]
      PolicyDocument:
        Version: 2012-10-17
        Statement:
          - Effect: Allow
            Principal: "*"
            Action: sqs:SendMessage
            Resource: !Sub ${Carts.Arn}
            Condition: {ArnLike: {"aws:SourceArn": [!Ref News, !GetAtt Files.Arn]}}
  Dead:
    Type: AWS::SQS::Queue
    Properties: &common {MessageRetentionPeriod: 600, VisibilityTimeout: 5}
  Carts:
    Type: AWS::SQS::Queue
    Properties:
      <<: *common
      QueueName: !Sub ["${Base}-${Stage}", {Base: !Select [1, !Split [/, shop/carts]]}]
      VisibilityTimeout: "75"
      ReceiveMessageWaitTimeSeconds: !FindInMap [Stages, !Ref Stage, Wait]
      DelaySeconds: !If [Test, !Ref "AWS::NoValue", 9]
      KmsMasterKeyId: !Ref Key
      MaximumMessageSize: !ImportValue size
      RedrivePolicy: {deadLetterTargetArn: !GetAtt Dead.Arn, maxReceiveCount: !Ref Limit}
      Tags: [{Key: teams, Value: !Join [+, !Ref Teams]}, {Key: stack, Value: !Ref "AWS::StackName"}]
  Audit: {Type: "AWS::SQS::Queue", Condition: Live}
  News: {Type: "AWS::SNS::Topic"}
  Files: {Type: "AWS::S3::Bucket", Properties: {BucketName: files}}
