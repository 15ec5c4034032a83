Transform: AWS::Serverless-2016-10-31
Globals: {Function: {Timeout: 45}}
Resources:
  Resize:
    Type: AWS::Serverless::Function
    Properties:
      Events:
        New:
          Type: SQS
          Properties:
            Queue: !GetAtt Photos.Arn
            BatchSize: "50"
            MaximumBatchingWindowInSeconds: 2
            ScalingConfig: {MaximumConcurrency: 3}
            FunctionResponseTypes: [ReportBatchItemFailures]
            FilterCriteria: {Filters: [Pattern: '{"body": {"width": [640]}}']}
            MetricsConfig: {Metrics: [EventCount]}
        Old: {Type: SQS, Properties: {Queue: !GetAtt Scans.Arn}}
        Paused: {Type: SQS, Properties: {Queue: !GetAtt Scans.Arn, Enabled: false}}
        Foreign: {Type: SQS, Properties: {Queue: "arn:aws:sqs:us-east-1:111111111111:Scans"}}
        Web: {Type: Api}
  Photos: {Type: "AWS::SQS::Queue"}
  Scans: {Type: "AWS::SQS::Queue"}
