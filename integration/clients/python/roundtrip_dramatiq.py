"""Dramatiq with dramatiq-sqs: a worker in this process, and callers that wait for what its actors record."""

import base64
import queue
from importlib.metadata import version as version_of

import dramatiq
from botocore.config import Config
from dramatiq_sqs import SQSBroker

from steps import BODY, TOKEN_ENDPOINT, done, restart_server, same, step, version

version(f"{version_of('dramatiq')} (dramatiq-sqs {version_of('dramatiq-sqs')})")

broker = SQSBroker(dead_letter=True)
dramatiq.set_broker(broker)
seen = queue.Queue()


@dramatiq.actor(queue_name="jobs")
def keep(value):
    seen.put(value)


@dramatiq.actor(queue_name="jobs", max_retries=1, min_backoff=1000, max_backoff=1000)
def fail(value):
    seen.put(value)
    raise ValueError("the actor fails")


def wait(n):
    return [seen.get(timeout=60) for _ in range(n)]


def send_with(values, **options):
    """Sends through another broker, which has these options of boto3."""
    other = SQSBroker(**options)
    other.declare_queue("jobs")
    for value in values:
        other.enqueue(keep.message(value))


with step("send"):
    keep.send(BODY)

worker = dramatiq.Worker(broker, worker_threads=4)
worker.start()

with step("receive"):
    same("argument", wait(1), [BODY])

with step("many"):
    for i in range(20):
        keep.send(i)
    same("arguments", sorted(wait(20)), list(range(20)))

with step("delay"):
    keep.send_with_options(args=["later"], delay=1000)
    same("argument", wait(1), ["later"])

with step("dead-letter"):
    fail.send("poison")
    same("tries", wait(2), ["poison", "poison"])
    (message,) = broker.dead_letter_queues["jobs"].receive_messages(WaitTimeSeconds=20)
    same("arguments", dramatiq.Message.decode(base64.b64decode(message.body)).args, ("poison",))

with step("throttling"):
    send_with([1, 2], aws_access_key_id="limited", aws_secret_access_key="test", config=Config(retries={"max_attempts": 20}))
    same("arguments", sorted(wait(2)), [1, 2])

with step("endpoint-token"):
    send_with(["from a role"], endpoint_url=TOKEN_ENDPOINT, aws_access_key_id="ASIAUNKNOWN", aws_secret_access_key="secret", aws_session_token="session")
    same("argument", wait(1), ["from a role"])

with step("acknowledged"):
    broker.join("jobs", timeout=60)

with step("restart"):
    restart_server()
    keep.send("after")
    same("argument", wait(1), ["after"])

worker.stop()
done()
