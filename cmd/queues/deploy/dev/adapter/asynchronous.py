"""Handles the events that Lambda would queue: from Invoke, buckets, rules, schedules and topics.

MiniStack drops such an event when it stops or if its function is at its reserved concurrency, and retries only for some sources.
https://docs.aws.amazon.com/lambda/latest/dg/invocation-async-error-handling.html
"""

import functools
import json
import logging
import os
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ministack.core import responses
from ministack.services import eventbridge, lambda_svc, s3

import delivery
import functions

log = logging.getLogger("adapter")

STATE_DIRECTORY = os.environ.get("STATE_DIR")  # has a file for each unfinished event, if data is kept
MAX_CONCURRENCY = 10  # for each function, because every running event takes a process

# The files are listed before any request can add one.
unfinished = sorted(Path(STATE_DIRECTORY).glob("*.event")) if STATE_DIRECTORY else []
is_stopping = False


class Settings:
    """How a function, version or alias handles failed events."""

    def __init__(self, function):
        self.arn = function["config"]["FunctionArn"]
        _, _, _, self.region, self.account, _, self.name, *qualifier = self.arn.split(":")
        self.latest = lambda_svc._functions.get_scoped(self.account, self.region, self.name) or {}
        found = (lambda_svc._event_invoke_config(self.latest, each) for each in (*qualifier, function["config"].get("Version"), None))
        config = next(filter(None, found), {})
        self.retries = int(config.get("MaximumRetryAttempts", 2))
        self.max_age = int(config.get("MaximumEventAgeInSeconds", 21600))
        self.destination = ((config.get("DestinationConfig") or {}).get("OnFailure") or {}).get("Destination")
        self.dead_letter_queue = (function["config"].get("DeadLetterConfig") or {}).get("TargetArn")


def process(arn, event):
    """Invokes a function with retries."""
    while not (function := functions.find(arn)):  # after a kill, an init script may deploy it again
        functions.warn_once("the events of %s wait, because the function does not exist", arn)
        time.sleep(1)
    function = function | {"config": function["config"] | {"FunctionArn": arn}}  # an alias has its own settings
    settings = Settings(function)
    deadline = time.monotonic() + settings.max_age
    attempts = 0
    with responses.request_scope(settings.account, settings.region):
        while (result := lambda_svc._execute_function(function, event)).get("error"):
            while is_stopping:  # the function may have failed only because MiniStack no longer responds
                time.sleep(1)
            attempts += not result.get("throttle")
            if attempts > settings.retries or time.monotonic() > deadline or settings.latest.get("concurrency") == 0:
                return keep_failed(settings, event, result, attempts)
            time.sleep(0.2 if result.get("throttle") else attempts)  # Lambda waits for minutes


def keep_failed(settings, event, result, attempts):
    """Sends a failed event to the function's dead-letter queue and destination."""
    record = {
        "version": "1.0",
        "timestamp": time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime()),
        "requestContext": {"functionArn": settings.arn, "condition": "RetriesExhausted", "approximateInvokeCount": attempts},
        "requestPayload": event,
        "responseContext": {"statusCode": 200, "functionError": "Unhandled"},
        "responsePayload": result.get("body"),
    }
    is_kept = False
    for arn, body in (settings.dead_letter_queue, event), (settings.destination, record):
        service = arn.split(":")[2] if arn else None
        if service in ("sqs", "sns"):
            is_kept |= delivery.deliver(arn, json.dumps(body)) is not None
        elif service == "lambda":
            is_kept |= invoke_by_arn(arn, json.dumps(body))
    if not is_kept:
        log.warning("the function %s has failed to process an event, and no queue, topic or function has received the failure", settings.name)


@functools.cache
def threads_of(arn):
    return ThreadPoolExecutor(MAX_CONCURRENCY)


def submit(arn, event, file):
    """Processes an event in the background, and then deletes its file, if it has one."""

    def run():
        try:
            process(arn, event)
            if file:
                file.unlink()
        except Exception:
            log.exception("could not process an event of %s", arn)

    threads_of(arn).submit(run)


def invoke(arn, event):
    """Accepts an event. If data is kept, the event survives a stop or kill as soon as this function returns."""
    file = None
    if STATE_DIRECTORY:
        draft = Path(STATE_DIRECTORY, f"{time.time_ns()}-{uuid.uuid4()}.tmp")
        draft.write_text(json.dumps([arn, event]))
        file = draft.rename(draft.with_suffix(".event"))
    submit(arn, event, file)


def resume():
    """Processes the events that were unfinished at the last stop. Call it once, when the functions have been loaded."""
    for file in unfinished:
        try:
            submit(*json.loads(file.read_text()), file)
        except ValueError:
            log.error("the event in %s cannot be processed, because the file is damaged", file)


def invoke_by_arn(arn, payload):
    """Is like invoke for a payload in JSON. Returns whether the function exists."""
    if not functions.find(arn):
        log.error("could not deliver an event to %s: the function does not exist", arn)
        return False
    try:
        event = json.loads(payload)
    except ValueError:
        event = payload
    invoke(arn, event)
    return True


def install():
    lambda_svc.invoke_async_with_retry = lambda function, event: invoke(function["config"]["FunctionArn"], event)
    eventbridge._dispatch_to_lambda = invoke_by_arn
    s3._deliver_event_to_lambda = lambda arn, event, region: invoke_by_arn(arn, json.dumps(event))
    throttle = lambda_svc._throttle_response

    def warn_of_throttling(reason_code, msg, *more):
        functions.warn_once("an invocation was throttled: %s", msg)  # IoT rules and log subscriptions do not retry
        return throttle(reason_code, msg, *more)

    lambda_svc._throttle_response = warn_of_throttling
