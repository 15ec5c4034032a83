"""Runs deployed functions for every caller in MiniStack, with the runtimes of "queues run".

MiniStack's own executors report success for a function that they cannot run, take any output
that looks like a result for the result, and kill a running function when it is deployed again.
The tests are in integration/docker/testdata/functions_test.py.
"""

import contextlib
import dataclasses
import functools
import io
import json
import logging
import os
import queue
import re
import shlex
import shutil
import stat
import sys
import tempfile
import threading
import time
import zipfile
from pathlib import Path

from ministack.core import lambda_runtime
from ministack.services import lambda_svc

log = logging.getLogger("adapter")
warn_once = functools.cache(log.warning)

RUNTIMES = Path(__file__).parent.parent / "runtimes"
JAVA_CLIENT = Path("/usr/local/lib/lambda-java")  # where a derived image puts the jars of AWS's runtime interface client
CODE_DIRECTORY = "/var/task"  # not /tmp, which is often mounted without permission to execute
IDLE_SECONDS = 300


class CannotRun(Exception):
    """A reason why a function cannot run, which lasts until it is deployed again."""


def find(arn):
    """Returns the function, version or alias's version that an ARN names, or None."""
    _, _, _, region, account, _ = arn.split(":", 5)
    return lambda_svc._get_func_record_for_ref_in_scope(arn, account_id=account, region=region)[0]


@dataclasses.dataclass(frozen=True)
class Deployment:
    """Everything that decides how a function runs. A worker serves a single deployment."""

    settings: str  # part of the function's configuration, as JSON
    archive: bytes | None

    @classmethod
    def of(cls, function):
        names = "FunctionName Version Runtime Handler Timeout MemorySize Environment Layers".split()
        settings = {name: function["config"][name] for name in names if function["config"].get(name)}
        settings["FunctionArn"] = ":".join(function["config"]["FunctionArn"].split(":")[:7])  # without an alias
        return cls(json.dumps(settings), function.get("code_zip"))


def unpack(archive, root):
    """Extracts a zip file with its links. MiniStack has checked its size."""
    root.mkdir(exist_ok=True)
    with zipfile.ZipFile(io.BytesIO(archive)) as files:
        for entry in files.infolist():
            # resolve follows the links that earlier entries have created.
            path = (root / entry.filename.lstrip("/")).resolve()
            if not path.is_relative_to(root):
                raise CannotRun(f"its archive has the file {entry.filename!r}, which is outside the function's directory")
            (path if entry.is_dir() else path.parent).mkdir(parents=True, exist_ok=True)
            if stat.S_ISLNK(entry.external_attr >> 16):
                path.symlink_to(files.read(entry).decode())
            elif not entry.is_dir():
                path.write_bytes(files.read(entry))
                path.chmod(0o755)  # archives that were made on Windows have no permissions


def command_of(runtime, handler, task):
    """Returns the command line that starts a function's runtime in the directory task."""
    if runtime.startswith("python"):
        module, _, name = handler.rpartition(".")
        return [shutil.which(runtime) or sys.executable, "-B", "-u", RUNTIMES / "python/main.py", module.replace(".", "/") + ".py", name]

    if runtime.startswith("java"):
        if not (shutil.which("java") and any(JAVA_CLIENT.glob("*.jar"))):
            raise CannotRun(f'the image has no runtime for {runtime} (to add Java, see "queues help dev-image")')
        class_path = f"{JAVA_CLIENT}/*:.:lib/*:../opt/java/lib/*"
        return [shutil.which("java"), "-cp", class_path, "com.amazonaws.services.lambda.runtime.api.client.AWSLambda", handler]

    if runtime.startswith("nodejs"):
        for dot in re.finditer(r"\.", handler):  # both the file's name and the export may have dots
            for file in (handler[: dot.end()] + extension for extension in ("js", "mjs", "cjs")):
                if (task / file).is_file():
                    return [shutil.which("node"), "--enable-source-maps", RUNTIMES / "node/main.mjs", file, handler[dot.end() :]]
        raise CannotRun(f"its archive has no file for the handler {handler}")

    if runtime.startswith("provided"):
        return ["./bootstrap"]

    if runtime == "go1.x":
        program = (task / handler).read_bytes()
        if b"_LAMBDA_SERVER_PORT" in program and b"AWS_LAMBDA_RUNTIME_API" not in program:
            raise CannotRun("it must be built with aws-lambda-go 1.18 or later")
        return [f"./{handler}"]

    raise CannotRun(f"the image has no runtime for {runtime or 'container images'}")


class Worker(lambda_runtime.ProvidedWorker):
    """One process of a function. MiniStack serves its Runtime API, and starts the file bootstrap in its directory."""

    def __init__(self, deployment):
        config = json.loads(deployment.settings)
        if config.get("Runtime") and not deployment.archive:
            raise CannotRun("its archive was not found in S3, or it uses hot reloading, which the image does not support")
        parent = CODE_DIRECTORY if os.access(CODE_DIRECTORY, os.W_OK) else None
        self.directory = tempfile.TemporaryDirectory(dir=parent, ignore_cleanup_errors=True)
        root = Path(self.directory.name).resolve()
        if deployment.archive:
            unpack(deployment.archive, root / "task")
        for layer in filter(None, map(lambda_svc._resolve_layer_zip, config.get("Layers", []))):
            unpack(layer, root / "opt")
        (root / "node_modules").symlink_to("opt/nodejs/node_modules")  # unlike NODE_PATH, this also serves import
        command = command_of(config.get("Runtime", ""), config.get("Handler", ""), root / "task")
        (root / "bootstrap").write_text(f"#!/bin/sh\ncd task && exec {shlex.join(map(str, command))}\n")
        (root / "bootstrap").chmod(0o755)
        self.deployment = deployment
        super().__init__(config["FunctionName"], config, str(root))  # install makes MiniStack take a directory for the archive

    def _pump_output(self, stream, lines):
        with stream:
            while line := stream.readline(1 << 16):
                text = line.decode(errors="replace").rstrip()
                sys.stdout.write(f"[{self.func_name}] {text}\n")
                with contextlib.suppress(queue.Full):
                    lines.put_nowait(text)

    def _build_handler_class(self, *arguments):
        class RuntimeAPI(super()._build_handler_class(*arguments)):
            def parse_request(self):
                # If the container uses the host's network, a web page could take an event and report its success.
                if not super().parse_request():
                    return False
                if self.headers.get("Host", "").startswith("127.0.0.1") and "Origin" not in self.headers and "Sec-Fetch-Site" not in self.headers:
                    return True
                return self.send_error(403)

        return RuntimeAPI


def environment(variables, config, root):
    """Completes the variables that MiniStack gives to a custom runtime."""
    port = os.environ["GATEWAY_PORT"]
    endpoint = f"http://127.0.0.1:{port}"
    # LocalStack's functions reach it by these names, which may not resolve in this container.
    server = rf"http://(host\.docker\.internal|(s3\.|sqs\.[\w-]+\.)?localhost\.localstack\.cloud):{port}\b|https://sqs\.[\w-]+\.amazonaws\.com\b"
    variables = {name: re.sub(server, endpoint, value) if isinstance(value, str) else json.dumps(value) for name, value in variables.items()}
    defaults = {"LOCALSTACK_HOSTNAME": "127.0.0.1", "EDGE_PORT": port, "TZ": ":UTC", "AWS_LAMBDA_LOG_GROUP_NAME": "/aws/lambda/" + config["FunctionName"]}
    variables = defaults | variables | {"AWS_ENDPOINT_URL": endpoint, "_QUEUES_DEV_ENDPOINT": endpoint, "LAMBDA_TASK_ROOT": f"{root}/task"}
    for name, directories in [
        ("PATH", [f"{root}/opt/bin", os.environ["PATH"]]),
        ("LD_LIBRARY_PATH", [f"{root}/task/lib", f"{root}/opt/lib"]),
        ("PYTHONPATH", [f"{root}/opt/python", *map(str, Path(root).glob("opt/python/lib/*/site-packages"))]),
    ]:
        variables[name] = os.pathsep.join(filter(None, [*directories, variables.get(name)]))
    return variables


idle_workers = []
idle_lock = threading.Lock()


@contextlib.contextmanager
def running(deployment):
    """Lends a worker whose process has started, or raises the reason why there is none."""
    with idle_lock:
        worker = next((each for each in reversed(idle_workers) if each.deployment == deployment), None)
        if worker:
            idle_workers.remove(worker)
    worker = worker or Worker(deployment)
    try:
        lambda_runtime.ensure_spawned(worker)
        yield worker
    except lambda_runtime.RuntimeExitError as error:
        raise RuntimeError(f"{error}\n{error.log}") from error  # only the output has the reason
    finally:
        worker.last_used = time.time()
        with idle_lock:
            idle_workers.append(worker)


def stop_unneeded_workers():
    """Stops the idle workers whose function has changed or has not been called for a while."""
    current = {Deployment.of(each) for function in lambda_svc._functions.all_values() for each in (function, *function["versions"].values())}
    with idle_lock:
        unneeded = [each for each in idle_workers if each.deployment not in current or time.time() - each.last_used > IDLE_SECONDS]
        idle_workers[:] = [each for each in idle_workers if each not in unneeded]
    lambda_runtime.kill_workers(unneeded)
    for worker in unneeded:
        worker.directory.cleanup()


def execute(function, event, request_id):
    """Invokes a function. The result has no error only if the function has run and succeeded."""
    config = function["config"]
    if ((function.get("event_invoke_config") or {}).get("DestinationConfig") or {}).get("OnSuccess", {}).get("Destination"):
        warn_once("the function %s sends nothing to its destination for successes", config["FunctionName"])
    trace_id = f"Root=1-{int(time.time()):08x}-{os.urandom(12).hex()};Sampled=0"
    try:
        with running(Deployment.of(function)) as worker:
            result = worker.invoke(event, request_id, trace_id=trace_id, invoked_function_arn=config["FunctionArn"])
    except Exception as error:
        log.warning("the function %s was not invoked: %s", config["FunctionName"], error)
        return {"error": True, "body": {"errorType": "Runtime.Unknown", "errorMessage": f"The function cannot start: {error}"}}
    if result["status"] == "ok":
        return {"body": result["result"], "log": result["log"]}
    return {"error": True, "body": result["error_payload"], "log": result["log"]}


def install():
    lambda_svc._execute_function_warm = lambda_svc._execute_function_docker = execute
    lambda_svc._execute_function_provided_warm = lambda_svc._execute_function_provided = execute
    lambda_svc._provided_runtime_code_dir = lambda directory: directory
    lambda_svc.host_process_env = os.environ.copy  # the server has chosen these variables, such as those that trust its certificate
    provided_environment = lambda_svc._provided_worker_env
    lambda_svc._provided_worker_env = lambda config, root, port: environment(provided_environment(config, root, port), config, root)
    lambda_runtime._PROVIDED_INIT_TIMEOUT = 60  # instead of Lambda's 10 s, because a laptop may be busy
