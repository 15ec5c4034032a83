"""Sends to Queues what MiniStack's services would put into MiniStack's own queues and topics.

Each route has a test in integration/docker/testdata/adapter_test.py.
"""

import asyncio
import base64
import functools
import json
import logging
import os
import urllib.error
import urllib.parse
import urllib.request
import zoneinfo
from datetime import UTC, datetime

from ministack import app
from ministack.core import responses
from ministack.services import eventbridge, pipes, s3, scheduler, sns, sqs, stepfunctions

import functions

log = logging.getLogger("adapter")


@functools.cache
def client_in(service, region, account):
    """Returns a client for Queues. An access key that is an account number selects that account."""
    import botocore.session  # many projects never need its memory

    session = botocore.session.Session()
    return session.create_client(service, region, aws_access_key_id=account, aws_secret_access_key="unused", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


def client(service):
    """Returns a client for the account and region of the current request."""
    return client_in(service, responses.get_region(), responses.get_account_id())


def call(queues, action, parameters, target):
    """Calls Queues and returns its result. It logs a failure, and raises the error of MiniStack's SQS."""
    try:
        result = queues._make_api_call(action, parameters)
    except Exception as error:
        log.error("could not deliver an event to %s: %s", target, error)
        reason = getattr(error, "response", {}).get("Error", {})
        raise sqs._Err(reason.get("Code", "InvalidParameterValue"), reason.get("Message", str(error))) from None
    del result["ResponseMetadata"]
    return result


def deliver(arn, body, **options):
    """Sends body to a queue or topic, and returns None if that fails. Empty options are left out."""
    _, _, service, region, account, name = arn.split(":", 5)
    action, parameters = ("Publish", {"TopicArn": arn, "Message": body}) if service == "sns" else ("SendMessage", {"QueueUrl": name, "MessageBody": body})
    try:
        return call(client_in(service, region, account), action, parameters | {key: value for key, value in options.items() if value}, arn)
    except sqs._Err:
        return None  # as on AWS, the request that caused the event still succeeds


class Outbox:
    """Stands in for a queue's list of messages, to which S3 and Lambda append."""

    def __init__(self, arn):
        self.arn = arn

    def append(self, message):
        deliver(self.arn, message["body"])


class EveryTopic(responses.AccountRegionScopedDict):
    def __contains__(self, arn):
        return True

    def contains_scoped(self, account: str, region: str, arn: str) -> bool:
        return True


async def call_sns(method: str, path: str, headers: dict[str, str], form: bytes, query: object) -> tuple[int, dict[str, str], bytes]:
    """Passes the form of an API's integration with SNS to Queues, which reads only the scope of the signature."""
    scope = f"{responses.get_account_id()}/{datetime.now(UTC):%Y%m%d}/{responses.get_region()}/sns/aws4_request"
    signed = headers | {"Authorization": f"AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=0"}

    def post() -> tuple[int, dict[str, str], bytes]:
        try:
            response = urllib.request.urlopen(urllib.request.Request(os.environ["AWS_ENDPOINT_URL"], form, signed), timeout=30)
        except urllib.error.HTTPError as error:
            log.error("could not deliver an API's request to SNS: %s", error)
            response = error
        with response:
            return response.status, {}, response.read()

    return await asyncio.to_thread(post)


def from_form(value, name=""):
    """Gives the parameters of an SQS call their types, which API Gateway has parsed as text."""
    if isinstance(value, dict):
        return {key: item if name in ("Attributes", "Tags") else from_form(item, key) for key, item in value.items()}
    if isinstance(value, list):
        return [from_form(item) for item in value]
    if name in ("DelaySeconds", "MaxNumberOfMessages", "VisibilityTimeout", "WaitTimeSeconds") and str(value).isdigit():
        return int(value)
    return base64.b64decode(value) if name == "BinaryValue" else value


def call_sqs(action, parameters, url):
    return call(client("sqs"), action, from_form(parameters) | {"QueueUrl": url}, url)


def run_task(service, action, parameters):
    """Runs a task of a state machine. MiniStack would lose its message attributes."""
    parameters = {key: json.dumps(value) if key in ("Message", "MessageBody") and not isinstance(value, str) else value for key, value in parameters.items()}
    try:
        return call(client(service), action[0].upper() + action[1:], parameters, parameters.get("QueueUrl") or parameters.get("TopicArn"))
    except sqs._Err as error:
        raise stepfunctions._ExecutionError(f"{service.upper()}.{error.code}", error.message) from None


class Expression(str):
    """A schedule's expression with its time zone, which MiniStack does not pass to the functions that evaluate it."""


def patch_schedules():
    tick = scheduler._tick_schedules
    parse_time, parse_cron, next_time = scheduler._at_time_epoch, eventbridge._parse_cron_fields, eventbridge._cron_next_fire

    def tick_in_time_zones():
        for schedule in list(scheduler._schedules._data.values()):
            schedule["ScheduleExpression"] = expression = Expression(schedule["ScheduleExpression"])
            try:
                expression.zone = zoneinfo.ZoneInfo(schedule.get("ScheduleExpressionTimezone") or "UTC")
            except Exception as error:
                functions.warn_once("the schedule %s runs in UTC, because its time zone is invalid: %s", schedule["Name"], str(error))
        tick()

    def zone_of(expression):
        return getattr(expression, "zone", UTC)

    scheduler._tick_schedules = tick_in_time_zones
    scheduler._at_time_epoch = lambda text: (epoch := parse_time(text)) and datetime.fromtimestamp(epoch, UTC).replace(tzinfo=zone_of(text)).timestamp()
    eventbridge._parse_cron_fields = lambda text: (fields := parse_cron(text)) and (fields, zone_of(text))
    eventbridge._cron_next_fire = lambda cron, after: next_time(cron[0], after.astimezone(cron[1]))


def install():
    # API Gateway and IoT call actions. S3 and Lambda append to a queue.
    sqs._HANDLERS = {action: functools.partial(call_sqs, action) for action in sqs._HANDLERS}
    sqs._act_send_message = sqs._HANDLERS["SendMessage"]
    sqs._get_q = lambda url: {"is_fifo": url.endswith(".fifo")}
    sqs._queue_by_arn = lambda arn: {"messages": Outbox(arn), "attributes": {}}
    sqs._ensure_msg_fields = lambda message: None

    # MiniStack's SNS gets only the requests for SMS and mobile push, which the server forwards. An endpoint's ARN has slashes.
    app.SERVICE_HANDLERS["sns"], sns.handle_request = sns.handle_request, call_sns
    sns._topics = EveryTopic()
    sns._topic_by_arn_any_scope = lambda arn: None if "/" in arn else {"attributes": {}}
    sns._fanout = lambda arn, message_id, message, subject, *empty: deliver(arn, message, Subject=subject)
    sns.publish_internal = lambda arn, message, subject="": deliver(arn, message, Subject=subject)

    # Rules and schedules. Their targets may be in any account and region.
    eventbridge._dispatch_to_sqs = lambda arn, body, options, attributes=None: deliver(str(arn), body, MessageGroupId=options.get("MessageGroupId"), MessageAttributes=attributes)
    eventbridge._dispatch_to_sns = deliver
    eventbridge._target_matches_request_scope = lambda arn, target=None: True
    patch_schedules()

    dispatch_query = stepfunctions._dispatch_aws_sdk_query
    stepfunctions._dispatch_aws_sdk_query = lambda info, service, *task: run_task(service, *task) if service in ("sqs", "sns") else dispatch_query(info, service, *task)
    stepfunctions._SERVICE_DISPATCH["arn:aws:states:::sqs:sendMessage"] = lambda resource, parameters: run_task("sqs", "SendMessage", parameters)
    stepfunctions._SERVICE_DISPATCH["arn:aws:states:::sns:publish"] = lambda resource, parameters: run_task("sns", "Publish", parameters)

    # A thread for each event would reorder a bucket's events, and lose them when the container stops.
    def send_bucket_event(bucket, key, name, *arguments, **options):
        if bucket in s3._bucket_notifications:
            s3._fire_s3_event(bucket, key, name, *arguments, sequencer=s3._next_event_sequencer(name), **options)

    s3._fire_s3_event_async = send_bucket_event

    # AWS requires a filter's special characters to be URL-encoded.
    matches = s3._key_matches_filter
    s3._key_matches_filter = lambda key, *ends: matches(key, *ends) or matches(key, *(end and urllib.parse.unquote_plus(end) for end in ends))

    register_pipe = pipes.register_pipe

    def warn_of_pipe(**pipe):
        if ":dynamodb:" not in pipe["source"] or not any(f":{service}:" in pipe["target"] for service in ("sns", "states")):
            log.warning("the pipe %s moves nothing, because pipes only connect a DynamoDB stream to a topic or state machine; use a function instead", pipe["name"])
        else:
            log.warning("the pipe %s ignores filters, enrichment, input templates and, outside a stack, its starting position", pipe["name"])
        return register_pipe(**pipe)

    pipes.register_pipe = warn_of_pipe
