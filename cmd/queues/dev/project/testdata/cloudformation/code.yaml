Transform: AWS::Serverless-2016-10-31
Globals:
  Function:
    Runtime: python3.12
    Handler: app.handler
    CodeUri: src/
    Environment: {Variables: {STAGE: dev, LEVEL: info, TABLE: fallback}}
Resources:
  Jobs: {Type: "AWS::SQS::Queue", Properties: {QueueName: jobs}}
  Table: {Type: "AWS::DynamoDB::Table"}
  Inherits:
    Type: AWS::Serverless::Function
    Properties:
      Layers: [shared]
      Environment:
        Variables:
          LEVEL: debug
          EMPTY: ""
          JOBS_URL: !Ref Jobs
          JOBS_ARN: !GetAtt Jobs.Arn
          TABLE: !Ref Table
          PASSWORD: "{{resolve:secretsmanager:shop}}"
          ABSENT: !Ref AWS::NoValue
      Events: &events {New: {Type: SQS, Properties: {Queue: !GetAtt Jobs.Arn}}}
  Typed:
    Type: AWS::Serverless::Function
    Properties: {Runtime: nodejs22.x, Handler: orders.handler, CodeUri: ., Events: *events}
    Metadata:
      BuildMethod: esbuild
      BuildProperties: {Bundle: true, Minify: true, EntryPoints: [lib/mails.ts, lib/orders.ts], Define: {DEBUG: "false"}}
  Compiled:
    Type: AWS::Serverless::Function
    Properties: {Runtime: provided.al2023, Handler: bootstrap, Environment: !ImportValue shared, Events: *events}
    Metadata: {BuildMethod: go1.x}
  Java: {Type: "AWS::Serverless::Function", Properties: {Runtime: java21, Events: *events}}
  Packaged: {Type: "AWS::Serverless::Function", Properties: {CodeUri: "s3://bucket/key", Events: *events}}
  Plain: {Type: "AWS::Lambda::Function", Properties: {Runtime: nodejs20.x, Handler: index.handler, Code: ./plain}}
  Feed: {Type: "AWS::Lambda::EventSourceMapping", Properties: {FunctionName: !Ref Plain, EventSourceArn: !GetAtt Jobs.Arn}}
