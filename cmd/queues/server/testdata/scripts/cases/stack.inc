Parameters: {Stage: {Type: String}}
Resources:
  Jobs: {Type: "AWS::SQS::Queue", Properties: {QueueName: !Sub "${AWS::StackName}-${Stage}"}}
