"""Handles the events that Lambda would queue: from Invoke, buckets, rules, schedules, topics, state machines and APIs.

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

from ministack.services import apigateway_v1, eventbridge, lambda_svc, s3, stepfunctions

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

    def __init__(self, arn):
        self.arn = arn
        function = functions.find(arn) or {"config": {}}
        _, _, _, region, account, _, self.name, *qualifier = arn.split(":")
        self.latest = lambda_svc._functions.get_scoped(account, region, self.name) or {}
        found = (lambda_svc._event_invoke_config(self.latest, each) for each in (*qualifier, function["config"].get("Version"), None))
        config = next(filter(None, found), {})
        self.retries = int(config.get("MaximumRetryAttempts", 2))
        self.max_age = int(config.get("MaximumEventAgeInSeconds", 21600))
        destination = ((config.get("DestinationConfig") or {}).get("OnFailure") or {}).get("Destination")
        self.targets = (function["config"].get("DeadLetterConfig") or {}).get("TargetArn"), destination


def wait_for_function(arn):
    """Returns the function's current code and configuration. After a kill, an init script may first have to deploy it again."""
    while not (function := functions.find(arn)):
        functions.warn_once("the events of %s wait, because the function does not exist", arn)
        time.sleep(1)
    return function | {"config": function["config"] | {"FunctionArn": arn}}  # keeps an alias in the ARN


def process(arn, event, saved_targets=(None, None)):
    """Invokes a function with retries. saved_targets stand in for the failure targets that a kill has lost."""
    start = time.monotonic()
    attempts = 0
    while (result := lambda_svc._execute_function_with_config_scope(wait_for_function(arn), event)).get("error"):
        while is_stopping:  # the function may have failed only because MiniStack no longer responds
            time.sleep(1)
        settings = Settings(arn)
        attempts += not result.get("throttle")
        is_over = attempts > settings.retries or time.monotonic() - start > settings.max_age or settings.latest.get("concurrency") == 0
        if is_over and settings.latest:  # a deleted function has no targets, so its event waits
            settings.targets = [current or saved for current, saved in zip(settings.targets, saved_targets)]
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
    for arn, body in zip(settings.targets, (event, record)):
        service = arn.split(":")[2] if arn else None
        if service in ("sqs", "sns"):
            is_kept |= delivery.deliver(arn, json.dumps(body)) is not None
        elif service == "lambda":
            invoke(arn, body)
            is_kept = True
    if not is_kept:
        log.warning("the function %s has failed to process an event, and no queue, topic or function has received the failure", settings.name)


@functools.cache
def threads_of(arn):
    return ThreadPoolExecutor(MAX_CONCURRENCY)


def submit(file, arn, *arguments):
    """Processes an event in the background, and then deletes its file, if it has one."""

    def run():
        try:
            process(arn, *arguments)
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
        draft.write_text(json.dumps([arn, event, Settings(arn).targets]))
        file = draft.rename(draft.with_suffix(".event"))
    submit(file, arn, event)


def resume():
    """Processes the events that were unfinished at the last stop. Call it once, when the functions have been loaded."""
    for file in unfinished:
        try:
            submit(file, *json.loads(file.read_text()))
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


def patch_state_machines():
    invoke_resource, invoke_with_callback = stepfunctions._invoke_resource, stepfunctions._invoke_with_callback

    def run_task(resource, parameters):
        if "states:::lambda:invoke" not in resource or parameters.get("InvocationType") != "Event":
            return invoke_resource(resource, parameters)
        name = stepfunctions._resolve_lambda_function_ref(parameters.get("FunctionName", ""), optimized=True)
        arn = name if name.startswith("arn:") else lambda_svc._func_arn(name)
        if not invoke_by_arn(arn, json.dumps(parameters.get("Payload", parameters))):
            raise stepfunctions._ExecutionError("Lambda.ResourceNotFoundException", f"Function not found: {arn}")
        return {"StatusCode": 202, "Payload": ""}

    stepfunctions._invoke_resource = run_task
    # Before it waits for a task token, MiniStack ignores a function's invocation type and errors, but not another service's.
    stepfunctions._invoke_with_callback = lambda resource, *task: invoke_with_callback(resource.replace(":::lambda:invoke", ":::function"), *task)
    stepfunctions._SERVICE_DISPATCH["arn:aws:states:::function"] = lambda resource, parameters: run_task("arn:aws:states:::lambda:invoke", parameters)


def patch_apis():
    invoke_and_wait = apigateway_v1._invoke_lambda_custom_v1

    async def call_without_proxy(integration, *request, owner_account_id, owner_region, **options):
        arn, headers = apigateway_v1._extract_lambda_ref_from_integration_uri(integration.get("uri", "")), request[6]
        if arn.startswith("arn:aws:lambda:"):
            functions.warn_once("%s gets a proxy integration's event, because the API's mapping templates are ignored", arn)
            source = (integration.get("requestParameters") or {}).get("integration.request.header.X-Amz-Invocation-Type", "")
            is_event = source == "'Event'" or headers.get(source.removeprefix("method.request.header.").lower()) == "Event"
            if is_event and invoke_by_arn(arn, json.dumps(apigateway_v1._build_lambda_event_v1(*request, **options))):
                return apigateway_v1._default_integration_response_status_v1(integration), {"Content-Type": "application/json"}, b""
        return await invoke_and_wait(integration, *request, owner_account_id=owner_account_id, owner_region=owner_region, **options)

    apigateway_v1._invoke_lambda_custom_v1 = call_without_proxy


def install():
    patch_state_machines()
    patch_apis()
    lambda_svc.invoke_async_with_retry = lambda function, event, request_id=None: invoke(function["config"]["FunctionArn"], event)
    eventbridge._dispatch_to_lambda = invoke_by_arn
    s3._deliver_event_to_lambda = lambda arn, event, region: invoke_by_arn(arn, json.dumps(event))
    throttle = lambda_svc._throttle_response

    def warn_of_throttling(reason_code, msg, *more):
        functions.warn_once("an invocation was throttled: %s", msg)  # IoT rules and log subscriptions do not retry
        return throttle(reason_code, msg, *more)

    lambda_svc._throttle_response = warn_of_throttling
