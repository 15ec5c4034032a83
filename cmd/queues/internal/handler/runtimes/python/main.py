"""A Lambda runtime for Python. Its arguments are the handler's file and the name of its function."""

import decimal
import http.client
import importlib
import json
import logging
import os
import re
import socket
import sys
import time
import traceback
import types

RUNTIMES = os.path.dirname(os.path.dirname(__file__))
# Matches the hosts of AWS's endpoints, and of Lambda's function URLs.
with open(os.path.join(RUNTIMES, "aws-hosts.txt"), encoding="ascii") as hosts:
    AWS_HOST: re.Pattern = re.compile(hosts.read().strip(), re.IGNORECASE)


class LoadError(Exception):
    """A startup failure that the user must fix."""


class LambdaContext:
    """The second argument of a handler."""

    def __init__(self, headers):
        self.aws_request_id = headers["Lambda-Runtime-Aws-Request-Id"]
        self.invoked_function_arn = headers["Lambda-Runtime-Invoked-Function-Arn"]
        self.function_name = os.environ.get("AWS_LAMBDA_FUNCTION_NAME")
        self.function_version = os.environ.get("AWS_LAMBDA_FUNCTION_VERSION")
        self.memory_limit_in_mb = os.environ.get("AWS_LAMBDA_FUNCTION_MEMORY_SIZE")
        self.log_group_name = os.environ.get("AWS_LAMBDA_LOG_GROUP_NAME")
        self.log_stream_name = os.environ.get("AWS_LAMBDA_LOG_STREAM_NAME")
        self.identity = types.SimpleNamespace(cognito_identity_id=None, cognito_identity_pool_id=None)
        self.client_context = None
        self.tenant_id = None
        self._deadline_ms = int(headers["Lambda-Runtime-Deadline-Ms"])

    def get_remaining_time_in_millis(self):
        return max(self._deadline_ms - int(time.time() * 1000), 0)

    def log(self, message):
        sys.stdout.write(str(message))


class LogHandler(logging.StreamHandler):
    """Writes a line as Lambda does: level, time, request id and message."""

    request_id = ""

    def __init__(self):
        super().__init__(sys.stdout)
        layout = "[%(levelname)s]\t%(asctime)s.%(msecs)03dZ\t%(aws_request_id)s\t%(message)s"
        formatter = logging.Formatter(layout, "%Y-%m-%dT%H:%M:%S")
        formatter.converter = time.gmtime
        self.setFormatter(formatter)

    def emit(self, record):
        record.aws_request_id = self.request_id
        super().emit(record)


class RuntimeAPI:
    """The calls of the Lambda Runtime API."""

    def __init__(self):
        self.connection = http.client.HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"], timeout=None)

    def call(self, method, path, body=None):
        headers = {"Content-Type": "application/json", "User-Agent": "queues-python"}
        self.connection.request(method, "/2018-06-01/runtime/invocation/" + path, body, headers)
        response = self.connection.getresponse()
        content = response.read()
        if response.status >= 300:
            sys.exit(f"the Runtime API returned status {response.status}: {content}")
        return response.headers, content


def describe(error):
    """Returns the traceback without the frames of this runtime and of the import system."""
    report = traceback.TracebackException.from_exception(error)
    foreign = (RUNTIMES, "<frozen importlib", os.path.dirname(importlib.__file__) + os.sep)
    report.stack[:] = [frame for frame in report.stack if not frame.filename.startswith(foreign)]
    return "".join(report.format())


def install_advice(module_name):
    if module_name not in ("boto3", "botocore"):
        return f"Install it for {sys.executable}, or activate the virtual environment that has it."
    if sys.prefix != sys.base_prefix:
        command = f"{sys.executable} -m pip install boto3"
    else:  # many systems do not let pip change their own Python
        command = "python3 -m venv .venv && .venv/bin/pip install boto3"
    return f'Lambda provides boto3, but Queues does not: run "{command}" in the project.'


def block_aws():
    """Fails HTTP requests for AWS's hosts, unless an endpoint variable names the host."""
    resolve = socket.getaddrinfo

    def getaddrinfo(host, port, *args, **kwargs):
        if AWS_HOST.search(str(host)) and str(port) in ("80", "443"):
            endpoints = [url for name, url in os.environ.items() if name.startswith("AWS_ENDPOINT_URL_")]
            if not any(f"//{host}" in url for url in endpoints):
                raise RuntimeError(
                    f'under "queues dev", a function cannot call {host}: use boto3 1.28 or newer without endpoint_url, '
                    "or send the request to the URL in AWS_ENDPOINT_URL"
                )
        return resolve(host, port, *args, **kwargs)

    socket.getaddrinfo = getaddrinfo


def load(file, name):
    module_name = os.path.normpath(file).removesuffix(".py").replace(os.sep, ".").removesuffix(".__init__")
    if module_name.startswith("."):
        raise LoadError(f"{file} is outside the function's directory: run from a directory that contains it")
    if module_name in sys.modules:
        raise LoadError(f"{file} has the same name as a module in Python's standard library: rename it")
    try:
        module = importlib.import_module(module_name)
    except ModuleNotFoundError as error:
        raise LoadError(f"{file} cannot be loaded:\n{describe(error)}{install_advice(error.name)}") from None
    except SyntaxError as error:
        raise LoadError(f"{file} cannot be loaded:\n{describe(error)}") from None
    handler = getattr(module, name, None)
    if not callable(handler):
        raise LoadError(f"{file} has no function {name}: define {name}(event, context), or name another")
    return handler


def start(file, name):
    try:
        return load(file, name)
    except LoadError as error:
        with open(os.path.join(RUNTIMES, "load-error"), "w", encoding="utf-8") as reason:
            reason.write(str(error))
    except BaseException as error:  # the module may call sys.exit
        sys.stderr.write(describe(error))
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(1)  # sys.exit would wait for threads that the module has started


def plain(value):
    """Converts what Lambda accepts in a result to the types of json.dumps, or raises TypeError."""
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, bytes):
        return value.decode()
    if isinstance(value, decimal.Decimal):  # boto3 returns them
        return float(value)
    if hasattr(value, "_asdict"):  # a named tuple or a database row
        value = value._asdict()
    if isinstance(value, dict):
        return {plain(key): plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(item) for item in value]
    if isinstance(value, types.CoroutineType):
        value.close()
        raise TypeError("Lambda does not await a handler: define it without async, and call asyncio.run")
    raise TypeError(f"the handler returned a {type(value).__name__}, which is not JSON")


def invoke(handler, event, context):
    """Returns the last part of the path to post to, and the body to post."""
    try:
        result = handler(event, context)
        return "response", result if isinstance(result, bytes) else json.dumps(plain(result))
    except Exception as error:
        sys.stderr.write(describe(error))
        return "error", json.dumps({"errorType": type(error).__name__, "errorMessage": str(error)})


def configure_logging():
    log = LogHandler()
    logging.getLogger().addHandler(log)
    level = os.environ.get("AWS_LAMBDA_LOG_LEVEL", "WARNING").upper()
    logging.getLogger().setLevel("DEBUG" if level == "TRACE" else level)
    return log


def main():
    file, name = sys.argv[1:]
    del sys.argv[1:]
    sys.path[:] = [os.getcwd()] + [path for path in sys.path if not path.startswith(os.path.realpath(RUNTIMES))]
    os.environ.setdefault("AWS_EXECUTION_ENV", f"AWS_Lambda_python{sys.version_info.major}.{sys.version_info.minor}")
    if os.environ.get("_QUEUES_DEV_ENDPOINT"):
        block_aws()
    log = configure_logging()
    handler = start(file, name)
    api = RuntimeAPI()
    while True:
        headers, event = api.call("GET", "next")
        context = LambdaContext(headers)
        log.request_id = context.aws_request_id
        os.environ["_X_AMZN_TRACE_ID"] = headers["Lambda-Runtime-Trace-Id"]
        outcome, body = invoke(handler, json.loads(event), context)
        api.call("POST", f"{context.aws_request_id}/{outcome}", body)


if __name__ == "__main__":  # multiprocessing imports this file again in its children
    main()
