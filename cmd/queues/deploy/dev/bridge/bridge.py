"""Delivers the events of moto's services, such as EventBridge, to Queues.

moto would deliver them to its own SQS and SNS, which no client can reach. This module replaces
internal functions of moto, so the Dockerfile pins moto's version. The tests are in
integration/docker/testdata/bridge_test.py.
"""

import contextlib
import copy
import functools
import json
import logging
import os
import re
import time

import boto3
import jsonpath_ng
from botocore.config import Config
from moto.events.models import Rule
from moto.sns.models import SNSBackend

log = logging.getLogger("bridge")
moto_send_to_targets = Rule.send_to_targets


@functools.cache
def client(service, account, region):
    """Returns a client for Queues. An access key that is an account number selects that account."""
    session = boto3.Session(account, "unused", region_name=region)
    return session.client(service, endpoint_url=os.environ["AWS_ENDPOINT_URL"], config=Config(proxies={}))


@contextlib.contextmanager
def logging_failure(arn):
    """Logs a failed delivery. As on AWS, the request that caused the event still succeeds."""
    try:
        yield
    except Exception as error:
        log.error("could not deliver an event to %s: %s", arn, error)


def deliver(arn, body, **options):
    """Sends body to the queue or topic. Options are request parameters, and are left out if None."""
    _, _, service, region, account, name = arn.split(":", 5)
    options = {key: value for key, value in options.items() if value is not None}
    queues = client(service, account, region)
    if service == "sns":
        queues.publish(TopicArn=arn, Message=body, **options)
    else:
        queues.send_message(QueueUrl=f"{queues.meta.endpoint_url}/{account}/{name}", MessageBody=body, **options)


def publish(backend, message, arn, subject=None):
    with logging_failure(arn):
        deliver(arn, message if isinstance(message, str) else json.dumps(message), Subject=subject)


def send_to_targets(rule, event, transform_input=True):
    """Delivers an event to each target of a rule separately, so one failure does not stop the others."""
    if rule.state == "DISABLED" or not rule.event_pattern.get_pattern():
        return
    if not rule.event_pattern.matches_event(event):
        return
    for target in rule.targets:
        arn = target["Arn"]
        with logging_failure(arn):
            if arn.split(":")[2] in ("sqs", "sns"):
                group = target.get("SqsParameters", {}).get("MessageGroupId")
                deliver(arn, target_input(rule, target, event), MessageGroupId=group)
            else:
                single = copy.copy(rule)
                single.targets = [target]
                try:
                    moto_send_to_targets(single, event, transform_input)
                except NotImplementedError:
                    raise NotImplementedError("moto does not support this kind of target") from None


def target_input(rule, target, event):
    """Returns the message body for a rule's target, after its Input, InputPath or InputTransformer."""
    event = {key: value for key, value in event.items() if key != "ingestion-time"}
    event["time"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(float(event["time"])))

    def select(path):
        return next((match.value for match in jsonpath_ng.parse(path).find(event)), "")

    if "Input" in target:
        return target["Input"]
    if "InputPath" in target:
        return json.dumps(select(target["InputPath"]))
    if "InputTransformer" in target:
        transformer = target["InputTransformer"]
        values = {name: select(path) for name, path in transformer.get("InputPathsMap", {}).items()}
        predefined = {
            "event": {key: value for key, value in event.items() if key != "detail"},
            "event.json": event,
            "event.ingestion-time": event["time"],
            "rule-arn": rule.arn,
            "rule-name": rule.name,
        }
        return fill_template(transformer["InputTemplate"], values | {"aws.events." + key: value for key, value in predefined.items()})
    return json.dumps(event)


def fill_template(template, values):
    """Replaces each <name> with its value: as text inside a JSON string, and as JSON elsewhere."""

    def replace(placeholder):
        if placeholder[1] not in values:
            return placeholder[0]
        value = values[placeholder[1]]
        inside_string = len(re.findall(r'(?<!\\)"', template[: placeholder.start()])) % 2 == 1
        if inside_string:
            return json.dumps(value if isinstance(value, str) else json.dumps(value))[1:-1]
        return json.dumps(value)

    return re.sub(r"<([\w.-]+)>", replace, template)


def install():
    SNSBackend.publish = publish
    Rule.send_to_targets = send_to_targets
