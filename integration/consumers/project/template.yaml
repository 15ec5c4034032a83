Transform: AWS::Serverless-2016-10-31
Globals:
  Function: {Timeout: 30, CodeUri: src/}
Resources:
  Orders: {Type: "AWS::SQS::Queue"}
  Mails: {Type: "AWS::SQS::Queue"}
  Forward:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: python3.12
      Handler: forward.handler
      Environment: {Variables: {NEXT_URL: !Ref Mails}}
      Events:
        New: {Type: SQS, Properties: {Queue: !GetAtt Orders.Arn}}
  Mail:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: nodejs22.x
      Handler: middy.handler
      Events:
        New: {Type: SQS, Properties: {Queue: !GetAtt Mails.Arn}}
    Metadata:
      BuildMethod: esbuild
      BuildProperties: {EntryPoints: [middy.ts]}
