Parameters: {Name: {Type: String}}
Resources:
  A: {Type: "AWS::SQS::Queue", Properties: {QueueName: !Ref Name}}
  B:
    Type: AWS::SQS::Queue
    Properties:
      QueueName: b
      FifoQueue: true
      VisibilityTimout: 5
  C: {Type: "AWS::SQS::Queue", Properties: {QueueName: b}}
