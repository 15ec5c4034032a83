"""Tests how the development image runs deployed functions. It runs inside the image, and every origin is allowed."""

import base64
import io
import json
import os
import stat
import subprocess
import time
import unittest
import uuid
import zipfile

import boto3
import requests
from botocore.exceptions import ClientError

ENDPOINT = "http://localhost:4566"
REGION = "eu-west-1"  # not the server's default
ROLE = "arn:aws:iam::123456789012:role/missing"
SIGNATURE = f"AWS4-HMAC-SHA256 Credential=test/20260101/{REGION}/%s/aws4_request, SignedHeaders=host, Signature=0"

sqs, sns, functions = (boto3.client(service, endpoint_url=ENDPOINT, region_name=REGION) for service in ("sqs", "sns", "lambda"))

# Reports each invocation to the queue NAME-out, and fails the messages whose body is "fail".
REPORTER = """
import boto3, json, os, time
def handler(event, context):
    bodies = [record.get("body") or record["Sns"]["Message"] for record in event["Records"]]
    def report(**more):
        facts = {"bodies": bodies, "release": RELEASE, "env": dict(os.environ), "uid": os.getuid(), "pid": os.getpid(), "arn": context.invoked_function_arn}
        boto3.client("sqs", endpoint_url="http://localhost.localstack.cloud:4566").send_message(QueueUrl=context.function_name + "-out", MessageBody=json.dumps(facts | more))
    report(may_write=os.access("/opt/code/localstack", os.W_OK))
    while bodies == ["slow"] and not os.path.exists("/tmp/" + context.function_name):
        time.sleep(0.05)
    return {"batchItemFailures": [{"itemIdentifier": record["messageId"]} for record in event["Records"] if record.get("body") == "fail"]}
"""


def archive(files, links=None):
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as zipped:
        for name, target in (links or {}).items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = stat.S_IFLNK << 16
            zipped.writestr(entry, target)
        for name, text in files.items():
            zipped.writestr(name, text)
    return content.getvalue()


def reporter(release=1):
    return archive({"index.py": f"RELEASE = {release}" + REPORTER})


def eventually(condition):
    deadline = time.monotonic() + 90
    while not (result := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)
    return result


def is_running(pid):
    return os.path.exists(f"/proc/{pid}")


class Case(unittest.TestCase):
    """Gives each test the name of a function, and a queue for that function."""

    def setUp(self):
        self.name = "t" + uuid.uuid4().hex[:10]
        self.queue = self.name + "-in"
        self.source = f"arn:aws:sqs:{REGION}:000000000000:{self.queue}"
        sqs.create_queue(QueueName=self.queue, Attributes={"VisibilityTimeout": "600"})
        sqs.create_queue(QueueName=self.name + "-out")

    def create(self, code=None, **options):
        defaults = {"Runtime": "python3.12", "Handler": "index.handler", "Timeout": 60, "Code": {"ZipFile": code or reporter()}}
        self.addCleanup(self.delete)
        return functions.create_function(FunctionName=self.name, Role=ROLE, **defaults | options)["FunctionArn"]

    def delete(self):
        for mapping in functions.list_event_source_mappings(EventSourceArn=self.source)["EventSourceMappings"]:
            functions.delete_event_source_mapping(UUID=mapping["UUID"])
        if self.name in [function["FunctionName"] for function in functions.list_functions()["Functions"]]:
            functions.delete_function(FunctionName=self.name)

    def map(self, **options):
        return functions.create_event_source_mapping(**{"FunctionName": self.name, "EventSourceArn": self.source} | options)["UUID"]

    def send(self, *bodies):
        for body in bodies:
            sqs.send_message(QueueUrl=self.queue, MessageBody=body)

    def invocation(self):
        out = self.name + "-out"
        message = eventually(lambda: sqs.receive_message(QueueUrl=out, WaitTimeSeconds=5).get("Messages"))[0]
        sqs.delete_message(QueueUrl=out, ReceiptHandle=message["ReceiptHandle"])
        return json.loads(message["Body"])

    def process(self, body="hello"):
        self.send(body)
        return self.invocation()

    def state(self):
        return requests.get(f"http://localhost:9325/api/queues/{self.queue}", params={"in": REGION}).json()

    def wait_for_counts(self, visible, in_flight):
        eventually(lambda: [self.state()[name] for name in ("visible", "inFlight")] == [visible, in_flight])

    def assert_fails(self, code, call, **parameters):
        with self.assertRaises(ClientError) as raised:
            call(**parameters)
        self.assertEqual(raised.exception.response["Error"]["Code"], code)


class Mappings(Case):
    def test_environment(self):
        variables = {"URL": "http://host.docker.internal:4566/a", "QUEUES_SERVER": "other:1", "PATH": "/opt/bin"}
        arn = self.create(Environment={"Variables": variables}, Layers=[f"arn:aws:lambda:{REGION}:017000801446:layer:tools:1"])
        self.map()
        seen = self.process()
        self.assertEqual((seen["uid"], seen["may_write"], seen["arn"]), (65534, False, arn))
        self.assertEqual([seen["env"].get(name) for name in ("URL", "AWS_REGION", "SECRET")], ["http://127.0.0.1:4566/a", REGION, None])

    def test_batch_size_window_and_filter(self):
        self.create()
        self.map(BatchSize=3, MaximumBatchingWindowInSeconds=300, FilterCriteria={"Filters": [{"Pattern": '{"body": ["a", "b"]}'}]})
        self.send("a")
        self.assertNotIn("Messages", sqs.receive_message(QueueUrl=self.name + "-out", WaitTimeSeconds=5))
        self.send("other", "b")
        self.assertEqual(self.invocation()["bodies"], ["a", "b"])
        self.wait_for_counts(0, 0)

    def test_invalid_settings_are_rejected(self):
        self.create()
        self.assert_fails("InvalidParameterValueException", self.map, EventSourceArn=self.source + ".fifo", BatchSize=11)
        mapping = self.map()
        self.assert_fails("ValidationException", functions.update_event_source_mapping, UUID=mapping, BatchSize=10_001)
        for settings in {"MaximumBatchingWindowInSeconds": 301}, {"FilterCriteria": {"Filters": [{"Pattern": "{"}]}}:
            self.assert_fails("InvalidParameterValueException", functions.update_event_source_mapping, UUID=mapping, **settings)
        self.process()

    def test_item_failures_count_only_if_the_mapping_reports_them(self):
        self.create()
        mapping = self.map()
        self.process("fail")
        self.wait_for_counts(0, 0)
        functions.update_event_source_mapping(UUID=mapping, FunctionResponseTypes=["ReportBatchItemFailures"])
        self.process("fail")
        self.process()
        self.wait_for_counts(0, 1)
        consumer = f"http://localhost:9325/api/queues/{self.queue}/consumers/{self.state()['consumers'][0]['name']}"
        eventually(lambda: "1 of 1 listed in batchItemFailures" in requests.get(consumer, params={"in": REGION}).text)

    def test_changes_apply_to_the_next_message(self):
        self.create()
        self.map()
        first = self.process()
        functions.update_function_code(FunctionName=self.name, ZipFile=reporter(2))
        self.assertEqual(self.process()["release"], 2)
        functions.update_function_configuration(FunctionName=self.name, Environment={"Variables": {"MODE": "new"}})
        self.assertEqual(self.process()["env"]["MODE"], "new")
        functions.update_function_configuration(FunctionName=self.name, Environment={})
        self.assertNotIn("MODE", self.process()["env"])
        eventually(lambda: not is_running(first["pid"]) and not os.path.exists(first["env"]["LAMBDA_TASK_ROOT"]))

    def test_running_batch_finishes_after_a_change(self):
        self.create()
        self.map()
        self.process("slow")
        functions.update_function_code(FunctionName=self.name, ZipFile=reporter(2))
        self.assertEqual(self.process()["bodies"], ["hello"])
        open(f"/tmp/{self.name}", "w").close()
        self.wait_for_counts(0, 0)
        self.assertEqual(self.process("last")["bodies"], ["last"])

    def test_stops(self):
        self.create()
        mapping = self.map()
        self.send("waiting")
        for stop, resume in [
            (lambda: functions.update_event_source_mapping(UUID=mapping, Enabled=False), lambda: functions.update_event_source_mapping(UUID=mapping, Enabled=True)),
            (lambda: functions.put_function_concurrency(FunctionName=self.name, ReservedConcurrentExecutions=0), lambda: functions.delete_function_concurrency(FunctionName=self.name)),
            (lambda: functions.delete_function(FunctionName=self.name), self.create),
            (lambda: functions.delete_event_source_mapping(UUID=mapping), self.map),
        ]:
            self.invocation()
            stop()
            self.send("waiting")
            eventually(lambda: subprocess.run(["pgrep", "-f", f"relay.py .*{self.name}"], capture_output=True).returncode == 1)
            self.wait_for_counts(1, 0)
            resume()

    def test_output_is_in_the_log_group(self):
        logs = boto3.client("logs", endpoint_url=ENDPOINT, region_name=REGION)
        group = f"/aws/lambda/{self.name}"
        self.create(archive({"index.py": "def handler(event, context): print('got', event['Records'][0]['body'])"}))
        self.map()
        self.send("a")
        self.wait_for_counts(0, 0)
        eventually(lambda: "got a" in [event["message"] for event in logs.filter_log_events(logGroupName=group)["events"]])

    def test_alias(self):
        self.create(Publish=True)
        functions.create_alias(FunctionName=self.name, Name="live", FunctionVersion="1")
        self.map(FunctionName=self.name + ":live")
        functions.update_function_code(FunctionName=self.name, ZipFile=reporter(2), Publish=True)
        self.assertEqual(self.process()["release"], 1)
        functions.update_alias(FunctionName=self.name, Name="live", FunctionVersion="2")
        self.assertEqual(self.process()["release"], 2)

    def test_output_is_not_taken_for_a_result(self):
        code = """import os\ndef handler(event, context): os.system('''echo '{"status": "ok"}' '''); raise KeyError("a")"""
        self.create(archive({"index.py": code}))
        response = functions.invoke(FunctionName=self.name)
        self.assertEqual((response["FunctionError"], json.load(response["Payload"])["errorType"]), ("Unhandled", "KeyError"))

    def test_message_stays_after_a_crash_or_timeout(self):
        self.create(archive({"index.py": "import os, time\ndef handler(event, context): os._exit(0) if event['Records'][0]['body'] == 'exit' else time.sleep(600)"}), Timeout=1)
        self.map(BatchSize=1)
        self.send("exit", "sleep")
        consumer = eventually(lambda: self.state().get("consumers"))[0]["name"]
        for error in ("Runtime exited", "Task timed out"):
            eventually(lambda: error in requests.get(f"http://localhost:9325/api/queues/{self.queue}/consumers/{consumer}", params={"in": REGION}).text)
        self.wait_for_counts(0, 2)

    def test_layers(self):
        files = {"python/tool.py": "VALUE = 1", "nodejs/node_modules/tool/index.js": "exports.value = 2"}
        layer = functions.publish_layer_version(LayerName=self.name, Content={"ZipFile": archive(files)})["LayerVersionArn"]
        python, node = "import tool\ndef handler(event, context): return tool.VALUE", "import { value } from 'tool'; export const handler = async () => value"
        self.create(archive({"index.py": python, "index.mjs": node}), Layers=[layer])
        self.assertEqual(json.load(functions.invoke(FunctionName=self.name)["Payload"]), 1)
        functions.update_function_configuration(FunctionName=self.name, Runtime="nodejs22.x")
        self.assertEqual(json.load(functions.invoke(FunctionName=self.name)["Payload"]), 2)

    def test_function_url(self):
        self.create(archive({"index.py": "def handler(event, context): return event['rawPath'] + ' ' + event['rawQueryString']"}))
        host = functions.create_function_url_config(FunctionName=self.name, AuthType="NONE")["FunctionUrl"].split("/")[2]
        self.assertRegex(host, rf"\.lambda-url\.{REGION}\.localhost\.localstack\.cloud:4566$")
        for path in ("/health", "/login", "/_ministack/reset"):  # MiniStack has its own use for these
            response = requests.post(ENDPOINT + path + "?a=1", headers={"Host": host})
            self.assertIn(path + " a=1", response.text)

    def test_node_has_both_versions_of_the_sdk(self):
        code = """const sqs = new (require("aws-sdk").SQS)({ endpoint: `http://${process.env.LOCALSTACK_HOSTNAME}:${process.env.EDGE_PORT}` });
            require("@aws-sdk/util-dynamodb");
            exports.handler = (event, context) => sqs.sendMessage({ QueueUrl: `${sqs.endpoint.href}000000000000/${context.functionName}-out`, MessageBody: "2" }).promise();"""
        self.create(archive({"src/real.js": code}, links={"index.js": "src/real.js"}), Runtime="nodejs16.x")
        self.map()
        self.assertEqual(self.process(), 2)


class AsynchronousEvents(Case):
    def create_failing(self, **options):
        return self.create(archive({"index.py": "def handler(event, context): raise KeyError"}), **options)

    def failure(self):
        return json.loads(eventually(lambda: sqs.receive_message(QueueUrl=self.queue, WaitTimeSeconds=5).get("Messages"))[0]["Body"])

    def test_throttled_events_wait(self):
        arn = self.create()
        functions.put_function_concurrency(FunctionName=self.name, ReservedConcurrentExecutions=1)
        functions.put_function_event_invoke_config(FunctionName=self.name, MaximumRetryAttempts=0)
        functions.invoke(FunctionName=self.name, InvocationType="Event", Payload=json.dumps({"Records": [{"body": "slow"}]}))
        self.assertEqual(self.invocation()["bodies"], ["slow"])
        functions.invoke(FunctionName=self.name, InvocationType="Event", Payload=json.dumps({"Records": [{"body": "invoked"}]}))
        events = boto3.client("events", endpoint_url=ENDPOINT, region_name=REGION)
        events.put_rule(Name=self.name, EventPattern=json.dumps({"source": [self.name]}))
        events.put_targets(Rule=self.name, Targets=[{"Id": "1", "Arn": arn, "Input": json.dumps({"Records": [{"body": "rule"}]})}])
        events.put_events(Entries=[{"Source": self.name, "DetailType": "t", "Detail": "{}"}])
        topic = sns.create_topic(Name=self.name)["TopicArn"]
        sns.subscribe(TopicArn=topic, Protocol="lambda", Endpoint=arn)
        sns.publish(TopicArn=topic, Message="topic")
        self.assertNotIn("Messages", sqs.receive_message(QueueUrl=self.name + "-out", WaitTimeSeconds=2))
        open(f"/tmp/{self.name}", "w").close()
        self.assertEqual({self.invocation()["bodies"][0] for _ in range(3)}, {"invoked", "rule", "topic"})

    def test_retry_uses_the_current_code(self):
        self.create(archive({"index.py": "RELEASE = 1" + REPORTER.replace("return {", "raise KeyError; {")}))
        functions.invoke(FunctionName=self.name, InvocationType="Event", Payload=json.dumps({"Records": [{"body": "slow"}]}))
        self.assertEqual(self.invocation()["release"], 1)
        functions.update_function_code(FunctionName=self.name, ZipFile=reporter(2))
        open(f"/tmp/{self.name}", "w").close()
        self.assertEqual(self.invocation()["release"], 2)

    def test_invalid_payloads_are_rejected(self):
        self.create()
        for code, payload in ("InvalidRequestContentException", "text"), ("RequestEntityTooLargeException", json.dumps("a" * (1 << 20))):
            self.assert_fails(code, functions.invoke, FunctionName=self.name, InvocationType="Event", Payload=payload)

    def test_alias_has_its_own_destination(self):
        self.create_failing(Publish=True)
        functions.create_alias(FunctionName=self.name, Name="live", FunctionVersion="1")
        functions.put_function_event_invoke_config(FunctionName=self.name, Qualifier="live", MaximumRetryAttempts=0, DestinationConfig={"OnFailure": {"Destination": self.source}})
        functions.invoke(FunctionName=self.name, Qualifier="live", InvocationType="Event", Payload="{}")
        self.assertEqual(self.failure()["requestContext"]["approximateInvokeCount"], 1)

    def test_stack_sets_and_removes_the_dead_letter_queue(self):
        stacks = boto3.client("cloudformation", endpoint_url=ENDPOINT, region_name=REGION)
        self.addCleanup(stacks.delete_stack, StackName=self.name)

        def template(**more):
            code = {"ZipFile": "def handler(event, context): raise KeyError"}
            function = {"FunctionName": self.name, "Role": ROLE, "Runtime": "python3.13", "Handler": "index.handler", "Code": code} | more
            schedule = {
                "Name": self.name,
                "ScheduleExpression": "cron(0 9 1 1 ? 2099)",
                "ScheduleExpressionTimezone": "Europe/Paris",
                "Description": str(len(more)),
                "Target": {"Arn": self.source, "RoleArn": ROLE},
            }
            resources = {"F": {"Type": "AWS::Lambda::Function", "Properties": function}, "S": {"Type": "AWS::Scheduler::Schedule", "Properties": schedule}}
            return {"StackName": self.name, "TemplateBody": json.dumps({"Resources": resources})}

        def wait_for(status):
            eventually(lambda: stacks.describe_stacks(StackName=self.name)["Stacks"][0]["StackStatus"] == status)

        stacks.create_stack(**template(DeadLetterConfig={"TargetArn": self.source}, ReservedConcurrentExecutions=1))
        wait_for("CREATE_COMPLETE")
        self.assertEqual(functions.get_function_concurrency(FunctionName=self.name)["ReservedConcurrentExecutions"], 1)
        functions.invoke(FunctionName=self.name, InvocationType="Event", Payload='{"a": 1}')
        self.assertEqual(self.failure(), {"a": 1})
        stacks.update_stack(**template())
        wait_for("UPDATE_COMPLETE")
        self.assertFalse(functions.get_function_configuration(FunctionName=self.name).get("DeadLetterConfig"))
        schedule = boto3.client("scheduler", endpoint_url=ENDPOINT, region_name=REGION).get_schedule(Name=self.name)
        self.assertEqual(schedule["ScheduleExpressionTimezone"], "Europe/Paris")

    def test_bucket_invokes_an_alias_with_its_settings(self):
        arn = self.create_failing()
        functions.create_alias(FunctionName=self.name, Name="dev", FunctionVersion="$LATEST")
        functions.put_function_event_invoke_config(FunctionName=self.name, Qualifier="dev", MaximumRetryAttempts=0, DestinationConfig={"OnFailure": {"Destination": self.source}})
        s3 = boto3.client("s3", endpoint_url=ENDPOINT, region_name=REGION)
        s3.create_bucket(Bucket=self.name, CreateBucketConfiguration={"LocationConstraint": REGION})
        notification = {"LambdaFunctionArn": arn + ":dev", "Events": ["s3:ObjectCreated:*"]}
        s3.put_bucket_notification_configuration(Bucket=self.name, NotificationConfiguration={"LambdaFunctionConfigurations": [notification]})
        s3.put_object(Bucket=self.name, Key="a", Body=b"")
        self.assertEqual(self.failure()["requestContext"]["functionArn"], arn + ":dev")

    def test_failed_event_of_a_topic_reaches_the_dead_letter_queue_of_the_function(self):
        arn = self.create_failing(DeadLetterConfig={"TargetArn": self.source})
        topic = sns.create_topic(Name=self.name)["TopicArn"]
        sns.subscribe(TopicArn=topic, Protocol="lambda", Endpoint=arn)
        sns.publish(TopicArn=topic, Message="bad")
        self.assertEqual(self.failure()["Records"][0]["Sns"]["Message"], "bad")


class Topics(Case):
    def test_subscription_before_the_function_exists(self):
        topic = sns.create_topic(Name=self.name)["TopicArn"]
        endpoint = f"arn:aws:lambda:{REGION}:000000000000:function:{self.name}"
        subscription = sns.subscribe(TopicArn=topic, Protocol="lambda", Endpoint=endpoint)["SubscriptionArn"]
        sns.publish(TopicArn=topic, Message="early")
        self.create()
        self.assertEqual(self.invocation()["bodies"], ["early"])
        functions.update_function_code(FunctionName=self.name, ZipFile=reporter(2))
        sns.publish(TopicArn=topic, Message="new")
        seen = self.invocation()
        self.assertEqual(seen["release"], 2)

        # A message that was published before the subscription ended is still delivered.
        functions.put_function_concurrency(FunctionName=self.name, ReservedConcurrentExecutions=0)
        sns.publish(TopicArn=topic, Message="last")
        sns.unsubscribe(SubscriptionArn=subscription)
        time.sleep(3)  # lets the adapter notice
        functions.delete_function_concurrency(FunctionName=self.name)
        self.assertEqual(self.invocation()["bodies"], ["last"])
        functions.delete_function(FunctionName=self.name)
        eventually(lambda: not is_running(seen["pid"]))


class Notices(Case):
    def assert_notice(self, text):
        """Checks that the queue explains why its message waits, and that a working deployment ends that."""
        self.map()
        self.send("kept")
        eventually(lambda: text in self.state().get("notice", {}).get("text", ""))
        functions.update_function_configuration(FunctionName=self.name, Runtime="python3.13")
        functions.update_function_code(FunctionName=self.name, ZipFile=reporter())
        self.assertEqual(self.invocation()["bodies"], ["kept"])
        eventually(lambda: "notice" not in self.state())

    def test_missing_runtime(self):
        self.create(Runtime="java21")
        self.assertIn("FunctionError", functions.invoke(FunctionName=self.name))
        self.assert_notice(f'"queues run {self.queue} --region {REGION}"')

    def test_hot_reloading(self):
        self.create(Code={"S3Bucket": "hot-reload", "S3Key": "/home/me/function"})
        self.assert_notice("hot reloading")

    def test_missing_module(self):
        self.create(archive({"index.py": "print('loading ' * 100); import missing"}))
        self.assert_notice("No module named 'missing'")

    def test_old_go_library(self):
        self.create(archive({"index.handler": "#!/bin/sh\necho $_LAMBDA_SERVER_PORT"}), Runtime="go1.x")
        self.assert_notice("aws-lambda-go 1.18 or later")

    def test_error_during_start(self):
        self.create(archive({"index.py": "raise KeyError('TABLE')"}))
        self.assert_notice("KeyError: 'TABLE'")

    def test_archive_with_a_parent_directory(self):
        self.create(archive({f"../../../tmp/{self.name}": ""}))
        self.assert_notice("outside the function's directory")
        self.assertFalse(os.path.exists(f"/tmp/{self.name}"))

    def test_archive_that_writes_through_a_link(self):
        self.create(archive({f"out/{self.name}": ""}, links={"out": "/tmp"}))
        self.assert_notice("outside the function's directory")
        self.assertFalse(os.path.exists(f"/tmp/{self.name}"))

    def test_archive_that_is_too_large(self):
        self.assert_fails("InvalidParameterValueException", lambda: self.create(archive({"zeros": bytes(251 << 20)})))


class WebPages(Case):
    def function(self):
        return {"FunctionName": self.name, "Role": ROLE, "Runtime": "python3.12", "Handler": "index.handler", "Code": {"ZipFile": base64.b64encode(reporter()).decode()}}

    def test_lambda(self):
        def status(**headers):
            return requests.post(f"{ENDPOINT}/2015-03-31/functions", json=self.function(), headers={"Authorization": SIGNATURE % "lambda", **headers}).status_code

        self.assertEqual([status(Origin="https://example.com"), status(Origin=ENDPOINT), status()], [403, 403, 201])

    def test_cloudformation(self):
        query = {"Action": "CreateStack", "StackName": self.name, "TemplateBody": '{"Resources": {}}'}
        headers = {"Authorization": SIGNATURE % "cloudformation"}
        self.assertEqual(requests.post(ENDPOINT, data=query, headers={**headers, "Origin": "https://example.com"}).status_code, 403)
        self.assertEqual(requests.get(ENDPOINT, params=query, headers=headers).status_code, 403)

    def test_services_that_run_code_or_send_requests(self):
        for service, target, status in [
            ("glue", "AWSGlue.GetJobs", 403),
            ("events", "AWSEvents.ListRules", 403),
            ("dynamodb", "AWSGlue.GetJobs", 403),
            ("dynamodb", "DynamoDB_20120810.ListTables", 200),
        ]:
            headers = {"Authorization": SIGNATURE % service, "X-Amz-Target": target, "Origin": "https://example.com"}
            self.assertEqual(requests.post(ENDPOINT, json={}, headers=headers).status_code, status)

    def test_emulator_cannot_be_reset(self):
        self.create()
        for service in ("s3", "lambda", "dynamodb"):
            requests.post(f"{ENDPOINT}/_ministack/reset", headers={"Authorization": SIGNATURE % service})
        functions.get_function(FunctionName=self.name)


if __name__ == "__main__":
    unittest.main()
