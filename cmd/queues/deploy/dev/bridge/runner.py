"""Runs a deployed Lambda function for one queue, or for its topics, with "queues run"."""

import collections
import contextlib
import dataclasses
import io
import logging
import os
import platform
import re
import shutil
import stat
import subprocess
import sys
import sysconfig
import tempfile
import threading
import time
import urllib.parse
import uuid
import zipfile
from pathlib import Path

import requests

log = logging.getLogger("bridge")

NOBODY = 65534
CODE_DIRECTORY = "/var/task"  # not /tmp, which is often mounted without permission to execute
MAX_UNPACKED_BYTES = 262144000  # Lambda's quota
HEARTBEAT_SECONDS = 3

# The latest log events that nobody has read yet, by account, region and function name.
unread_output = collections.defaultdict(lambda: collections.deque(maxlen=1000))


class CannotRun(Exception):
    """A reason why a function cannot run, which lasts until it is deployed again."""


@dataclasses.dataclass(frozen=True)
class Job:
    """Everything that decides how a function runs. The function restarts when its job changes."""

    name: str
    region: str
    account: str
    queue: str | None  # None for the function's topics
    flags: tuple[str, ...] = ()  # the mapping's settings, as flags of "queues run"
    runtime: str = ""
    handler: str = ""
    timeout: int = 3  # seconds
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    layers: tuple[str, ...] = ()
    archive: bytes = b""
    problem: str = ""  # why the function cannot run, if that is known in advance

    def source(self):
        return f"the queue {self.queue}" if self.queue else "its topics"

    def advice(self):
        """Returns the way to run the function outside the container."""
        source = self.queue or f"{self.name} --topics"
        program = f"--handler {self.handler}" if self.runtime.startswith(("python", "nodejs")) else "-- COMMAND"
        return f'publish port 9325 and run it on the host with "queues run {source} --region {self.region} {program}"'

    def command(self):
        """Returns the command line, which must run in the directory of the unpacked archive."""
        flags = [f"--region={self.region}", f"--account={self.account}", f"--timeout={self.timeout}s", f"--grace={self.timeout}s", *self.flags]
        executable = []
        if self.runtime.startswith("python"):
            flags += ["--runtime=python", f"--handler={self.handler}"]
        elif self.runtime.startswith("nodejs"):
            flags += ["--runtime=node", f"--handler={self.handler}"]
        elif self.runtime.startswith("provided"):
            executable = ["./bootstrap"]
        elif self.runtime == "go1.x":
            executable = [f"./{self.handler}"]
        else:
            raise CannotRun(f"the image has no runtime for {self.runtime or 'container images'}")
        if "QUEUES_SERVER" not in os.environ:
            raise CannotRun("the server's admin port is turned off")
        if self.queue is None:
            flags.append("--topics")
        return ["queues", "run", "--table", f"--server={os.environ['QUEUES_SERVER']}", *flags, "--", self.queue or self.name, *executable]

    def environment(self):
        """Returns the function's variables, without the container's. "queues run" adds Lambda's and the endpoint."""
        path = os.pathsep.join(filter(None, [os.environ["PATH"], self.variables.get("PATH")]))
        port = os.environ["MOTO_PORT"]
        # LocalStack's functions reach it by these names, which may not resolve in this container.
        server = rf"http://(host\.docker\.internal|(s3\.|sqs\.[\w-]+\.)?localhost\.localstack\.cloud):{port}\b"
        variables = {name: re.sub(server, f"http://127.0.0.1:{port}", value) for name, value in self.variables.items()}
        defaults = {"LANG": "C.UTF-8", "HOME": "/tmp", "LOCALSTACK_HOSTNAME": "127.0.0.1", "EDGE_PORT": port}
        return {**defaults, **variables, "PATH": path, "_HANDLER": self.handler}


def unpack(archive, directory):
    """Extracts a zip file. It raises ValueError instead of writing outside the directory or exceeding Lambda's quota."""
    root = Path(directory).resolve()
    with zipfile.ZipFile(io.BytesIO(archive)) as files:
        # zipfile reads no more than an entry's declared size.
        if sum(entry.file_size for entry in files.infolist()) > MAX_UNPACKED_BYTES:
            raise ValueError(f"the unzipped size must be smaller than {MAX_UNPACKED_BYTES} bytes")
        for entry in files.infolist():
            # resolve follows the links that earlier entries have created.
            path = (root / entry.filename.lstrip("/")).resolve()
            if not path.is_relative_to(root):
                raise ValueError(f"{entry.filename!r} is outside the function's directory")
            (path if entry.is_dir() else path.parent).mkdir(parents=True, exist_ok=True)
            if entry.is_dir():
                continue
            with files.open(entry) as content:
                if stat.S_ISLNK(entry.external_attr >> 16):
                    path.symlink_to(content.read(os.pathconf(root, "PC_PATH_MAX")).decode())
                    continue
                with path.open("wb") as file:
                    shutil.copyfileobj(content, file)
            path.chmod(0o755)  # archives that were made on Windows have no permissions
    root.chmod(0o755)


def check_go_library(executable):
    """Rejects a program that waits for the RPC calls of the go1.x runtime, and cannot use the Runtime API."""
    content = executable.read_bytes() if executable.is_file() else b""
    if b"_LAMBDA_SERVER_PORT" in content and b"AWS_LAMBDA_RUNTIME_API" not in content:
        raise CannotRun("it must be built with aws-lambda-go 1.18 or later")


def foreign_packages(directory):
    """Returns the names of the packages with compiled modules that were built only for another Python or platform."""
    suffix = sysconfig.get_config_var("EXT_SUFFIX")
    return sorted(
        {
            path.relative_to(directory).parts[0].split(".")[0]
            for path in Path(directory).rglob("*.cp*")
            if (match := re.fullmatch(r"(\w+)\.cp(ython-)?\d.*\.(so|pyd)", path.name)) and not path.with_name(match[1] + suffix).exists()
        }
    )


def call_admin(method, path, namespace="", **options):
    """Calls the server's admin API and returns its JSON response. namespace is "REGION,ACCOUNT"."""
    url = f"http://{os.environ['QUEUES_SERVER']}/api/{path}"
    with requests.Session() as session:
        session.trust_env = False  # ignores the container's proxy
        response = session.request(method, url, params={"in": namespace or None, **options.pop("params", {})}, timeout=10, **options)
    response.raise_for_status()
    return response.json()


def subscribed_functions():
    """Returns the ARNs of the functions that are subscribed to any topic. moto does not see calls to SNS."""
    arns = set()
    for space in call_admin("GET", "server")["namespaces"]:
        namespace = f"{space['region']},{space['account']}"
        page = {"next": ""} if space.get("topics") else {}
        while "next" in page:
            page = call_admin("GET", "topics", namespace, params={"after": page["next"] or None})
            for topic in page["topics"]:
                is_truncated = topic["subscriptionCount"] > len(topic["subscribers"])
                if is_truncated or any(subscriber["protocol"] == "lambda" for subscriber in topic["subscribers"]):
                    subscriptions = call_admin("GET", f"topics/{urllib.parse.quote(topic['name'])}", namespace)["subscriptions"]
                    arns.update(each["endpoint"] for each in subscriptions if each["protocol"] == "lambda")
    return arns


class Runner(threading.Thread):
    """Keeps a job running until stop is called, or else tells the user why it cannot run."""

    def __init__(self, job):
        super().__init__(daemon=True)
        self.job = job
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
        try:
            if self.job.problem:
                raise CannotRun(self.job.problem)
            command = self.job.command()
            parent = CODE_DIRECTORY if os.access(CODE_DIRECTORY, os.W_OK) else None
            with tempfile.TemporaryDirectory(dir=parent, ignore_cleanup_errors=True) as directory:
                try:
                    unpack(self.job.archive, directory)
                except Exception as error:  # each compression method has its own exceptions
                    raise CannotRun(f"its archive cannot be unpacked ({error})") from error
                if self.job.runtime == "go1.x":
                    check_go_library(Path(directory, command[-1]))
                self.keep_running(command, directory)
        except (CannotRun, OSError, ValueError) as error:
            self.report(str(error), seconds=float("inf"))

    def keep_running(self, command, directory):
        if self.job.layers:
            log.warning("the function %s runs without its layers; add their files to its archive if it needs them", self.job.name)
        reason = "it has stopped, and the container's log has the reason"
        # This is only a warning, because many packages also work without their compiled modules.
        if self.job.runtime.startswith("python") and (packages := foreign_packages(directory)):
            version = sysconfig.get_python_version()
            problem = (
                f"the compiled modules of {', '.join(packages)} were not built for the image's Python; if it needs them, package it with "
                f'"pip install --python-version {version} --platform manylinux2014_{platform.machine()} --only-binary :all: --target DIRECTORY"'
            )
            log.warning("the function %s may fail, because %s", self.job.name, problem)
            reason += f". Note that {problem}"
        delay = 10
        while not self.stopped.is_set():
            self.run_once(command, directory)
            self.report(reason, seconds=delay)
            delay *= 2

    def run_once(self, command, directory):
        # moto is root only if it may use Docker, which functions may not.
        user = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.getuid() == 0 else {}
        with self.starting:
            if self.stopped.is_set():
                return
            self.process = subprocess.Popen(
                command, cwd=directory, env=self.job.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **user
            )
        with self.process:
            while line := self.process.stdout.readline(1 << 16):
                text = line.decode(errors="replace").rstrip()
                sys.stdout.write(f"[{self.job.name}] {text}\n")
                unread_output[self.job.account, self.job.region, self.job.name].append({"timestamp": int(time.time() * 1000), "message": text})

    def report(self, reason, seconds):
        """Logs why the function does not run, and shows that on its queue for some seconds or until stop is called.

        The notice belongs to a worker that never asks for messages. A topic has its own notice for a function without workers.
        """
        if self.stopped.is_set():
            return
        job = self.job
        text = f"function {job.name} does not receive the messages of {job.source()}, because {reason}. Deploy a change, or {job.advice()}."
        log.warning("the %s", text)
        worker = {"name": job.queue, "format": "function", "target": job.name, "problem": f"The {text}"}
        path = f"workers/{uuid.uuid4()}"

        def call(method, **options):
            # The queue may not exist yet.
            with contextlib.suppress(requests.RequestException):
                if job.queue and "QUEUES_SERVER" in os.environ:
                    call_admin(method, path, f"{job.region},{job.account}", **options)

        deadline = time.monotonic() + seconds
        call("PUT", json=worker)
        while not self.stopped.wait(HEARTBEAT_SECONDS) and time.monotonic() < deadline:
            call("PUT", json=worker)
        call("DELETE", json={})
