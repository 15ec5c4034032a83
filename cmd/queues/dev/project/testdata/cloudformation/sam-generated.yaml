# Every way in which SAM generates a queue, a topic or a policy.
Transform: AWS::Serverless-2016-10-31
Conditions:
  Never: !Equals [a, b]
Globals:
  Function:
    Runtime: python3.13
    Handler: app.handler
    CodeUri: src
    Timeout: 9
    Tags: {team: shop}
    EventInvokeConfig: {DestinationConfig: {OnFailure: {Type: SQS}}}
Resources:
  News: {Type: "AWS::SNS::Topic"}
  Payments: {Type: "AWS::SNS::Topic", Properties: {FifoTopic: true}}
  Copies: {Type: "AWS::SQS::Queue"}
  Notify:
    Type: AWS::Serverless::Function
    Properties:
      AutoPublishAlias: live
      PropagateTags: true
      EventInvokeConfig:
        DestinationConfig:
          OnSuccess: {Type: SNS, Destination: !If [Never, !Ref News, !Ref AWS::NoValue]}
      Environment: {Variables: {FAILED: !Ref Notify.DestinationQueue, ALIAS: !Ref Notify.Alias}}
      Events:
        Direct: {Type: SNS, Properties: {Topic: !Ref News}}
  Book:
    Type: AWS::Serverless::Function
    IgnoreGlobals: [EventInvokeConfig, Timeout]
    Properties:
      Events:
        Paid: {Type: SNS, Properties: {Topic: !Ref Payments, SqsSubscription: true}}
        Daily: {Type: Schedule, Properties: {Schedule: rate(1 day), DeadLetterConfig: {Type: SQS}}}
        Hourly: {Type: ScheduleV2, Properties: {ScheduleExpression: rate(1 hour), DeadLetterConfig: {Type: SQS, QueueLogicalId: Missed}}}
  Disabled:
    Type: AWS::Serverless::Function
    Condition: Never
    Properties:
      Events:
        Unused: {Type: SNS, Properties: {Topic: !Ref News, SqsSubscription: true}}
  Flow:
    Type: AWS::Serverless::StateMachine
    Properties:
      DefinitionUri: s3://flows/a.json
      Events:
        Start: {Type: EventBridgeRule, Properties: {RuleName: start, Pattern: {source: [shop]}, DeadLetterConfig: {Type: SQS}}}
  Rule:
    Type: AWS::Events::Rule
    Properties: {Name: rule}
    Connectors:
      Publish: {Properties: {Destination: {Id: News}, Permissions: [Write]}}
  Forward:
    Type: AWS::Serverless::Connector
    Properties: {Source: {Id: News}, Destination: [{Id: Copies}, {Id: Book}], Permissions: [Write]}
