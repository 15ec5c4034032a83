"""Tests cmd/queues/deploy/dev/bridge through the server's port, inside the development image."""

import hashlib
import io
import json
import os
import re
import unittest
import uuid
import zipfile

import boto3
import requests
from botocore.exceptions import ClientError

ENDPOINT = "http://localhost:4566"
REGION = "eu-west-1"  # not the server's default, so a delivery to the wrong region is noticed
EVENTS = "/tmp/events.jsonl"  # every received body, which TestBridge decodes with aws-lambda-go
QUEUE_ARN = f"arn:aws:sqs:{REGION}:000000000000:"

sqs, sns, s3, events, cloudformation, sts, functions = (
    boto3.client(service, endpoint_url=ENDPOINT, region_name=REGION)
    for service in ("sqs", "sns", "s3", "events", "cloudformation", "sts", "lambda")
)


def receive(queue):
    """Deletes and returns the next event in the queue, skipping the test event that S3 sends first."""
    while True:
        messages = sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=10).get("Messages")
        assert messages, f"no message arrived in {queue}"
        sqs.delete_message(QueueUrl=queue, ReceiptHandle=messages[0]["ReceiptHandle"])
        with open(EVENTS, "a") as file:
            print(json.dumps(messages[0]["Body"]), file=file)
        if "s3:TestEvent" not in messages[0]["Body"]:
            return json.loads(messages[0]["Body"])


def attribute(queue, name):
    return sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=[name])["Attributes"][name]


class Case(unittest.TestCase):
    """Gives each test a queue and a bucket, both called self.name."""

    def setUp(self):
        self.name = "t" + uuid.uuid4().hex[:10]
        self.queue_arn = QUEUE_ARN + self.name
        sqs.create_queue(QueueName=self.name)
        s3.create_bucket(Bucket=self.name, CreateBucketConfiguration={"LocationConstraint": REGION})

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
            QueueConfigurations=[{"QueueArn": self.queue_arn, "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectTagging:*"]}],
            EventBridgeConfiguration={},
        )
        s3.upload_fileobj(io.BytesIO(bytes(9 << 20)), self.name, "large")
        s3.copy_object(Bucket=self.name, Key="copy", CopySource=f"{self.name}/large")
        s3.put_object_tagging(Bucket=self.name, Key="copy", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        marker = s3.delete_object(Bucket=self.name, Key="copy")["VersionId"]
        s3.delete_objects(Bucket=self.name, Delete={"Objects": [{"Key": "copy", "VersionId": marker}]})
        received = [receive(self.name) for _ in range(12)]
        self.assertCountEqual(
            [event["Records"][0]["eventName"].split(":")[1] for event in received if "Records" in event],
            ["Put", "CompleteMultipartUpload", "Copy", "Put", "DeleteMarkerCreated", "Delete"],
        )
        self.assertCountEqual(
            [event["detail"].get("reason", event["detail-type"]) for event in received if "detail" in event],
            ["PutObject", "CompleteMultipartUpload", "CopyObject", "Object Tags Added", "DeleteObject", "DeleteObject"],
        )
        self.assertEqual(attribute(self.name, "ApproximateNumberOfMessages"), "0")

    def test_upload_succeeds_without_the_queue(self):
        self.upload(QueueConfigurations=[{"QueueArn": QUEUE_ARN + "missing-for-bucket", "Events": ["s3:ObjectCreated:*"]}])


class Rules(Case):
    detail = {"item": 'a "red" pen', "count": 2}

    def put_event(self):
        events.put_events(Entries=[{"Source": self.name, "DetailType": "order", "Detail": json.dumps(self.detail), "Time": 86400}])

    def test_queue(self):
        self.rule({"Arn": self.queue_arn})
        self.put_event()
        event = receive(self.name)
        self.assertEqual((event["detail"], event["account"], event["time"]), (self.detail, "000000000000", "1970-01-02T00:00:00Z"))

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
            "InputTemplate": '[<item>, <n>, "<n> of <item>"]',
        }
        for setting, want in [
            ({"Input": "[1]"}, [1]),
            ({"InputPath": "$.detail"}, self.detail),
            ({"InputTransformer": transformer}, ['a "red" pen', 2, '2 of a "red" pen']),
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
        cloudformation.create_stack(StackName=self.name, TemplateBody=self.template)
        stack = cloudformation.describe_stacks(StackName=self.name)["Stacks"][0]
        outputs = {output["OutputKey"]: output["OutputValue"] for output in stack["Outputs"]}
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
        cloudformation.execute_change_set(**names)
        self.assertEqual(len(self.queues()), 3)
        cloudformation.delete_stack(StackName=self.name)
        self.assertEqual(self.queues(), [])
        self.assertNotIn(self.name, str(sns.list_topics()["Topics"]))

    def test_update_keeps_messages(self):
        inbox = self.name + "-inbox"
        cloudformation.create_stack(StackName=self.name, TemplateBody=self.template)
        sqs.send_message(QueueUrl=inbox, MessageBody="1")
        parameters = [{"ParameterKey": "Timeout", "ParameterValue": "50"}]
        cloudformation.update_stack(StackName=self.name, TemplateBody=self.template, Parameters=parameters)
        self.assertEqual((attribute(inbox, "VisibilityTimeout"), receive(inbox)), ("50", 1))

    def test_rename_replaces_the_queue(self):
        template = 'Resources: {Q: {Type: "AWS::SQS::Queue", Properties: {QueueName: %s-%s}}}'
        cloudformation.create_stack(StackName=self.name, TemplateBody=template % (self.name, "old"))
        cloudformation.update_stack(StackName=self.name, TemplateBody=template % (self.name, "new"))
        self.assertEqual([url.split("-")[-1] for url in self.queues()], ["new"])

    def test_template_in_a_bucket(self):
        s3.put_object(Bucket=self.name, Key="stack.yaml", Body=self.template)
        cloudformation.validate_template(TemplateURL=f"https://{self.name}.s3.amazonaws.com/stack.yaml")
        cloudformation.create_stack(StackName=self.name, TemplateURL=f"http://aws:4566/{self.name}/stack.yaml")
        self.assertEqual(len(self.queues()), 3)

    def test_invalid_queue_is_reported(self):
        with self.assertRaisesRegex(ClientError, "ValidationError.*InvalidParameterValue"):
            cloudformation.create_stack(StackName=self.name, TemplateBody=self.template.replace("-inbox", "/inbox"))

    def test_template_cannot_run_code(self):
        code = "Metadata: !!python/object/apply:os.mkdir [/tmp/exploited]"
        cloudformation.create_stack(StackName=self.name, TemplateBody=self.template + code)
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
  Url: {Value: !Sub "https://${ServerlessRestApi}.example.com"}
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
        with self.assertRaises(cloudformation.exceptions.ChangeSetNotFoundException):
            cloudformation.describe_change_set(**names)
        cloudformation.create_change_set(**names, TemplateBody=template, Parameters=given, ChangeSetType="UPDATE" if exists else "CREATE")
        if cloudformation.describe_change_set(**names)["Status"] == "FAILED":
            return None
        cloudformation.execute_change_set(**names)
        self.deployed.add(names["StackName"])
        outputs = cloudformation.describe_stacks(StackName=names["StackName"])["Stacks"][0].get("Outputs", [])
        return {output["OutputKey"]: output["OutputValue"] for output in outputs}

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
        for description in ("", "Description: changed"):
            queue = self.deploy(template + description, self.name + "-2")["Q"]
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

    def test_sam_function_follows_its_queue(self):
        self.deploy(self.worker)
        self.assertEqual(self.mappings(), [("a", 3)])
        self.deploy(self.worker.replace(', BatchSize: 3', "").replace("pass", "return 1"))
        self.assertEqual(self.mappings(), [("a", 10)])
        self.assertEqual(functions.get_alias(FunctionName=self.name, Name="live")["FunctionVersion"], "2")
        self.deploy(self.worker, Suffix="b")
        self.assertEqual((self.mappings(), self.queues()), ([("b", 3)], ["b"]))
        cloudformation.delete_stack(StackName=self.name)
        self.assertEqual((self.mappings(), self.queues()), ([], []))
        self.assertNotIn(self.name, str(functions.list_functions()["Functions"]))

    def test_failure_is_rolled_back(self):
        template = "Resources:\n  Q: {Type: AWS::SQS::Queue, Properties: {QueueName: %s}}\n"
        bad = "  Bad: {Type: AWS::SQS::Queue, Properties: {QueueName: a/b}}"
        sqs.send_message(QueueUrl=self.name, MessageBody="1")
        for name in (self.name, self.name + "-a"):
            self.assertRaisesRegex(ClientError, "Bad .* failed", self.deploy, template % name + bad)
        self.assertEqual((self.queues(), receive(self.name)), ([], 1))
        self.deploy(template % (self.name + "-a"))
        sqs.send_message(QueueUrl=self.name + "-a", MessageBody="2")
        self.assertRaises(ClientError, self.deploy, template % (self.name + "-b") + bad)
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
  Inbox: {Type: AWS::SQS::Queue, Properties: {VisibilityTimeout: 50}}
  News: {Type: AWS::SNS::Topic, Properties: {DisplayName: new}}
  Feed: {Type: AWS::SNS::Subscription, Properties: {TopicArn: !Ref News, Protocol: sqs, Endpoint: !GetAtt Inbox.Arn, RawMessageDelivery: true}}
"""
        # The state after a restart with PERSISTENCE=1, from an older template.
        inbox, news = (f"{self.name}-{key}-" + hashlib.sha256(f"{self.name}/{key}".encode()).hexdigest()[:12].upper() for key in ("Inbox", "News"))
        sqs.create_queue(QueueName=inbox, Attributes={"VisibilityTimeout": "40"})
        topic = sns.create_topic(Name=news, Attributes={"DisplayName": "old"})["TopicArn"]
        sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=attribute(inbox, "QueueArn"), Attributes={"FilterPolicy": '{"a": ["b"]}'})

        with self.assertRaises(ClientError):
            cloudformation.create_stack(StackName=self.name, TemplateBody=template + "  Bad: {Type: AWS::SQS::Queue, Properties: {QueueName: 'bad name'}}")
        self.assertEqual(len(sns.list_subscriptions_by_topic(TopicArn=topic)["Subscriptions"]), 1)
        cloudformation.create_stack(StackName=self.name, TemplateBody=template)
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

    def test_notifications_of_the_cdk(self):
        target = {"QueueArn": self.queue_arn, "Events": ["s3:ObjectCreated:*"], "Filter": {"Key": {"FilterRules": [{"Name": "prefix", "Value": "b"}]}}}
        properties = {"ServiceToken": "unused", "BucketName": self.name, "NotificationConfiguration": {"QueueConfigurations": [target]}}
        for stack in (self.name, self.name + "-2"):
            self.deploy(json.dumps({"Resources": {"N": {"Type": "Custom::S3BucketNotifications", "Properties": properties}}}), stack)
        cloudformation.delete_stack(StackName=self.name)
        for key in "ab":
            s3.put_object(Bucket=self.name, Key=key)
        self.assertEqual(receive(self.name)["Records"][0]["s3"]["object"]["key"], "b")


class Limits(Case):
    def test_requests_that_have_no_effect(self):
        # TestBridge looks for the warnings.
        def client(service):
            return boto3.client(service, endpoint_url=ENDPOINT, region_name=REGION)

        role, topic = "arn:aws:iam::000000000000:role/app", self.subscribed_topic()
        function = f"arn:aws:lambda:{REGION}:000000000000:function:f"
        self.rule({"Arn": self.queue_arn, "DeadLetterConfig": {"Arn": self.queue_arn}}, ScheduleExpression="rate(1 day)")
        client("scheduler").create_schedule(
            Name=self.name, ScheduleExpression="rate(1 day)", FlexibleTimeWindow={"Mode": "OFF"}, Target={"Arn": self.queue_arn, "RoleArn": role}
        )
        client("pipes").create_pipe(Name=self.name, Source=self.queue_arn, Target=topic, RoleArn=role)
        client("stepfunctions").create_state_machine(name=self.name, definition="{}", roleArn=role)
        client("apigateway").create_rest_api(name=self.name)
        client("cloudwatch").put_metric_alarm(AlarmName=self.name, AlarmActions=[topic], EvaluationPeriods=1, ComparisonOperator="LessThanThreshold")
        client("cloudtrail").create_trail(Name=self.name, S3BucketName=self.name, SnsTopicName=self.name)
        client("ses").set_identity_notification_topic(Identity="example.com", NotificationType="Bounce", SnsTopic=topic)
        configuration = {"LambdaFunctionConfigurations": [{"LambdaFunctionArn": function, "Events": ["s3:ObjectCreated:*"]}]}
        s3.put_bucket_notification_configuration(Bucket=self.name, NotificationConfiguration=configuration)

    def test_errors_name_the_limit(self):
        for path, host, text in [
            ("/restapis/a/dev/_user_request_/orders", "localhost", "API Gateway"),
            ("/dev/orders", "a.execute-api.localhost.localstack.cloud", "API Gateway"),
            ("/_aws/ses", "localhost", "only sqs/messages"),
        ]:
            response = requests.get(ENDPOINT + path, headers={"Host": host + ":4566"})
            self.assertEqual(response.status_code, 501)
            self.assertIn(text, response.text)
        self.assertRaisesRegex(ClientError, "NotImplemented.*moto does not support", cloudformation.describe_account_limits)
        self.assertRaisesRegex(ClientError, "NotImplemented.*moto does not support", events.list_endpoints)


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
        self.assertEqual(status("/moto-api/data.json", Host=f"{self.name}.s3.localhost.localstack.cloud:4566"), 403)

    def test_web_pages_cannot_bypass_the_server(self):
        with open("/proc/net/tcp") as sockets:
            ports = re.findall(r": 0100007F:(\w+) 0+:0+ 0A ", sockets.read())  # of moto and of functions
        urls = [f"http://127.0.0.1:{int(port, 16)}/moto-api/data.json" for port in ports]
        self.assertEqual({requests.get(url, headers={"Origin": "https://app.example"}).ok for url in urls}, {False})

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
        self.assertEqual(len(functions.list_event_source_mappings()["EventSourceMappings"]), 1)


if __name__ == "__main__":
    unittest.main()
