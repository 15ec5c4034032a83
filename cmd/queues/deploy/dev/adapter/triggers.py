"""Invokes functions for the messages of their queues and topics, with one "queues run" for each source.

MiniStack stores the functions and event source mappings, and Queues stores the subscriptions. This module
compares both with the running processes, so it does not matter which tool made a change.
"""

import asyncio
import contextlib
import dataclasses
import json
import logging
import os
import subprocess
import sys
import textwrap
import threading
import time
import urllib.parse
import urllib.request
import uuid
from pathlib import Path

from ministack.core import responses
from ministack.services import dynamodb, kinesis, lambda_svc

import functions

log = logging.getLogger("adapter")

HEARTBEAT_SECONDS = 3
MAX_EVENT_BYTES = 1 << 20
MAX_NOTICE_LENGTH = 500  # the server cuts off the rest


def call_admin(method, path, body=None, **query):
    """Calls the server's admin API and returns its JSON response."""
    url = f"http://{os.environ['QUEUES_SERVER']}/api/{path}?" + urllib.parse.urlencode({key: value for key, value in query.items() if value})
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
    with urllib.request.urlopen(request, timeout=10) as response:
        return json.load(response)


def subscribed_functions():
    """Yields the ARNs of the functions that are subscribed to any topic."""
    for space in call_admin("GET", "server")["namespaces"]:
        where = {"in": f"{space['region']},{space['account']}"}
        page = {"next": ""} if space.get("topics") else {}
        while "next" in page:
            page = call_admin("GET", "topics", after=page["next"], **where)
            for topic in page["topics"]:
                is_truncated = topic["subscriptionCount"] > len(topic["subscribers"])
                if is_truncated or any(subscriber["protocol"] == "lambda" for subscriber in topic["subscribers"]):
                    subscriptions = call_admin("GET", f"topics/{urllib.parse.quote(topic['name'])}", **where)["subscriptions"]
                    yield from (each["endpoint"] for each in subscriptions if each["protocol"] == "lambda")


@dataclasses.dataclass(frozen=True)
class Job:
    """A function and the source of its messages. Its runner is replaced when any field changes."""

    arn: str
    source: str | None  # the queue's ARN, or None for the function's topics
    flags: tuple[str, ...]  # of "queues run"
    deployment: functions.Deployment | None  # None if the function has been deleted
    is_throttled: bool

    @classmethod
    def of(cls, arn, source, *flags):
        function, latest = functions.find(arn), functions.find(":".join(arn.split(":")[:7]))
        if function is None:
            return cls(arn, source, flags, None, False)
        # The function's own timeout ends an invocation. This one leaves time for its start.
        timeout = min(int(function["config"]["Timeout"]), 900) + 60
        flags += (f"--timeout={timeout}s", f"--grace={timeout}s")
        return cls(arn, source, flags, functions.Deployment.of(function), bool(latest) and latest.get("concurrency") == 0)


def reports_item_failures(mapping):
    return "ReportBatchItemFailures" in (mapping["FunctionResponseTypes"] or [])


def job_of(mapping):
    return Job.of(
        mapping["FunctionArn"],
        mapping["EventSourceArn"],
        f"--batch-size={mapping['BatchSize']}",
        f"--batch-timeout={mapping['MaximumBatchingWindowInSeconds']}s",
        f"--item-failures={'on' if reports_item_failures(mapping) else 'off'}",
        *(f"--filter={each.get('Pattern')}" for each in (mapping.get("FilterCriteria") or {}).get("Filters", [])),
    )


def summarize(error):
    """Returns a failed start's output as one short line without stack frames. Java puts the reason first, and Python puts it last."""
    text = " ".join(line for line in str(error).splitlines() if line and not line[0].isspace())
    return text if len(text) <= 320 else f"{text[:120]} [...] {text[-200:]}"


class Runner(threading.Thread):
    """Keeps a job running until stop is called, or else tells the user why it cannot run."""

    def __init__(self, job):
        super().__init__(daemon=True)
        self.job = job
        self.function = job.arn.split(":")[6]
        _, _, _, self.region, self.account, self.queue = (job.source or job.arn).split(":", 5)
        self.stopped = threading.Event()
        self.starting = threading.Lock()  # keeps a process from starting after stop
        self.process = None

    def stop(self):
        """Stops receiving messages. As on Lambda, a running batch may finish, and the thread ends after it."""
        with self.starting:
            self.stopped.set()
            if self.process:
                self.process.terminate()

    def run(self):
        delay = 10
        while not self.stopped.is_set():
            try:
                self.start_function()
                self.receive()
                self.report("its settings are invalid, and the container's log has the reason", delay)
            except functions.CannotRun as error:
                self.report(error, float("inf"))
            except Exception as error:
                self.report(f"it cannot start ({summarize(error)})", delay)
            delay *= 2

    def start_function(self):
        """Makes sure that the function can start, because every failed invocation would use up a receive."""
        if self.job.deployment is None:
            raise functions.CannotRun("it has been deleted")
        if self.job.is_throttled:
            raise functions.CannotRun("its reserved concurrency is 0")
        if "QUEUES_SERVER" not in os.environ:
            raise functions.CannotRun("the server's admin port is turned off")
        _, _, _, region, account, _ = self.job.arn.split(":", 5)
        with responses.request_scope(account, region), functions.running(self.job.deployment):
            pass

    def receive(self):
        source = ["--", self.queue] if self.job.source else ["--topics", "--", self.function]
        # As on AWS, a topic's message is delivered once Lambda has accepted it, and asynchronous.py does the rest.
        relay = [sys.executable, "-S", Path(__file__).with_name("relay.py"), self.job.arn, "RequestResponse" if self.job.source else "Event"]
        command = ["queues", "run", "--table", f"--region={self.region}", f"--account={self.account}", *self.job.flags, *source, *relay]
        with self.starting:
            if self.stopped.is_set():
                return
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        with self.process:
            for line in self.process.stdout:
                sys.stdout.write(f"[{self.function}] {line}")

    def report(self, reason, seconds):
        """Logs why the function does not run, and shows that on its queue for some seconds or until stop is called.

        The notice belongs to a worker that never asks for messages. A topic has its own notice for a function without workers.
        """
        if self.stopped.is_set():
            return
        source, arguments = (f"the queue {self.queue}", self.queue) if self.job.source else ("its topics", f"{self.function} --topics")
        text = (
            f"function {self.function} does not receive the messages of {source}, because {reason}. "
            f'Deploy a change, or publish port 9325 and run it on the host with "queues run {arguments} --region {self.region}" '
            'and its handler or command (see "queues help lambda").'
        )
        log.warning("the %s", text)
        path = f"workers/{uuid.uuid4()}"

        def call(method, body):
            with contextlib.suppress(OSError, ValueError):  # the queue may not exist yet
                if self.job.source and "QUEUES_SERVER" in os.environ:
                    call_admin(method, path, body, **{"in": f"{self.region},{self.account}"})

        deadline = time.monotonic() + seconds
        while not self.stopped.is_set() and time.monotonic() < deadline:
            call("PUT", {"name": self.queue, "format": "function", "target": self.function, "problem": textwrap.shorten(f"The {text}", MAX_NOTICE_LENGTH)})
            self.stopped.wait(HEARTBEAT_SECONDS)
        call("DELETE", {})


class Supervisor:
    """Has a runner for each enabled mapping of a queue, and for each deployed function that has been subscribed to a topic."""

    def __init__(self):
        self.lock = threading.Lock()
        self.runners = {}  # by job
        self.subscribed = {}  # the ARN for each function name, because topics address a function by its name alone

    def reconcile(self):
        """Starts and stops runners. When it returns, outdated processes receive no more messages."""
        with self.lock:
            # A template may give a boolean as text.
            enabled = [mapping for _, _, mapping in lambda_svc._iter_all_esms() if str(mapping["Enabled"]).lower() == "true"]
            jobs = {job_of(mapping) for mapping in enabled if ":sqs:" in mapping["EventSourceArn"]}
            jobs |= {Job.of(arn, None) for arn in self.subscribed.values() if functions.find(arn)}
            outdated = [self.runners.pop(job) for job in self.runners.keys() - jobs]
            for runner in outdated:
                runner.stop()
            # An idle process exits at once. Do not wait for a batch, because its function may be the caller.
            deadline = time.monotonic() + 1
            for runner in outdated:
                runner.join(max(0, deadline - time.monotonic()))
            for job in jobs - self.runners.keys():
                self.runners[job] = Runner(job)
                self.runners[job].start()

    def stop(self):
        """Stops all runners for good, before MiniStack exits."""
        self.lock.acquire()
        for runner in self.runners.values():
            runner.stop()

    def release_batches(self):
        """Makes the stopped runners release their messages. The server would otherwise wait for the batches until Docker kills it."""
        runners = [thread for thread in threading.enumerate() if isinstance(thread, Runner) and thread.process]  # including outdated ones
        if runners:
            subprocess.run(["pkill", "-KILL", "--parent", ",".join(str(runner.process.pid) for runner in runners)])  # their relays
        deadline = time.monotonic() + 5
        for runner in runners:
            runner.join(max(0, deadline - time.monotonic()))

    def read_subscriptions(self):
        """Updates self.subscribed. An unsubscribed function stays until it is deleted, because messages may still wait for it."""
        current = {}
        for arn in sorted(filter(functions.find, subscribed_functions())):
            chosen = current.setdefault(arn.split(":")[6], arn)
            if chosen != arn:
                functions.warn_once(f"the messages for {arn} go to {chosen}, because topics address a function by its name alone")
        self.subscribed = {name: arn for name, arn in self.subscribed.items() if functions.find(arn)} | current

    def follow_changes(self):
        failures = 0
        while True:
            time.sleep(1)
            try:
                self.reconcile()
                functions.stop_unneeded_workers()
                if lambda_svc._functions.has_any() and "QUEUES_SERVER" in os.environ:
                    self.read_subscriptions()
                    self.reconcile()
                failures = 0
            except Exception as error:
                failures += 1
                if failures == 3:  # a single failure usually means that something was just deleted
                    log.warning("functions may not receive their messages: %r", error)


supervisor = Supervisor()


def advance_streams():
    """Starts each DynamoDB stream after all its earlier positions, which mappings, pipes and clients keep although the records are lost."""
    dynamodb._stream_trimmed._data.update(dict.fromkeys(dynamodb._tables._data, time.time_ns() // 1000))


class Batch(list):
    """A stream's records with their mapping, which MiniStack does not pass to the function that invokes."""


def patch_streams():
    """Keeps the mappings of DynamoDB and Kinesis streams from skipping records."""
    apply_filters, execute = lambda_svc._apply_filter_criteria, lambda_svc._execute_function
    set_position, handle_kinesis = lambda_svc._init_stream_position, kinesis.handle_request

    def batch_of(records, mapping):
        batch = Batch(apply_filters(records, mapping))
        batch.mapping = mapping
        return batch

    def fail_whole_batch(function, event, *request_id):
        result = execute(function, event, *request_id)
        batch, response = event.get("Records") if isinstance(event, dict) else None, result.get("body")
        if isinstance(batch, Batch) and reports_item_failures(batch.mapping) and isinstance(response, dict) and response.get("batchItemFailures"):
            return result | {"error": True, "body": {"errorType": "BatchItemFailures", "errorMessage": json.dumps(response)}}
        return result

    def set_position_now(mapping_id, source, start):
        """MiniStack would find the end of a Kinesis stream only at its first poll."""
        set_position(mapping_id, source, start)
        for stream in kinesis._streams.all_values():
            if stream["StreamARN"] == source:
                lambda_svc._kinesis_positions[mapping_id] = {name: len(shard["records"]) if start == "LATEST" else 0 for name, shard in stream["shards"].items()}

    async def warn_of_new_shards(method, path, headers, *request):
        action = headers.get("x-amz-target", "").rpartition(".")[2]
        if action in ("DeleteStream", "MergeShards", "SplitShard", "UpdateShardCount") and lambda_svc._kinesis_positions.has_any():
            log.warning("after %s, the mappings of that Kinesis stream can skip records: create them again", action)
        return await handle_kinesis(method, path, headers, *request)

    def warn_of_no_record(write):
        def warn_and_write(table, *statement):
            if (table.get("StreamSpecification") or {}).get("StreamEnabled"):
                functions.warn_once("writes with PartiQL do not reach the stream of the table %s", table["TableName"])
            return write(table, *statement)

        return warn_and_write

    writes = dynamodb._partiql_insert, dynamodb._partiql_update, dynamodb._partiql_delete
    dynamodb._partiql_insert, dynamodb._partiql_update, dynamodb._partiql_delete = map(warn_of_no_record, writes)
    lambda_svc._apply_filter_criteria, lambda_svc._execute_function = batch_of, fail_whole_batch
    lambda_svc._init_stream_position, kinesis.handle_request = set_position_now, warn_of_new_shards
    kinesis._expire_records = lambda stream: None  # positions are indexes, which would then point past unread records


def check_payload(payload, headers):
    """Returns an error response if Lambda would reject an invocation's payload."""
    # A topic has accepted its message already, although the event around it may be too large.
    if headers.get("x-amz-invocation-type") == "Event" and headers.get("user-agent") != "relay" and len(payload) > MAX_EVENT_BYTES:
        text = f"{len(payload)} byte payload is too large for the Event invocation type (limit {MAX_EVENT_BYTES} bytes)"
        return responses.error_response_json("RequestEntityTooLargeException", text, 413)
    try:
        json.loads(payload or "{}")
    except ValueError as error:  # MiniStack would invoke the function with an empty object
        return responses.error_response_json("InvalidRequestContentException", f"Could not parse request body into json: {error}", 400)
    return None


def check_mapping(settings, source):
    """Returns an error response if a mapping has settings with which it could never run."""
    for name, low, high in ("BatchSize", 1, 10 if source.endswith(".fifo") else 10_000), ("MaximumBatchingWindowInSeconds", 0, 300):
        if settings.get(name, low) not in range(low, high + 1):
            return lambda_svc._invalid_parameter_value(f"{name} must be from {low} to {high} for this event source.")
    for each in (settings.get("FilterCriteria") or {}).get("Filters", []):
        try:
            json.loads(each["Pattern"]).keys()
        except (AttributeError, KeyError, TypeError, ValueError):
            return lambda_svc._invalid_parameter_value("Invalid filter pattern definition.")
    return None


def install():
    handle_request, check_scaling = lambda_svc.handle_request, lambda_svc._validate_scaling_config
    lambda_svc._validate_scaling_config = lambda settings, source: check_scaling(settings, source) or check_mapping(settings, source)

    async def handle_and_reconcile(method, path, headers, body, query):
        if path.endswith("invocations") and (error := check_payload(body, headers)):
            return error
        response = await handle_request(method, path, headers, body, query)
        if method != "GET" and not path.endswith("invocations"):
            await asyncio.to_thread(supervisor.reconcile)
        return response

    lambda_svc.handle_request = handle_and_reconcile
    lambda_svc._poll_sqs = lambda: False
    patch_streams()
    threading.Thread(target=supervisor.follow_changes, daemon=True).start()
