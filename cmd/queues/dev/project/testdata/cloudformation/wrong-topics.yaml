Resources:
  A:
    Type: AWS::SNS::Topic
    Properties:
      TopicName: a
      FifoTopic: true
      SignatureVersion: 3
      Colour: red
      Subscription:
        - {Protocol: https, Endpoint: "http://example.com"}
        - {Protocol: sqs, Endpoint: billing}
  B: {Type: "AWS::SNS::Topic", Properties: {TopicName: a}}
  C:
    Type: AWS::SNS::Subscription
    Properties: {TopicArn: !Ref A, Protocol: sqs, Endpoint: "arn:aws:sqs:us-east-1:000000000000:q", FilterPolicy: {a: b}}
