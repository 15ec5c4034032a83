"""Gives a function work from every source, which it finishes only when /tmp/finish exists. It does nothing after a restart."""

import io
import sys
import zipfile

import boto3

sqs, sns, s3, events, functions = map(boto3.client, ("sqs", "sns", "s3", "events", "lambda"))
if sqs.list_queues().get("QueueUrls"):
    sys.exit()

ROLE = "arn:aws:iam::000000000000:role/any"
HANDLER = """
import os, re, time
def handler(event, context):
    source = re.search("from-([a-z]+)", str(event))[1]
    print("started", source)
    while not os.path.exists("/tmp/finish"):
        time.sleep(0.1)
    print("finished", source)
"""

code = io.BytesIO()
with zipfile.ZipFile(code, "w") as files:
    files.writestr("index.py", HANDLER)
options = {"Role": ROLE, "Runtime": "python3.13", "Handler": "index.handler", "Timeout": 900, "Code": {"ZipFile": code.getvalue()}}
arn = functions.create_function(FunctionName="busy", **options)["FunctionArn"]
functions.put_function_event_invoke_config(FunctionName="busy", MaximumRetryAttempts=0)

# The message would not return in time if a stop counted as a failure.
sqs.create_queue(QueueName="jobs", Attributes={"VisibilityTimeout": "3600"})
functions.create_event_source_mapping(FunctionName="busy", EventSourceArn="arn:aws:sqs:us-east-1:000000000000:jobs")
sqs.send_message(QueueUrl="jobs", MessageBody="from-message")

functions.invoke(FunctionName="busy", InvocationType="Event", Payload='"from-invocation"')

s3.create_bucket(Bucket="files")
notification = {"LambdaFunctionArn": arn, "Events": ["s3:ObjectCreated:*"]}
s3.put_bucket_notification_configuration(Bucket="files", NotificationConfiguration={"LambdaFunctionConfigurations": [notification]})
s3.put_object(Bucket="files", Key="from-object", Body=b"")

topic = sns.create_topic(Name="news")["TopicArn"]
sns.subscribe(TopicArn=topic, Protocol="lambda", Endpoint=arn)
sns.publish(TopicArn=topic, Message="from-topic")

events.put_rule(Name="all", EventPattern='{"source": ["from-rule"]}')
events.put_targets(Rule="all", Targets=[{"Id": "1", "Arn": arn}])
events.put_events(Entries=[{"Source": "from-rule", "DetailType": "any", "Detail": "{}"}])

boto3.client("scheduler").create_schedule(
    Name="once",
    ScheduleExpression="at(2020-01-01T00:00:00)",
    FlexibleTimeWindow={"Mode": "OFF"},
    ActionAfterCompletion="DELETE",
    Target={"Arn": arn, "RoleArn": ROLE, "Input": '"from-schedule"'},
)

table = boto3.client("dynamodb").create_table(
    TableName="orders",
    BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
    AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
    StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
)
functions.create_event_source_mapping(FunctionName="busy", EventSourceArn=table["TableDescription"]["LatestStreamArn"], StartingPosition="LATEST")

sqs.create_queue(QueueName="piped")
changes = sns.create_topic(Name="changes")["TopicArn"]
sns.subscribe(TopicArn=changes, Protocol="sqs", Endpoint="arn:aws:sqs:us-east-1:000000000000:piped")
boto3.client("pipes").create_pipe(Name="changes", Source=table["TableDescription"]["LatestStreamArn"], Target=changes, RoleArn=ROLE)
