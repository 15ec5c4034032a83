"""Starts a Queues server for a test. Copy this file: it needs no package.

With pytest, put `pytest_plugins = ["pytest_queues"]` into conftest.py, and take the fixture `queues`.
Elsewhere, make a `Queues` and call its `stop`, or use it in a `with` statement.

"queues help test-controls" explains the calls. Keyword arguments are their fields in snake case, such as
`in_flight`. A duration is a timedelta or a string such as "31s", and a queue is a name, URL or ARN.
Results are the server's JSON.
"""

import collections
import collections.abc
import datetime
import http.client
import json
import os
import re
import site
import subprocess
import sys
import sysconfig
import threading
import urllib.parse
import uuid

try:
    import pytest
except ImportError:
    pytest = None

_FLAGS = ["--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--log-format=json", "--stop-with-stdin"]
_START_TIMEOUT_SECONDS = 60
_LOG_LINES = 200


class QueuesError(Exception):
    """The server failed to start or rejected a call. A rejection has the HTTP `status` and the admin API's `code`."""

    def __init__(self, message, status=None, code=None):
        super().__init__(message)
        self.status = status
        self.code = code


class Queues:
    """A running "queues dev" on free ports. It ignores QUEUES_* environment variables, so pass flags in `args`.

    With access keys, calls to the admin port need a `token`. The test controls need the role operator.
    """

    def __init__(self, args=(), binary=None, token=None):
        self._authorization = {"Authorization": f"Bearer {token}"} if token else {}
        self._has_faults = False
        self._server = _ServerProcess(_find_binary(binary), args)
        serving = self._server.serving()
        self.endpoint = serving["endpoint"]
        self.admin_url = "http://" + serving["admin"]
        self.account = serving["account"]
        self.region = serving["region"]

    def __enter__(self):
        return self

    def __exit__(self, error_type, *_):
        if error_type:
            self._has_faults = False  # the error may have come before the faults could trigger
        self.stop()

    def stop(self):
        """Returns when the server has exited and removed its temporary data.

        It then raises QueuesError if a fault has matched no call, unless the fault was set with `optional=True`.
        """
        has_faults, self._has_faults = self._has_faults, False
        try:
            if has_faults:
                self.call("POST", "/test/faults/verify")
        finally:
            self._server.stop()

    @property
    def config(self):
        """For `boto3.client("sqs", **queues.config)`."""
        from botocore.config import Config

        return {
            "endpoint_url": self.endpoint,
            "region_name": self.region,
            "aws_access_key_id": self.account,
            "aws_secret_access_key": "test",
            "config": Config(proxies={}),
        }

    @property
    def env(self):
        """The variables that point SQS and SNS clients at this server, and hide your AWS credentials."""
        others = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
        direct = ",".join(filter(None, [urllib.parse.urlsplit(self.endpoint).hostname, others]))
        return {
            **self._server.client_variables(self.admin_url, self.region),
            "AWS_ENDPOINT_URL_SQS": self.endpoint,
            "AWS_ENDPOINT_URL_SNS": self.endpoint,
            "AWS_REGION": self.region,
            "AWS_DEFAULT_REGION": self.region,
            "NO_PROXY": direct,
            "no_proxy": direct,
        }

    @property
    def log(self):
        """The last 200 lines of the server's log."""
        return self._server.log()

    def sqs(self, action, **body):
        """Calls an SQS action without an SDK."""
        headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}"}
        return _request("POST", self.endpoint, "/", body, headers)

    def call(self, method, route, body=None):
        """Calls any route of the admin port, such as `call("GET", "/test/faults")`."""
        return _request(method, self.admin_url, route, body, {"Content-Type": "application/json", **self._authorization})

    def now(self):
        """Returns the time on the server's clock, as a datetime in UTC."""
        text = self.call("GET", "/test/clock")["now"]
        return datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))

    def advance(self, duration):
        """Advances the clock in one step. It does not wait for polling consumers."""
        return self.call("POST", "/test/clock", _to_api({"advance": duration}))

    def freeze(self):
        return self.call("POST", "/test/clock", {"freeze": True})

    def unfreeze(self):
        return self.call("POST", "/test/clock", {"freeze": False})

    def run_clock(self, **options):
        """Advances the clock in steps, and lets consumers process messages between steps.

        It takes queue, until, handler_time, limit and timeout.
        """
        return self.call("POST", "/test/clock/run", _to_api(options))

    def reset(self, **scope):
        """Deletes all queues or those of an account. With queue or keep_queues it empties them."""
        self.call("POST", "/test/reset", _to_api(scope))

    def inject(self, fault, **rule):
        """Sets a fault, such as `inject("duplicate", queue="orders", count=1)`."""
        added = self.call("POST", "/test/faults", _to_api({"fault": fault, **rule}))
        self._has_faults = True
        return added

    def clear_faults(self):
        self.call("DELETE", "/test/faults")

    def wait(self, queue, **counts):
        """Waits for exact counts of visible, in_flight or delayed, and minimum counts of sent, received or deleted.

        A count of 0 is always exact.
        """
        return self._query_queue(queue, "wait", counts)

    def wait_empty(self, queue, **options):
        return self.wait(queue, visible=0, in_flight=0, delayed=0, **options)

    def wait_for_messages(self, queue, **match):
        """Waits for matching messages without receiving them, and also finds deleted messages.

        It takes body, attribute, group_id, count and timeout. body is a substring or a list of substrings. attribute
        is a dictionary of values by name, "NAME=VALUE", "NAME" for any value, or a list of such strings.
        """
        if isinstance(match.get("attribute"), collections.abc.Mapping):
            match["attribute"] = [f"{name}={_text_of(f'attribute {name}', value)}" for name, value in match["attribute"].items()]
        return self._query_queue(queue, "messages/wait", match)["messages"]

    def history(self, queue, **options):
        return self._query_queue(queue, "history", options)

    def _query_queue(self, queue, route, parameters):
        name = urllib.parse.quote(queue, safe="")
        pairs = []
        for key, given in _to_api(parameters).items():
            values = given if isinstance(given, (list, tuple, set)) and given else [given]
            pairs += [(key, _text_of(key, value)) for value in values]
        query = urllib.parse.urlencode(pairs)
        return self.call("GET", f"/test/queues/{name}/{route}?{query}")


if pytest:

    @pytest.fixture
    def queues(monkeypatch):
        """A separate Queues server for each test. Its log appears in the report of a failed test.

        During the test, the variables of `Queues.env` point new SQS and SNS clients at the server, and hide your AWS
        credentials from them.
        """
        server = Queues()
        try:
            with server:
                for name, value in server.env.items():
                    monkeypatch.setenv(name, value)
                # boto3.client shares a session, which keeps the profile and the credentials of its first client.
                if "boto3" in sys.modules:
                    monkeypatch.setattr("boto3.DEFAULT_SESSION", None)
                yield server
        finally:
            print(server.log)


def _with_defaults(args):
    """Adds the default flags that args do not override, because the server rejects repeated flags."""
    given = {str(arg).partition("=")[0] for arg in args}
    return [flag for flag in _FLAGS if flag.partition("=")[0] not in given] + args


def _find_binary(option):
    """Returns the binary to run: the option, QUEUES_TEST_BINARY, the wheel's binary, or "queues" on the PATH."""
    name = "queues.exe" if os.name == "nt" else "queues"
    directory = sysconfig.get_path("scripts")
    if site.ENABLE_USER_SITE and __file__.startswith(site.getusersitepackages()):  # pip install --user
        directory = sysconfig.get_path("scripts", f"{os.name}_user")
    own = os.path.join(directory, name)
    return option or os.environ.get("QUEUES_TEST_BINARY") or (own if os.path.isfile(own) else name)


def _inherited_variables() -> "dict[str, str]":
    """Returns this process's variables without the settings of Queues, which may select real data or another server."""
    return {name: value for name, value in os.environ.items() if not name.startswith("QUEUES_")}


class _ServerProcess:
    """The server exits when its standard input closes, so it never outlives this process."""

    def __init__(self, binary, args):
        self._binary = binary
        variables = _inherited_variables()
        variables["AWS_REGION"] = "us-east-1"  # the same on every machine
        try:
            self._process = subprocess.Popen(
                [binary, "dev", *_with_defaults(list(args))],
                env=variables,
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
                start_new_session=True,  # lets the server remove its data even if our process group is killed
            )
        except OSError as error:
            hint = "Put queues on the PATH, or set QUEUES_TEST_BINARY."
            raise QueuesError(f"queues did not start: {error}. {hint}") from None
        self._tail = collections.deque(maxlen=_LOG_LINES)
        self._serving = None
        self._serving_or_ended = threading.Event()
        self._reader = threading.Thread(target=self._read_log, daemon=True)
        self._reader.start()

    def _read_log(self):
        with self._process.stderr as lines:
            for line in lines:
                self._tail.append(line)
                if '"msg":"serving"' in line:
                    self._serving = line
                    self._serving_or_ended.set()
        self._serving_or_ended.set()

    def log(self):
        return "".join(self._tail.copy())

    def serving(self):
        """Returns the log line that has the addresses."""
        in_time = self._serving_or_ended.wait(_START_TIMEOUT_SECONDS)
        if self._serving:
            return json.loads(self._serving)
        self.stop()
        cause = "it exited" if in_time else 'timed out waiting for the "serving" log entry, which requires JSON logs at level info'
        raise QueuesError(f"queues did not start: {cause}.\n{self.log()}")

    def client_variables(self, admin: str, region: str) -> "dict[str, str]":
        """Returns the variables of "queues env", which hide the user's AWS credentials.

        They do that even if the command fails, as it does after the server has stopped.
        """
        command = [self._binary, "env", "--json", f"--server={admin}", f"--region={region}"]
        result = subprocess.run(command, env=_inherited_variables(), capture_output=True, encoding="utf-8", check=False)
        if not result.stdout:
            raise QueuesError(f"queues env failed: {result.stderr}")

        variables: dict[str, str] = json.loads(result.stdout)
        del variables["AWS_ENDPOINT_URL"]  # a test may have its own emulator for the other services
        return variables

    def stop(self):
        self._process.stdin.close()
        if os.name == "posix":
            self._process.terminate()  # a fork of this process may keep the pipe open
        self._process.wait()
        self._reader.join()


def _to_api(value):
    """Converts field names to camel case, and timedeltas to the server's duration format."""
    if isinstance(value, datetime.timedelta):
        return f"{value.total_seconds():f}s"
    if isinstance(value, dict):
        return {re.sub("_(.)", lambda match: match[1].upper(), name): _to_api(item) for name, item in value.items()}
    return value


def _text_of(name: str, value: object) -> str:
    """Returns a value for a query string. The text of any other type, such as None, could match by accident."""
    if isinstance(value, bytes):
        return value.decode()
    if isinstance(value, str):
        return str.__str__(value)  # the value of an enum, and not its name
    if isinstance(value, (int, float, uuid.UUID)) and not isinstance(value, bool):
        return str(value)
    raise TypeError(f"{name} must be a string or a number, but got {value!r}")


def _request(method, base_url, route, body, headers):
    # Unlike urllib, http.client uses no proxy.
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(base_url).netloc, timeout=None)
    try:
        connection.request(method, route, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode()
    finally:
        connection.close()
    if response.status >= 300:
        raise _failure(response.status, text)
    return json.loads(text or "{}")


def _failure(status, text):
    """Converts an error response to a QueuesError. A body that is not an admin API error is used verbatim."""
    error = json.loads(text)["error"] if text.startswith('{"error":') else {"message": text}
    return QueuesError(error["message"], status, error.get("code"))
