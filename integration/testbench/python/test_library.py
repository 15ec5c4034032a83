"""Tests pytest_queues.py, which the Go tests copy beside this file."""

import datetime
import json
import os
import subprocess
import sys
import sysconfig

import boto3
import pytest

from pytest_queues import Queues, QueuesError, queues  # noqa: F401 (a fixture)


@pytest.fixture(autouse=True)
def shell(monkeypatch):
    """The settings of a developer's shell."""
    monkeypatch.setenv("QUEUES_STORE", "postgres://production.invalid")
    monkeypatch.setenv("QUEUES_LOG_LEVEL", "error")
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    monkeypatch.setenv("no_proxy", "example.com")


def python(script, **variables):
    subprocess.run([sys.executable, "-c", script], env={**os.environ, **variables}, check=True)


def test_every_call():
    with Queues(["--region", "eu-west-1", "--account", "111122223333"]) as queues:
        sqs = boto3.client("sqs", **queues.config)
        url = sqs.create_queue(QueueName="orders")["QueueUrl"]
        assert url == f"{queues.endpoint}/111122223333/orders"

        queues.freeze()
        begun = queues.now()
        queues.inject("late", delay=datetime.timedelta(minutes=1))
        sqs.send_message(QueueUrl=url, MessageBody="salt & pepper")
        queues.clear_faults()
        queues.advance(datetime.timedelta(seconds=20))
        run = queues.run_clock(queue="orders", until={"visible": 1, "in_flight": 0}, handler_time="0s", timeout="1m")
        assert run["moved"] == "40s"
        assert queues.now() - begun == datetime.timedelta(minutes=1)
        assert not queues.unfreeze()["frozen"]

        # Older versions of boto3 do not read the endpoint's variable themselves.
        client = "boto3.client('sqs', endpoint_url=os.environ['AWS_ENDPOINT_URL_SQS'])"
        python(f"import boto3, os\n{client}.send_message(QueueUrl='{url}', MessageBody='child')", **queues.env)
        queues.wait("orders", visible=2, in_flight=0)
        [message] = queues.wait_for_messages("orders", body=["salt &", "pepper"])
        assert message["body"] == "salt & pepper"
        assert len(queues.history("orders", limit=1)["events"]) == 1

        with pytest.raises(QueuesError, match="^Waited 0s.*Saw visible=2") as failure:
            queues.wait_empty(url, timeout=datetime.timedelta())
        assert (failure.value.status, failure.value.code) == (417, "timeout")
        queues.reset(keep_queues=True)
        queues.wait_empty("orders")
        queues.reset()
        with pytest.raises(QueuesError, match="QueueDoesNotExist"):
            queues.sqs("GetQueueUrl", QueueName="orders")


def test_the_fixture_sets_the_endpoint_variables(queues):
    assert os.environ["AWS_ENDPOINT_URL_SQS"] == os.environ["AWS_ENDPOINT_URL_SNS"] == queues.endpoint


def test_the_log_is_read_to_its_end_and_a_stop_removes_the_data():
    queues = Queues(["--log-level", "debug"])
    [data] = [json.loads(line)["data"] for line in queues.log.splitlines() if '"serving"' in line]
    assert os.path.exists(data)
    for _ in range(500):  # more than a pipe holds
        queues.sqs("ListQueues")
    queues.stop()
    assert not os.path.exists(data)
    assert len(queues.log.splitlines()) == 200
    assert '"msg":"stopping"' in queues.log
    queues.stop()


def test_a_failed_start_shows_the_servers_error():
    with pytest.raises(QueuesError, match="none.yaml: no such file"):
        Queues(["--config", "none.yaml"])
    with pytest.raises(QueuesError, match="No such file.*QUEUES_TEST_BINARY"):
        Queues(binary="./none")


def test_a_forgotten_stop_does_not_hang():
    python("import pytest_queues\npytest_queues.Queues()")


def test_a_failed_test_shows_the_log(tmp_path):
    (tmp_path / "test_it.py").write_text("def test(queues):\n    assert False")
    command = [sys.executable, "-m", "pytest", "-p", "pytest_queues", tmp_path]
    assert '"msg":"serving"' in subprocess.run(command, capture_output=True, text=True).stdout


def test_unittest_needs_no_pytest():
    python(
        """
import sys, unittest
sys.modules["pytest"] = None
from pytest_queues import Queues

class Test(unittest.TestCase):
    def test(self):
        queues = Queues()
        self.addCleanup(queues.stop)
        self.assertTrue(queues.freeze()["frozen"])

unittest.main()
"""
    )


def test_the_binary_is_the_option_the_variable_or_the_packages_own(monkeypatch, tmp_path):
    for name in ["queues", "variable", "option"]:
        (tmp_path / name).write_text(f"#!/bin/sh\necho I am {name} >&2")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setattr(sysconfig, "get_path", {"scripts": tmp_path}.get)
    with pytest.raises(QueuesError, match="I am queues"):
        Queues()
    monkeypatch.setenv("QUEUES_TEST_BINARY", str(tmp_path / "variable"))
    with pytest.raises(QueuesError, match="I am variable"):
        Queues()
    with pytest.raises(QueuesError, match="I am option"):
        Queues(binary=tmp_path / "option")
