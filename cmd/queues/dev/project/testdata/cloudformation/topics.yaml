Conditions: {Live: !Equals [a, a]}
Resources:
  Orders:
    Type: AWS::SNS::Topic
    Properties:
      TopicName: orders
      DisplayName: !Sub "All of ${Orders.TopicName}"
      SignatureVersion: 2
      FifoTopic: false
      ContentBasedDeduplication: false
      Tags: [{Key: team, Value: shop}]
      DataProtectionPolicy: {Name: x}
      Subscription:
        - {Protocol: sqs, Endpoint: !GetAtt Billing.Arn}
        - {Protocol: email, Endpoint: ops@example.com}
        - {Protocol: sqs, Endpoint: !ImportValue Other}
        - {Protocol: lambda, Endpoint: "arn:aws:lambda:us-east-1:000000000000:function:audit"}
  Payments:
    Type: AWS::SNS::Topic
    Properties: {FifoTopic: true, ContentBasedDeduplication: true}
  Billing: {Type: "AWS::SQS::Queue", Properties: {QueueName: billing}}
  Dead: {Type: "AWS::SQS::Queue", Properties: {QueueName: dead}}
  Large:
    Type: AWS::SNS::Subscription
    Properties:
      TopicArn: !Ref Orders
      Protocol: sqs
      Endpoint: !GetAtt Billing.Arn
      RawMessageDelivery: true
      FilterPolicyScope: MessageBody
      FilterPolicy:
        cents: !If [Live, [{numeric: [">", 100]}], !Ref AWS::NoValue]
        code: ["7", 7, null, !Ref AWS::Region]
        gift: [{exists: true}]
      RedrivePolicy: {deadLetterTargetArn: !GetAtt Dead.Arn}
      ReplayPolicy: {PointType: Timestamp}
  Hook:
    Type: AWS::SNS::Subscription
    Properties:
      TopicArn: !Sub "arn:aws:sns:${AWS::Region}:${AWS::AccountId}:elsewhere"
      Protocol: https
      Endpoint: https://example.com/hook
      FilterPolicy: '{"kind": ["a"]}'
      DeliveryPolicy: {healthyRetryPolicy: {minDelayTarget: 1, maxDelayTarget: 5, numRetries: 2}}
  Unknown:
    Type: AWS::SNS::Subscription
    Properties: {TopicArn: !Ref Orders, Protocol: sqs, Endpoint: !GetAtt Dead.Arn, FilterPolicy: {a: [!ImportValue A]}}
  Far:
    Type: AWS::SNS::Subscription
    Properties: {TopicArn: "arn:aws:sns:eu-west-1:111111111111:far", Protocol: sqs, Endpoint: !GetAtt Dead.Arn}
  Open:
    Type: AWS::SNS::TopicPolicy
    Properties:
      Topics: [!Ref Orders, !GetAtt Payments.TopicArn]
      PolicyDocument: {Statement: [{Effect: Allow, Principal: "*", Action: "sns:Publish", Resource: "*"}]}
  Closed:
    Type: AWS::SNS::TopicInlinePolicy
    Properties:
      TopicArn: !Ref Payments
      PolicyDocument: {Statement: [{Effect: Deny, Principal: "*", Action: "sns:Publish", Resource: !Ref Payments}]}
