"""Tests cmd/queues/deploy/dev/adapter through the server's port, inside the development image."""

import contextlib
import io
import json
import os
import re
import time
import unittest
import uuid
import zipfile

import boto3
import requests
from botocore.config import Config
from botocore.exceptions import ClientError

ENDPOINT = "http://localhost:4566"
REGION = "eu-west-1"  # not the server's default, so a delivery to the wrong region is noticed
EVENTS = "/tmp/events.jsonl"  # every received body, which TestAdapter decodes with aws-lambda-go
QUEUE_ARN = f"arn:aws:sqs:{REGION}:000000000000:"
ROLE = "arn:aws:iam::000000000000:role/app"


def client(service, **options):
    return boto3.client(service, endpoint_url=ENDPOINT, region_name=REGION, **options)


sqs, sns, s3, events, cloudformation, sts, functions = map(client, ("sqs", "sns", "s3", "events", "cloudformation", "sts", "lambda"))


def eventually(condition):
    deadline = time.monotonic() + 90
    while not (result := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)
    return result


def next_message(queue):
    """Deletes and returns the next message in the queue, with its attributes."""
    options = {"WaitTimeSeconds": 5, "MessageAttributeNames": ["All"], "MessageSystemAttributeNames": ["All"]}
    [message] = eventually(lambda: sqs.receive_message(QueueUrl=queue, **options).get("Messages"))
    sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])
    return message


def settle(stack):
    """Waits for the end of a stack's operation, and returns the stack, or None if it has been deleted."""
    while True:
        try:
            [described] = cloudformation.describe_stacks(StackName=stack)["Stacks"]
        except ClientError:
            return None
        if not described["StackStatus"].endswith("IN_PROGRESS"):
            return described
        time.sleep(0.1)


class StackFailed(Exception):
    pass


def finish(operation, **parameters):
    """Runs an operation on a stack, and returns the stack's outputs."""
    operation(**parameters)
    stack = settle(parameters["StackName"]) or {"StackStatus": "DELETE_COMPLETE"}
    if re.search("ROLLBACK|FAILED", stack["StackStatus"]):
        history = cloudformation.describe_stack_events(StackName=parameters["StackName"])["StackEvents"]
        raise StackFailed([(event["LogicalResourceId"], event.get("ResourceStatusReason")) for event in history if "FAILED" in event["ResourceStatus"]])
    return {output["OutputKey"]: output["OutputValue"] for output in stack.get("Outputs", [])}


def receive(queue):
    """Deletes and returns the next event in the queue, skipping the test event that S3 sends first."""
    while True:
        body = next_message(queue)["Body"]
        with open(EVENTS, "a") as file:
            print(json.dumps(body), file=file)
        if "s3:TestEvent" not in body:
            return json.loads(body)


def attribute(queue, name):
    return sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=[name])["Attributes"][name]


class Case(unittest.TestCase):
    """Gives each test a queue and a bucket, both called self.name."""

    def setUp(self):
        self.name = "t" + uuid.uuid4().hex[:10]
        self.queue_arn = QUEUE_ARN + self.name
        sqs.create_queue(QueueName=self.name)
        s3.create_bucket(Bucket=self.name, CreateBucketConfiguration={"LocationConstraint": REGION})

    def function(self, statement, **options):
        code = io.BytesIO()
        with zipfile.ZipFile(code, "w") as files:
            files.writestr("index.py", "import boto3, json\ndef handler(event, context): " + statement)
        self.addCleanup(functions.delete_function, FunctionName=self.name)
        options |= {"Role": ROLE, "Runtime": "python3.13", "Handler": "index.handler", "Timeout": 60, "Code": {"ZipFile": code.getvalue()}}
        return functions.create_function(FunctionName=self.name, **options)["FunctionArn"]

    def subscribed_topic(self):
        arn = sns.create_topic(Name=self.name)["TopicArn"]
        sns.subscribe(TopicArn=arn, Protocol="sqs", Endpoint=self.queue_arn, Attributes={"RawMessageDelivery": "true"})
        return arn

    def rule(self, *targets, **options):
        events.put_rule(Name=self.name, **(options or {"EventPattern": json.dumps({"source": [self.name]})}))
        events.put_targets(Rule=self.name, Targets=[{"Id": str(i), **target} for i, target in enumerate(targets)])


class BucketEvents(Case):
    def upload(self, **configuration):
        s3.put_bucket_notification_configuration(Bucket=self.name, NotificationConfiguration=configuration)
        s3.put_object(Bucket=self.name, Key="in/a b.txt", Body=b"hello")

    def test_filter_is_url_encoded(self):
        prefix = {"Key": {"FilterRules": [{"Name": "prefix", "Value": "in/a+b"}]}}
        self.upload(QueueConfigurations=[{"QueueArn": self.queue_arn, "Events": ["s3:ObjectCreated:*"], "Filter": prefix}])
        self.assertIn("Records", receive(self.name))

    def test_queue(self):
        self.upload(QueueConfigurations=[{"QueueArn": self.queue_arn, "Events": ["s3:ObjectCreated:*"]}])
        self.assertEqual(receive(self.name)["Records"][0]["s3"]["object"]["key"], "in/a+b.txt")

    def test_topic(self):
        self.upload(TopicConfigurations=[{"TopicArn": self.subscribed_topic(), "Events": ["s3:ObjectCreated:*"]}])
        self.assertEqual(receive(self.name)["Records"][0]["s3"]["bucket"]["name"], self.name)

    def test_rule(self):
        self.rule({"Arn": self.queue_arn}, EventPattern=json.dumps({"source": ["aws.s3"], "resources": ["arn:aws:s3:::" + self.name]}))
        self.upload(EventBridgeConfiguration={})
        self.upload(EventBridgeConfiguration={})
        first, second = receive(self.name), receive(self.name)
        self.assertEqual(first["detail-type"], "Object Created")
        self.assertNotEqual(first["id"], second["id"])
        self.assertIn("EventBridgeConfiguration", s3.get_bucket_notification_configuration(Bucket=self.name))

    def test_each_change_has_one_event(self):
        self.rule({"Arn": self.queue_arn}, EventPattern=json.dumps({"detail": {"bucket": {"name": [self.name]}}}))
        s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": "Enabled"})
        self.upload(
            QueueConfigurations=[{"QueueArn": self.queue_arn, "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]}],
            EventBridgeConfiguration={},
        )
        s3.upload_fileobj(io.BytesIO(bytes(9 << 20)), self.name, "large")
        s3.copy_object(Bucket=self.name, Key="copy", CopySource=f"{self.name}/large")
        marker = s3.delete_object(Bucket=self.name, Key="copy")["VersionId"]
        s3.delete_objects(Bucket=self.name, Delete={"Objects": [{"Key": "copy", "VersionId": marker}]})
        received = [receive(self.name) for _ in range(10)]
        self.assertCountEqual(
            [event["Records"][0]["eventName"].split(":")[1] for event in received if "Records" in event],
            ["Put", "CompleteMultipartUpload", "Copy", "DeleteMarkerCreated", "Delete"],
        )
        self.assertCountEqual(
            [event["detail"].get("reason", event["detail-type"]) for event in received if "detail" in event],
            ["PutObject", "CompleteMultipartUpload", "CopyObject", "DeleteObject", "DeleteObject"],
        )
        self.assertEqual(attribute(self.name, "ApproximateNumberOfMessages"), "0")

    def test_upload_succeeds_without_the_queue(self):
        self.upload(QueueConfigurations=[{"QueueArn": QUEUE_ARN + "missing-for-bucket", "Events": ["s3:ObjectCreated:*"]}])


class Rules(Case):
    detail = {"item": 'a "red" pen', "count": 2}

    def put_event(self):
        events.put_events(Entries=[{"Source": self.name, "DetailType": "order", "Detail": json.dumps(self.detail)}])

    def test_queue(self):
        self.rule({"Arn": self.queue_arn})
        self.put_event()
        event = receive(self.name)
        self.assertEqual((event["detail"], event["account"]), (self.detail, "000000000000"))

    def test_fifo_queue(self):
        sqs.create_queue(QueueName=self.name + ".fifo", Attributes={"FifoQueue": "true", "ContentBasedDeduplication": "true"})
        self.rule({"Arn": self.queue_arn + ".fifo", "SqsParameters": {"MessageGroupId": "g"}})
        self.put_event()
        self.assertEqual(receive(self.name + ".fifo")["detail"], self.detail)

    def test_topic(self):
        self.rule({"Arn": self.subscribed_topic()})
        self.put_event()
        self.assertEqual(receive(self.name)["detail"], self.detail)

    def test_other_bus(self):
        bus = events.create_event_bus(Name=self.name)["EventBusArn"]
        events.put_rule(Name="inner", EventBusName=self.name, EventPattern=json.dumps({"source": [self.name]}))
        events.put_targets(Rule="inner", EventBusName=self.name, Targets=[{"Id": "1", "Arn": self.queue_arn}])
        self.rule({"Arn": bus})
        self.put_event()
        self.assertEqual(receive(self.name)["detail"], self.detail)

    def test_input(self):
        transformer = {
            "InputPathsMap": {"item": "$.detail.item", "n": "$.detail.count"},
            "InputTemplate": '[<item>, <n>, "<n> pens"]',
        }
        for setting, want in [
            ({"Input": "[1]"}, [1]),
            ({"InputPath": "$.detail"}, self.detail),
            ({"InputTransformer": transformer}, ['a "red" pen', 2, "2 pens"]),
        ]:
            self.rule({"Arn": self.queue_arn, **setting})
            self.put_event()
            self.assertEqual(receive(self.name), want)

    def test_failed_targets_do_not_stop_the_next(self):
        function = f"arn:aws:lambda:{REGION}:000000000000:function:f"
        self.rule({"Arn": QUEUE_ARN + "missing-for-rule"}, {"Arn": function}, {"Arn": self.queue_arn})
        self.put_event()
        self.assertEqual(receive(self.name)["detail"], self.detail)

    def test_disabled_and_scheduled_rules_match_nothing(self):
        for options in [{"EventPattern": json.dumps({"source": [self.name]}), "State": "DISABLED"}, {"ScheduleExpression": "rate(1 day)"}]:
            self.rule({"Arn": self.queue_arn}, **options)
            self.put_event()
            self.assertEqual(attribute(self.name, "ApproximateNumberOfMessages"), "0")


class OtherRoutes(Case):
    """Has a test for each remaining way in which MiniStack sends to a queue or topic."""

    attributes = {"color": {"DataType": "String", "StringValue": "red"}}

    def targets(self):
        return self.queue_arn, self.subscribed_topic()

    def fifo_queue(self):
        return sqs.create_queue(QueueName=self.name + ".fifo", Attributes={"FifoQueue": "true"})["QueueUrl"]

    def assert_fifo_message(self, queue):
        message = next_message(queue)
        identifiers = [message["Attributes"][name] for name in ("MessageGroupId", "MessageDeduplicationId")]
        self.assertEqual((json.loads(message["Body"]), identifiers, message["MessageAttributes"]), ({"a": 1}, ["g", "d"], self.attributes))

    def failing_function(self, **options):
        return self.function("raise KeyError", **options)

    def table_with_stream(self):
        return client("dynamodb").create_table(
            TableName=self.name,
            BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
        )["TableDescription"]["LatestStreamArn"]

    def run_task(self, resource, **parameters):
        machines = client("stepfunctions")
        definition = {"StartAt": "A", "States": {"A": {"Type": "Task", "Resource": "arn:aws:states:::" + resource, "Parameters": parameters, "End": True}}}
        arn = machines.create_state_machine(name=uuid.uuid4().hex, definition=json.dumps(definition), roleArn=ROLE)["stateMachineArn"]
        execution = machines.start_execution(stateMachineArn=arn)["executionArn"]
        eventually(lambda: machines.describe_execution(executionArn=execution)["status"] != "RUNNING")
        return machines.describe_execution(executionArn=execution)["status"]

    def call_api(self, queue, form):
        template = {"application/json": "Action=SendMessage&MessageBody=$util.urlEncode($input.body)" + form}
        return self.call_integration(f"sqs:path/000000000000/{queue}", requestTemplates=template)

    def call_integration(self, target, **options):
        apis = client("apigateway")
        api = apis.create_rest_api(name=self.name, tags={"_custom_id_": uuid.uuid4().hex[:10]})
        self.assertEqual(api["id"], api["tags"]["_custom_id_"])
        method = {"restApiId": api["id"], "resourceId": apis.get_resources(restApiId=api["id"])["items"][0]["id"], "httpMethod": "POST"}
        apis.put_method(**method, authorizationType="NONE")
        apis.put_integration(**method, type="AWS", integrationHttpMethod="POST", uri=f"arn:aws:apigateway:{REGION}:{target}", **options)
        apis.put_integration_response(**method, statusCode="200")
        apis.put_integration_response(**method, statusCode="400", selectionPattern="400")
        apis.create_deployment(restApiId=api["id"], stageName="dev")
        return requests.post(ENDPOINT + "/dev/", json={"a": 1}, headers={"Host": api["id"] + ".execute-api.localhost.localstack.cloud:4566"}).status_code

    def test_api_gateway(self):
        queue = self.fifo_queue()
        form = "&MessageGroupId=g&MessageDeduplicationId=d&MessageAttribute.1.Name=color&MessageAttribute.1.Value.DataType=String&MessageAttribute.1.Value.StringValue=red"
        self.assertEqual(self.call_api(self.name + ".fifo", form), 200)
        self.assert_fifo_message(queue)
        self.assertEqual(self.call_api(self.name, "&DelaySeconds=900"), 200)
        self.assertEqual(attribute(self.name, "ApproximateNumberOfMessagesDelayed"), "1")
        self.assertEqual(self.call_api("missing-for-api", ""), 400)

    def test_api_gateway_to_topic(self) -> None:
        topic = self.subscribed_topic()
        for arn, status in (topic, 200), (topic + "-invalid!", 400):
            template = {"application/json": f"TopicArn={arn}&Message=$util.urlEncode($input.body)"}
            self.assertEqual(self.call_integration("sns:action/Publish", requestTemplates=template), status)
        self.assertEqual(receive(self.name), {"a": 1})

    def test_api_invokes_asynchronously(self):
        arn = self.failing_function(DeadLetterConfig={"TargetArn": self.queue_arn})
        header = {"integration.request.header.X-Amz-Invocation-Type": "'Event'"}
        self.assertEqual(self.call_integration(f"lambda:path/2015-03-31/functions/{arn}/invocations", requestParameters=header), 200)
        self.assertEqual(json.loads(next_message(self.name)["Body"])["body"], '{"a": 1}')

    def test_state_machine_to_function(self):
        arn = self.failing_function(DeadLetterConfig={"TargetArn": self.queue_arn})
        functions.put_function_event_invoke_config(FunctionName=self.name, MaximumRetryAttempts=0)
        for name in arn, self.name:
            self.assertEqual(self.run_task("lambda:invoke", FunctionName=name, InvocationType="Event", Payload={"a": 1}), "SUCCEEDED")
            self.assertEqual(json.loads(next_message(self.name)["Body"]), {"a": 1})
        self.assertEqual(self.run_task("lambda:invoke", FunctionName="missing", InvocationType="Event"), "FAILED")
        self.assertEqual(self.run_task("lambda:invoke.waitForTaskToken", FunctionName=arn, Payload={}), "FAILED")

    def test_state_machine_to_queue(self):
        queue = self.fifo_queue()
        for resource in ("sqs:sendMessage", "aws-sdk:sqs:sendMessage"):
            with self.subTest(resource):
                self.assertEqual(self.run_task(resource, QueueUrl=self.name, MessageBody="1", DelaySeconds=900), "SUCCEEDED")
                self.assertEqual(self.run_task(resource, QueueUrl="missing-for-task", MessageBody="1"), "FAILED")
        self.assertEqual(attribute(self.name, "ApproximateNumberOfMessagesDelayed"), "2")
        self.run_task("sqs:sendMessage", QueueUrl=queue, MessageBody={"a": 1}, MessageGroupId="g", MessageDeduplicationId="d", MessageAttributes=self.attributes)
        self.assert_fifo_message(queue)

    def test_state_machine_to_topic(self):
        for resource in ("sns:publish", "aws-sdk:sns:publish"):
            with self.subTest(resource):
                self.name = "t" + uuid.uuid4().hex[:10]
                queue = self.fifo_queue()
                topic = sns.create_topic(Name=self.name + ".fifo", Attributes={"FifoTopic": "true"})["TopicArn"]
                sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=attribute(queue, "QueueArn"), Attributes={"RawMessageDelivery": "true"})
                self.run_task(resource, TopicArn=topic, Message={"a": 1}, MessageGroupId="g", MessageDeduplicationId="d", MessageAttributes=self.attributes)
                self.assert_fifo_message(queue)
                self.assertEqual(self.run_task(resource, TopicArn=topic.replace(self.name, "missing"), Message="1"), "FAILED")

    def test_schedules(self):
        queue, topic = self.targets()
        for number, target in enumerate([{"Arn": queue, "SqsParameters": {"MessageGroupId": "g"}}, {"Arn": topic}]):
            client("scheduler").create_schedule(
                Name=f"{self.name}-{number}",
                ScheduleExpression=time.strftime("at(%Y-%m-%dT%H:%M:%S)", time.gmtime()),
                FlexibleTimeWindow={"Mode": "OFF"},
                Target={**target, "RoleArn": ROLE, "Input": str(number)},
            )
        messages = [next_message(self.name) for _ in range(2)]
        self.assertEqual({each["Body"]: each["Attributes"].get("MessageGroupId") for each in messages}, {"0": "g", "1": None})

    def test_schedule_that_sends_to_a_bus(self):
        self.rule({"Arn": self.queue_arn}, EventPattern=json.dumps({"source": [self.name]}))
        bus = events.describe_event_bus()["Arn"]
        client("scheduler").create_schedule(
            Name=self.name,
            ScheduleExpression="at(2020-01-01T00:00:00)",
            FlexibleTimeWindow={"Mode": "OFF"},
            Target={"Arn": bus, "RoleArn": ROLE, "EventBridgeParameters": {"Source": self.name, "DetailType": "due"}},
        )
        self.assertEqual(json.loads(next_message(self.name)["Body"])["detail-type"], "due")

    def test_time_zone_of_a_schedule(self):
        tokyo = time.gmtime(time.time() + 9 * 3600)
        hours = f"{tokyo.tm_hour},{(tokyo.tm_hour + 1) % 24}"
        for kind, expression in ("at", time.strftime("at(%Y-%m-%dT%H:%M:%S)", tokyo)), ("cron", f"cron(* {hours} * * ? *)"):
            options = {"FlexibleTimeWindow": {"Mode": "OFF"}, "Target": {"Arn": self.queue_arn, "RoleArn": ROLE, "Input": kind}}
            client("scheduler").create_schedule(Name=self.name + kind, ScheduleExpression=expression, ScheduleExpressionTimezone="Asia/Tokyo", **options)
            self.addCleanup(client("scheduler").delete_schedule, Name=self.name + kind)
        self.assertEqual({next_message(self.name)["Body"] for _ in range(2)}, {"at", "cron"})

    def test_scheduled_rule(self):
        self.rule({"Arn": self.queue_arn}, ScheduleExpression="rate(1 minute)")
        self.addCleanup(events.disable_rule, Name=self.name)
        self.assertEqual(json.loads(next_message(self.name)["Body"])["detail-type"], "Scheduled Event")

    def test_failed_asynchronous_invocation(self):
        self.failing_function()
        for target in self.targets():
            functions.put_function_event_invoke_config(FunctionName=self.name, MaximumRetryAttempts=0, DestinationConfig={"OnFailure": {"Destination": target}})
            functions.invoke(FunctionName=self.name, InvocationType="Event", Payload=json.dumps({"to": target}))
            self.assertEqual(receive(self.name)["requestPayload"], {"to": target})

    def test_failed_batch_of_a_stream(self):
        self.failing_function()
        stream = self.table_with_stream()
        for target in self.targets():
            options = {"StartingPosition": "LATEST", "MaximumRecordAgeInSeconds": 1, "DestinationConfig": {"OnFailure": {"Destination": target}}}
            mapping = functions.create_event_source_mapping(FunctionName=self.name, EventSourceArn=stream, **options)["UUID"]
            client("dynamodb").put_item(TableName=self.name, Item={"id": {"S": target}})
            self.assertEqual(receive(self.name)["DDBStreamBatchInfo"]["streamArn"], stream)
            functions.delete_event_source_mapping(UUID=mapping)

    def test_reported_record_of_a_stream_is_retried(self):
        self.function(
            'boto3.client("sqs").send_message(QueueUrl=context.function_name, MessageBody=event["Records"][0]["eventSource"]); '
            'return {"batchItemFailures": [{"itemIdentifier": (each.get("kinesis") or each["dynamodb"]).get("sequenceNumber") or each["dynamodb"]["SequenceNumber"]} for each in event["Records"]]}'
        )
        kinesis = client("kinesis")
        kinesis.create_stream(StreamName=self.name, ShardCount=1)
        for stream in self.table_with_stream(), kinesis.describe_stream(StreamName=self.name)["StreamDescription"]["StreamARN"]:
            mapping = functions.create_event_source_mapping(FunctionName=self.name, EventSourceArn=stream, StartingPosition="LATEST", FunctionResponseTypes=["ReportBatchItemFailures"])
            self.addCleanup(functions.delete_event_source_mapping, UUID=mapping["UUID"])
        kinesis.put_record(StreamName=self.name, PartitionKey="a", Data=b"a")
        client("dynamodb").put_item(TableName=self.name, Item={"id": {"S": "a"}})
        sources = []
        eventually(lambda: sources.append(next_message(self.name)["Body"]) or min(map(sources.count, ("aws:dynamodb", "aws:kinesis"))) > 1)

    def test_pipes(self):
        topic = self.subscribed_topic()
        client("pipes").create_pipe(Name="from-a-queue", Source=self.queue_arn, Target=topic, RoleArn=ROLE)  # TestAdapter looks for the warning
        client("pipes").create_pipe(Name=self.name, Source=self.table_with_stream(), Target=topic, RoleArn=ROLE)
        client("dynamodb").put_item(TableName=self.name, Item={"id": {"S": "a"}})
        self.assertEqual(receive(self.name)["eventName"], "INSERT")
        client("dynamodb").execute_statement(Statement=f"DELETE FROM \"{self.name}\" WHERE id = 'a'")  # TestAdapter looks for the warning

    def test_alarm(self):
        alarms = client("cloudwatch")
        metric = {"Namespace": "a", "MetricName": "b", "Statistic": "Sum", "Period": 60, "Threshold": 1}
        alarms.put_metric_alarm(AlarmName=self.name, AlarmActions=[self.subscribed_topic()], EvaluationPeriods=1, ComparisonOperator="LessThanThreshold", **metric)
        alarms.set_alarm_state(AlarmName=self.name, StateValue="ALARM", StateReason="test")
        self.assertEqual(receive(self.name)["AlarmName"], self.name)

    def test_mail(self):
        ses, sender = client("ses"), self.name + "@example.com"
        ses.verify_email_identity(EmailAddress=sender)
        ses.set_identity_notification_topic(Identity=sender, NotificationType="Bounce", SnsTopic=self.subscribed_topic())
        to = {"ToAddresses": ["bounce@simulator.amazonses.com"]}
        ses.send_email(Source=sender, Destination=to, Message={"Subject": {"Data": "a"}, "Body": {"Text": {"Data": "b"}}})
        self.assertEqual(receive(self.name)["notificationType"], "Bounce")

        url = f"{ENDPOINT}/_aws/ses?email={sender}"
        [mail] = requests.get(url).json()["messages"]
        self.assertEqual([mail["Region"], mail["Destination"], mail["Subject"], mail["Body"]["text_part"]], [REGION, to, "a", "b"])
        requests.delete(f"{ENDPOINT}/_aws/ses?id={mail['Id']}").raise_for_status()
        self.assertEqual(requests.get(url).json(), {"messages": []})

    def test_iot_rule(self):
        queue = sqs.get_queue_url(QueueName=self.name)["QueueUrl"]
        actions = [{"sqs": {"queueUrl": queue, "roleArn": ROLE}}, {"sns": {"targetArn": self.subscribed_topic(), "roleArn": ROLE}}]
        client("iot").create_topic_rule(ruleName=self.name, topicRulePayload={"sql": f"SELECT * FROM '{self.name}'", "actions": actions})
        client("iot-data").publish(topic=self.name, payload='{"a": 1}')
        self.assertEqual([receive(self.name), receive(self.name)], [{"a": 1}] * 2)


class Stacks(Case):
    template = """
AWSTemplateFormatVersion: 2010-09-09
Parameters:
  Timeout: {Type: Number, Default: 40}
Resources:
  Dead: {Type: "AWS::SQS::Queue"}
  Ordered: {Type: "AWS::SQS::Queue", Properties: {FifoQueue: true}}
  Inbox:
    Type: AWS::SQS::Queue
    Properties:
      QueueName: !Sub ${AWS::StackName}-inbox
      VisibilityTimeout: !Ref Timeout
      RedrivePolicy: {deadLetterTargetArn: !GetAtt Dead.Arn, maxReceiveCount: 3}
      Tags: [{Key: timeout, Value: !Ref Timeout}]
  News:
    Type: AWS::SNS::Topic
    Properties:
      Subscription: [{Protocol: sqs, Endpoint: !GetAtt Dead.Arn}]
  Feed:
    Type: AWS::SNS::Subscription
    Properties: {TopicArn: !Ref News, Protocol: sqs, Endpoint: !GetAtt Inbox.Arn, RawMessageDelivery: true}
  Files:
    Type: AWS::S3::Bucket
    Properties:
      NotificationConfiguration:
        TopicConfigurations:
          - {Topic: !Ref News, Event: "s3:ObjectCreated:*", Filter: {S3Key: {Rules: [{Name: prefix, Value: in/}]}}}
Outputs:
  Dead: {Value: !Ref Dead}
  Files: {Value: !Ref Files}
"""

    def queues(self):
        return sqs.list_queues(QueueNamePrefix=self.name + "-").get("QueueUrls", [])

    def test_create(self):
        outputs = finish(cloudformation.create_stack, StackName=self.name, TemplateBody=self.template)
        for key in ("other", "in/a"):
            s3.put_object(Bucket=outputs["Files"], Key=key)
        self.assertEqual(receive(self.name + "-inbox")["Records"][0]["s3"]["object"]["key"], "in/a")
        self.assertEqual(receive(outputs["Dead"])["Type"], "Notification")
        self.assertIn(attribute(outputs["Dead"], "QueueArn"), attribute(self.name + "-inbox", "RedrivePolicy"))
        resources = cloudformation.describe_stack_resources(StackName=self.name)["StackResources"]
        self.assertIn(outputs["Dead"], [resource["PhysicalResourceId"] for resource in resources])

    def test_change_set_and_deletion(self):
        names = {"StackName": self.name, "ChangeSetName": self.name}
        cloudformation.create_change_set(**names, TemplateBody=self.template, ChangeSetType="CREATE")
        self.assertEqual(self.queues(), [])
        finish(cloudformation.execute_change_set, **names)
        self.assertEqual(len(self.queues()), 3)
        finish(cloudformation.delete_stack, StackName=self.name)
        self.assertEqual(self.queues(), [])
        self.assertNotIn(self.name, str(sns.list_topics()["Topics"]))

    def test_update_keeps_messages(self):
        inbox = self.name + "-inbox"
        finish(cloudformation.create_stack, StackName=self.name, TemplateBody=self.template)
        sqs.send_message(QueueUrl=inbox, MessageBody="1")
        parameters = [{"ParameterKey": "Timeout", "ParameterValue": "50"}]
        finish(cloudformation.update_stack, StackName=self.name, TemplateBody=self.template, Parameters=parameters)
        self.assertEqual((attribute(inbox, "VisibilityTimeout"), receive(inbox)), ("50", 1))

    def test_rename_replaces_the_queue(self):
        template = 'Resources: {Q: {Type: "AWS::SQS::Queue", Properties: {QueueName: %s-%s}}}'
        finish(cloudformation.create_stack, StackName=self.name, TemplateBody=template % (self.name, "old"))
        finish(cloudformation.update_stack, StackName=self.name, TemplateBody=template % (self.name, "new"))
        self.assertEqual([url.split("-")[-1] for url in self.queues()], ["new"])

    def test_template_in_a_bucket(self):
        s3.put_object(Bucket=self.name, Key="stack.yaml", Body=self.template)
        cloudformation.validate_template(TemplateURL=f"https://{self.name}.s3.amazonaws.com/stack.yaml")
        finish(cloudformation.create_stack, StackName=self.name, TemplateURL=f"http://aws:4566/{self.name}/stack.yaml")
        self.assertEqual(len(self.queues()), 3)

    def test_invalid_queue_is_reported(self):
        with self.assertRaisesRegex(StackFailed, "InvalidParameterValue"):
            finish(cloudformation.create_stack, StackName=self.name, TemplateBody=self.template.replace("-inbox", "/inbox"))

    def test_template_cannot_run_code(self):
        code = "Metadata: !!python/object/apply:os.mkdir [/tmp/exploited]"
        with contextlib.suppress(ClientError):
            finish(cloudformation.create_stack, StackName=self.name, TemplateBody=self.template + code)
        self.assertFalse(os.path.exists("/tmp/exploited"))


class Redeployment(Case):
    """Deploys as "aws cloudformation deploy" and the CDK do."""

    worker = """
Transform: AWS::Serverless-2016-10-31
Parameters:
  Suffix: {Type: String, Default: a}
Resources:
  Jobs: {Type: "AWS::SQS::Queue", Properties: {QueueName: !Sub "${AWS::StackName}-${Suffix}"}}
  Worker:
    Type: AWS::Serverless::Function
    Properties:
      FunctionName: !Ref AWS::StackName
      Runtime: python3.13
      Handler: index.handler
      InlineCode: "def handler(event, context): pass"
      AutoPublishAlias: live
      Policies: [AmazonS3FullAccess, SQSPollerPolicy: {QueueName: !GetAtt Jobs.QueueName}]
      Events:
        Jobs: {Type: SQS, Properties: {Queue: !GetAtt [Jobs, Arn], BatchSize: 3}}
        Web: {Type: Api, Properties: {Path: /, Method: get}}
        Timer: {Type: Schedule, Properties: {Schedule: rate(1 day)}}
Outputs:
  Url: {Value: !Sub "https://${ServerlessRestApi}.execute-api.${AWS::Region}.${AWS::URLSuffix}/Prod/"}
"""

    def setUp(self):
        super().setUp()
        self.deployed = set()

    def deploy(self, template, stack=None, **parameters):
        """Returns the stack's outputs, or None if nothing has changed."""
        names = {"StackName": stack or self.name, "ChangeSetName": "deploy"}
        exists = names["StackName"] in self.deployed
        given = [{"ParameterKey": key, "ParameterValue": value} for key, value in parameters.items()]
        if exists:
            declared = cloudformation.get_template_summary(StackName=names["StackName"])["Parameters"]
            given += [{"ParameterKey": p["ParameterKey"], "UsePreviousValue": True} for p in declared if p["ParameterKey"] not in parameters]
            cloudformation.delete_change_set(**names)
        cloudformation.create_change_set(**names, TemplateBody=template, Parameters=given, ChangeSetType="UPDATE" if exists else "CREATE")
        if cloudformation.describe_change_set(**names)["Status"] == "FAILED":
            return None
        outputs = finish(cloudformation.execute_change_set, **names)
        self.deployed.add(names["StackName"])
        return outputs

    def queues(self):
        return [url.split("-")[-1] for url in sqs.list_queues(QueueNamePrefix=self.name + "-").get("QueueUrls", [])]

    def mappings(self):
        mappings = functions.list_event_source_mappings()["EventSourceMappings"]
        return [(m["EventSourceArn"].split("-")[-1], m["BatchSize"]) for m in mappings if self.name in m["FunctionArn"]]

    def test_outputs_and_exports(self):
        first = self.deploy("Resources: {T: {Type: AWS::SNS::Topic}}\nOutputs: {T: {Value: !Ref T, Export: {Name: !Ref AWS::StackName}}}")
        second = f"Resources: {{Q: {{Type: AWS::SQS::Queue}}}}\nOutputs: {{T: {{Value: !ImportValue {self.name}}}}}"
        self.assertEqual(self.deploy(second, self.name + "-2"), first)
        self.assertIn(first["T"], str(sns.list_topics()))

    def test_values_from_ssm(self):
        self.deploy("Resources: {P: {Type: AWS::SSM::Parameter, Properties: {Name: !Ref AWS::StackName, Type: String, Value: '7'}}}")
        template = """
Parameters: {Delay: {Type: "AWS::SSM::Parameter::Value<String>", Default: NAME}}
Resources: {Q: {Type: AWS::SQS::Queue, Properties: {DelaySeconds: !Ref Delay, VisibilityTimeout: "{{resolve:ssm:NAME}}"}}}
Outputs: {Q: {Value: !Ref Q}}
""".replace("NAME", self.name)
        for version in (template, template.replace("Properties: {", "Properties: {MaximumMessageSize: 2000, ")):
            queue = self.deploy(version, self.name + "-2")["Q"]
            self.assertEqual((attribute(queue, "DelaySeconds"), attribute(queue, "VisibilityTimeout")), ("7", "7"))

    def test_unchanged(self):
        self.deploy(Stacks.template)
        self.assertIsNone(self.deploy(Stacks.template))

    def test_removed_properties_are_reset(self):
        template = """
Resources:
  Q: {Type: AWS::SQS::Queue, Properties: {%s}}
  T: {Type: AWS::SNS::Topic, Properties: {%s}}
  S: {Type: AWS::SNS::Subscription, Properties: {TopicArn: !Ref T, Protocol: sqs, Endpoint: !GetAtt Q.Arn, %s}}
Outputs: {Q: {Value: !Ref Q}, T: {Value: !Ref T}, S: {Value: !Ref S}}
"""
        plain = template % ("", "", "")
        outputs = self.deploy(plain)

        def state():
            queue = sqs.get_queue_attributes(QueueUrl=outputs["Q"], AttributeNames=["DelaySeconds", "RedrivePolicy"])["Attributes"]
            subscription = sns.get_subscription_attributes(SubscriptionArn=outputs["S"])["Attributes"]
            count = len(sns.list_subscriptions_by_topic(TopicArn=outputs["T"])["Subscriptions"])
            return queue, sqs.list_queue_tags(QueueUrl=outputs["Q"]).get("Tags"), subscription["RawMessageDelivery"], subscription.get("FilterPolicy"), count

        before = state()
        changed = template % (
            f"DelaySeconds: 5, Tags: [{{Key: a, Value: b}}], RedrivePolicy: {{deadLetterTargetArn: '{self.queue_arn}', maxReceiveCount: 1}}",
            f"DisplayName: news, Subscription: [{{Protocol: sqs, Endpoint: '{self.queue_arn}'}}]",
            "RawMessageDelivery: true, FilterPolicyScope: MessageBody, FilterPolicy: {a: {b: [c]}}",
        )
        self.assertEqual(self.deploy(changed), outputs)
        for old, new in zip(before, state()):
            self.assertNotEqual(old, new)
        self.deploy(plain)
        self.assertEqual(state(), before)

    def test_removed_redrive_policy_of_a_subscription(self) -> None:
        template = """
Resources:
  Q: {Type: AWS::SQS::Queue}
  T: {Type: AWS::SNS::Topic}
  S: {Type: AWS::SNS::Subscription, Properties: {TopicArn: !Ref T, Protocol: sqs, Endpoint: !GetAtt Q.Arn, %s}}
Outputs: {S: {Value: !Ref S}}
"""
        arn = self.deploy(template % f"RedrivePolicy: {{deadLetterTargetArn: '{self.queue_arn}'}}")["S"]
        self.assertIn("RedrivePolicy", sns.get_subscription_attributes(SubscriptionArn=arn)["Attributes"])
        self.deploy(template % "")
        self.assertNotIn("RedrivePolicy", sns.get_subscription_attributes(SubscriptionArn=arn)["Attributes"])

    def test_pending_subscription_does_not_block_the_deletion(self) -> None:
        self.deploy("""
Resources:
  T: {Type: AWS::SNS::Topic, Properties: {TopicName: !Ref AWS::StackName}}
  S: {Type: AWS::SNS::Subscription, Properties: {TopicArn: !Ref T, Protocol: email, Endpoint: ops@example.com}}
""")
        finish(cloudformation.delete_stack, StackName=self.name)
        self.assertNotIn(self.name, str(sns.list_topics()["Topics"]))

    def test_sam_function_follows_its_queue(self):
        url = self.deploy(self.worker.replace("pass", "return {'statusCode': 418}"))["Url"]
        self.assertRegex(url, r"^http://\w+\.execute-api\.localhost\.localstack\.cloud:4566/Prod/$")
        self.assertEqual(requests.get(ENDPOINT + "/Prod/", headers={"Host": url.split("/")[2]}).status_code, 418)
        self.assertEqual(self.mappings(), [("a", 3)])
        self.deploy(self.worker.replace(', BatchSize: 3', "").replace("pass", "return 1"))
        self.assertEqual(self.mappings(), [("a", 10)])
        self.assertEqual(functions.get_alias(FunctionName=self.name, Name="live")["FunctionVersion"], "2")
        self.deploy(self.worker, Suffix="b")
        self.assertEqual((self.mappings(), self.queues()), ([("b", 3)], ["b"]))
        finish(cloudformation.delete_stack, StackName=self.name)
        self.assertEqual((self.mappings(), self.queues()), ([], []))
        self.assertNotIn(self.name, str(functions.list_functions()["Functions"]))

    def test_failure_is_rolled_back(self):
        template = "Resources:\n  Q: {Type: AWS::SQS::Queue, Properties: {QueueName: %s}}\n"
        bad = "  Bad: {Type: AWS::SQS::Queue, Properties: {QueueName: a/b}}"
        sqs.send_message(QueueUrl=self.name, MessageBody="1")
        for name in (self.name, self.name + "-a"):
            self.assertRaisesRegex(StackFailed, "Bad", self.deploy, template % name + bad)
            finish(cloudformation.delete_stack, StackName=self.name)
        self.assertEqual((self.queues(), receive(self.name)), ([], 1))
        self.deploy(template % (self.name + "-a"))
        sqs.send_message(QueueUrl=self.name + "-a", MessageBody="2")
        self.assertRaises(StackFailed, self.deploy, template % (self.name + "-b") + bad)
        self.assertEqual((self.queues(), receive(self.name + "-a")), (["a"], 2))

    def test_condition_and_retention(self):
        template = """
Parameters: {Wanted: {Type: String}}
Conditions: {Wanted: !Equals [!Ref Wanted, "yes"]}
Resources:
  A: {Type: AWS::SQS::Queue, Condition: Wanted, Properties: {QueueName: !Sub "${AWS::StackName}-a"}}
  B: {Type: AWS::SQS::Queue, Condition: Wanted, DeletionPolicy: Retain, Properties: {QueueName: !Sub "${AWS::StackName}-b"}}
"""
        for wanted, queues in [("no", []), ("yes", ["a", "b"]), ("no", ["b"])]:
            self.deploy(template, Wanted=wanted)
            self.assertEqual(self.queues(), queues)

    def test_resources_that_outlived_their_stack(self):
        template = """
Resources:
  Inbox: {Type: AWS::SQS::Queue, Properties: {QueueName: !Sub "${AWS::StackName}-inbox", VisibilityTimeout: 50}}
  News: {Type: AWS::SNS::Topic, Properties: {TopicName: !Ref AWS::StackName, DisplayName: new}}
  Feed: {Type: AWS::SNS::Subscription, Properties: {TopicArn: !Ref News, Protocol: sqs, Endpoint: !GetAtt Inbox.Arn, RawMessageDelivery: true}}
"""
        # The state after a kill with PERSISTENCE=1, from an older template.
        inbox, news = self.name + "-inbox", self.name
        sqs.create_queue(QueueName=inbox, Attributes={"VisibilityTimeout": "40"})
        topic = sns.create_topic(Name=news, Attributes={"DisplayName": "old"})["TopicArn"]
        sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=attribute(inbox, "QueueArn"), Attributes={"FilterPolicy": '{"a": ["b"]}'})

        with self.assertRaises(StackFailed):
            finish(cloudformation.create_stack, StackName=self.name, TemplateBody=template + "  Bad: {Type: AWS::SQS::Queue, Properties: {QueueName: 'bad name'}}")
        self.assertEqual(len(sns.list_subscriptions_by_topic(TopicArn=topic)["Subscriptions"]), 1)
        finish(cloudformation.delete_stack, StackName=self.name)
        finish(cloudformation.create_stack, StackName=self.name, TemplateBody=template)
        sns.publish(TopicArn=topic, Message="raw")
        self.assertEqual((len(self.queues()), attribute(inbox, "VisibilityTimeout")), (1, "50"))
        self.assertEqual(sqs.receive_message(QueueUrl=inbox, WaitTimeSeconds=10)["Messages"][0]["Body"], "raw")

    def test_nested_stack_keeps_messages(self):
        parent = f"""
Parameters: {{Timeout: {{Type: Number}}}}
Resources:
  Child: {{Type: AWS::CloudFormation::Stack, Properties: {{TemplateURL: '{ENDPOINT}/{self.name}/t', Parameters: {{Timeout: !Ref Timeout}}}}}}
Outputs: {{Dead: {{Value: !GetAtt Child.Outputs.Dead}}}}
"""
        s3.put_object(Bucket=self.name, Key="t", Body=Stacks.template)
        queue = self.deploy(parent, Timeout="1")["Dead"]
        self.assertEqual(self.deploy(parent, Timeout="2")["Dead"], queue)
        self.assertEqual(attribute(queue, "ApproximateNumberOfMessages"), "1")  # the bucket's test event

    def test_removed_filter_and_disabled_mapping(self):
        def mapping():
            return functions.list_event_source_mappings(FunctionName=self.name)["EventSourceMappings"][0]

        template = self.worker.replace("      AutoPublishAlias: live\n", "")
        self.deploy(template.replace("BatchSize: 3", """Enabled: false, FilterCriteria: {Filters: [Pattern: '{"body": ["a"]}']}"""))
        self.assertTrue(mapping()["FilterCriteria"])
        self.deploy(template)
        self.assertEqual((mapping().get("FilterCriteria") or None, mapping()["State"]), (None, "Enabled"))

    def test_missing_type_is_skipped(self):
        template = """
Resources:
  Q: {Type: AWS::SQS::Queue, Properties: {QueueName: !Sub "${AWS::StackName}-a", DelaySeconds: %d}}
  Fleet: {Type: AWS::GameLift::Fleet}
Outputs: {Fleet: {Value: !GetAtt Fleet.FleetId}}
"""
        for delay in (0, 1):
            self.assertEqual((self.deploy(template % delay), self.queues()), ({"Fleet": "unknown"}, ["a"]))
        finish(cloudformation.delete_stack, StackName=self.name)
        self.assertEqual(self.queues(), [])

    def test_custom_resources(self):
        python = """import json, urllib.request
def handler(event, context):
    body = json.dumps({"Status": "SUCCESS", "PhysicalResourceId": "a", "Data": {"Value": event["ResourceProperties"]["Value"]}})
    urllib.request.urlopen(urllib.request.Request(event["ResponseURL"], body.encode(), {"Content-Type": ""}, method="PUT"))"""
        # Like the CDK's providers, this ignores the URL's scheme and port.
        node = """exports.handler = (event) => new Promise((resolve) => {
            const { hostname, pathname } = new URL(event.ResponseURL);
            const body = JSON.stringify({ Status: "SUCCESS", PhysicalResourceId: "a", Data: { Value: event.ResourceProperties.Value } });
            require("https").request({ hostname, path: pathname, method: "PUT" }, () => resolve()).end(body) })"""
        providers = {"Python": ("python3.13", python), "Node": ("nodejs22.x", node), "Broken": ("python3.13", "import missing")}
        for value in "12":
            resources = {}
            for name, (runtime, code) in providers.items():
                properties = {"Runtime": runtime, "Handler": "index.handler", "Role": ROLE, "Timeout": 30, "Code": {"ZipFile": code}}
                resources[name + "Provider"] = {"Type": "AWS::Lambda::Function", "Properties": properties}
                resources[name] = {"Type": "Custom::Echo", "Properties": {"ServiceToken": {"Fn::GetAtt": [name + "Provider", "Arn"]}, "Value": value}}
            outputs = {name: {"Value": {"Fn::GetAtt": [name, "Value"]}} for name in providers}
            self.assertEqual(self.deploy(json.dumps({"Resources": resources, "Outputs": outputs})), {"Python": value, "Node": value, "Broken": "unknown"})


class Phones(Case):
    def test_sms_is_listed(self) -> None:
        sns.publish(PhoneNumber="+15555550100", Message=self.name)
        listing = requests.get(ENDPOINT + "/_aws/sns/sms-messages", {"region": REGION}).json()
        self.assertEqual(listing["sms_messages"]["+15555550100"][-1]["Message"], self.name)

    def test_mobile_push(self) -> None:
        application = sns.create_platform_application(Name=self.name, Platform="GCM", Attributes={"PlatformCredential": "key"})["PlatformApplicationArn"]
        endpoint = sns.create_platform_endpoint(PlatformApplicationArn=application, Token="device")["EndpointArn"]
        sns.subscribe(TopicArn=self.subscribed_topic(), Protocol="application", Endpoint=endpoint)
        self.assertIn("MessageId", sns.publish(TargetArn=endpoint, Message="hello"))

        sns.delete_endpoint(EndpointArn=endpoint)
        with self.assertRaises(sns.exceptions.NotFoundException):
            sns.publish(TargetArn=endpoint, Message="hello")

    def test_topic_as_target_stays_in_queues(self) -> None:
        sns.publish(TargetArn=self.subscribed_topic(), Message="1")
        self.assertEqual(receive(self.name), 1)


class LikeLocalStack(Case):
    def test_anonymous_read(self):
        s3.put_object(Bucket=self.name, Key="my_files/a", Body=b"hello")
        for host, path in [
            ("localhost:4566", f"/{self.name}/my_files/a"),
            ("s3.localhost.localstack.cloud:4566", f"/{self.name}/my_files/a"),
            ("s3.localhost.localstack.cloud:32000", f"/{self.name}/my_files/a"),
            (f"{self.name}.s3.localhost.localstack.cloud:4566", "/my_files/a"),
            (f"{self.name}.localhost:4566", "/my_files/a"),
        ]:
            with self.subTest(host):
                self.assertEqual(requests.get(ENDPOINT + path, headers={"Host": host}).text, "hello")

    def test_public_acls(self):
        s3.put_object(Bucket=self.name, Key="a", ACL="public-read")
        s3.put_bucket_acl(Bucket=self.name, ACL="public-read")
        s3.create_bucket(Bucket=self.name + "-2", ACL="public-read", CreateBucketConfiguration={"LocationConstraint": REGION})

    def test_presigned_url_with_any_keys_and_bucket(self):
        other = boto3.client("s3", "us-west-2", endpoint_url=ENDPOINT, aws_access_key_id="a", aws_secret_access_key="b", config=Config(signature_version="s3v4"))
        for bucket in ("tasks", "iceberg-files", "login"):  # MiniStack's router takes these for other services
            s3.create_bucket(Bucket=bucket, CreateBucketConfiguration={"LocationConstraint": REGION})
            requests.put(other.generate_presigned_url("put_object", {"Bucket": bucket, "Key": "a"}), data="hello").raise_for_status()
            self.assertEqual(requests.get(f"{ENDPOINT}/{bucket}/a").text, "hello")
            self.assertEqual(other.head_object(Bucket=bucket, Key="a")["ContentLength"], 5)

    def test_presigned_url_sets_response_headers(self):
        s3.put_object(Bucket=self.name, Key="a")
        url = s3.generate_presigned_url("get_object", {"Bucket": self.name, "Key": "a", "ResponseContentDisposition": "attachment"})
        self.assertIn("AWSAccessKeyId=", url)  # Signature Version 2

        response = requests.get(url)
        self.assertEqual((response.status_code, response.headers.get("Content-Disposition")), (200, "attachment"))

    def test_upload_labeled_as_a_form(self):
        url = s3.generate_presigned_url("put_object", {"Bucket": self.name, "Key": "a"})
        for content_type in ("application/x-www-form-urlencoded", "multipart/form-data"):
            body = b"\xff" + content_type.encode()
            requests.put(url, data=body, headers={"Content-Type": content_type}).raise_for_status()
            self.assertEqual(s3.get_object(Bucket=self.name, Key="a")["Body"].read(), body)

    def test_web_pages_need_a_cors_rule(self):
        def status(path, **headers):
            return requests.get(ENDPOINT + path, headers={"Origin": "https://app.example", **headers}).status_code

        s3.put_object(Bucket=self.name, Key="a")
        self.assertEqual(status(f"/{self.name}/a"), 403)
        rule = {"AllowedOrigins": ["https://app.example"], "AllowedMethods": ["GET"]}
        s3.put_bucket_cors(Bucket=self.name, CORSConfiguration={"CORSRules": [rule]})
        self.assertEqual(status(f"/{self.name}/a"), 200)
        self.assertEqual(status(f"/{self.name}/a", Origin="https://other.example"), 403)

    def test_cors_rule_admits_only_requests_for_the_bucket(self):
        rule = {"AllowedOrigins": ["*"], "AllowedMethods": ["GET", "PUT", "POST"], "AllowedHeaders": ["*"]}
        s3.put_bucket_cors(Bucket=self.name, CORSConfiguration={"CORSRules": [rule]})
        for host in (f"{self.name}.s3.localhost.localstack.cloud", f"{self.name}.localhost", "a.execute-api.localhost", "a.lambda-url.us-east-1.localhost"):
            headers = {"Host": host + ":4566", "Origin": "https://app.example"}
            requests.post(ENDPOINT + "/_ministack/reset", headers=headers)
            self.assertNotIn("Functions", requests.get(ENDPOINT + "/2015-03-31/functions", headers=headers).text)
            self.assertNotIn("messages", requests.get(ENDPOINT + "/_aws/ses", headers=headers).text)
        requests.put(f"{ENDPOINT}/{self.name}/a", data={"Action": "CreateUser", "UserName": self.name}, headers={"Origin": "https://app.example"})
        self.assertNotIn(self.name, str(client("iam").list_users()))
        s3.head_bucket(Bucket=self.name)

    def test_web_pages_cannot_bypass_the_server(self):
        self.function("import os; return os.environ['AWS_LAMBDA_RUNTIME_API']")
        runtime_api = json.load(functions.invoke(FunctionName=self.name)["Payload"])
        next_event = "2018-06-01/runtime/invocation/next"

        with open("/proc/net/tcp") as sockets:
            ports = re.findall(r": 0100007F:(\w+) 0+:0+ 0A ", sockets.read())  # of MiniStack and of functions
        responses = {}
        for url in (f"http://127.0.0.1:{int(port, 16)}/{path}" for port in ports for path in ("", next_event)):
            # The port of another test's function closes when that function is deleted or fails to start.
            with contextlib.suppress(requests.ConnectionError):
                responses[url] = requests.get(url, headers={"Origin": "https://app.example"}, timeout=30)

        self.assertEqual({response.status_code for response in responses.values()}, {403})
        self.assertIn(f"http://{runtime_api}/{next_event}", responses)
        self.assertIn("This port is private", "".join(response.text for response in responses.values()))

    def test_assumed_role_sees_the_queues(self):
        keys = sts.assume_role(RoleArn="arn:aws:iam::000000000000:role/app", RoleSessionName="test")["Credentials"]
        session = boto3.Session(keys["AccessKeyId"], keys["SecretAccessKey"], keys["SessionToken"], REGION)
        session.client("sqs", endpoint_url=ENDPOINT).get_queue_url(QueueName=self.name)

    def test_managed_policy_exists(self):
        iam = boto3.client("iam", endpoint_url=ENDPOINT, region_name=REGION)
        iam.get_policy(PolicyArn="arn:aws:iam::aws:policy/AmazonSQSFullAccess")

    def test_custom_key_id(self):
        kms = boto3.client("kms", endpoint_url=ENDPOINT, region_name=REGION)
        key_id = str(uuid.uuid4())
        tags = [{"TagKey": "_custom_id_", "TagValue": key_id}]
        self.assertEqual(kms.create_key(Tags=tags)["KeyMetadata"]["Arn"], f"arn:aws:kms:{REGION}:000000000000:key/{key_id}")
        self.assertEqual(kms.list_resource_tags(KeyId=key_id)["Tags"], tags)
        untagged = kms.create_key()["KeyMetadata"]["KeyId"]
        generated = kms.create_key(Tags=[{"TagKey": "_custom_id_", "TagValue": "short"}])["KeyMetadata"]["KeyId"]
        for key in (key_id, untagged, generated):
            encrypted = kms.encrypt(KeyId=key, Plaintext=b"hello")["CiphertextBlob"]
            self.assertEqual(kms.decrypt(CiphertextBlob=encrypted)["Plaintext"], b"hello")

    def test_invented_region(self):
        boto3.client("dynamodb", endpoint_url=ENDPOINT, region_name="local").list_tables()

    def test_function_without_a_role(self):
        code = io.BytesIO()
        zipfile.ZipFile(code, "w").close()
        role = "arn:aws:iam::123456789012:role/missing"
        function = functions.create_function(
            FunctionName="worker", Role=role, Runtime="python3.12", Handler="index.handler", Code={"ZipFile": code.getvalue()}
        )
        self.assertEqual(function["Role"], role)
        functions.create_event_source_mapping(FunctionName="worker", EventSourceArn=self.queue_arn)
        self.assertEqual(len(functions.list_event_source_mappings(FunctionName="worker")["EventSourceMappings"]), 1)


if __name__ == "__main__":
    unittest.main()
