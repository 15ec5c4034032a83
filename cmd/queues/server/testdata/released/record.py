"""Records the data of a released version, for released_data_test.go.

Run it from the repository's root. PostgreSQL 15 writes a dump that newer servers can load too:

    .ci/postgres 15 python3 cmd/queues/server/testdata/released/record.py BINARY VERSION

It writes VERSION.zip next to itself. Never replace the archive of a released version.
"""

import contextlib
import http.server
import json
import os
import pathlib
import queue
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import urllib.request

BINARY = os.path.abspath(sys.argv[1])
ARCHIVE = pathlib.Path(__file__).resolve().with_name(sys.argv[2])
QUEUE_ARN = "arn:aws:sqs:us-east-1:000000000000:"
TOPIC_ARN = "arn:aws:sns:us-east-1:000000000000:news"
SCHEMA = "recorded_schema"

QUEUES_FILE = """
owner: recorded
queues:
  standard: {attributes: {SqsManagedSseEnabled: false, VisibilityTimeout: 600}, tags: {team: shop}}
  ordered.fifo: {attributes: {ContentBasedDeduplication: true, VisibilityTimeout: 600}}
  source: {redrive: {deadLetterQueue: source-dead, maxReceiveCount: 1}}
  source-dead: {}
  moving: {redrive: {deadLetterQueue: moving-dead, maxReceiveCount: 1}}
  moving-dead: {}
  subscriber: {}
  pushed:
    subscription: {endpoint: "RECEIVER/push?key=k", headers: {X-Token: t}, batchSize: 1, retryDelaySeconds: 0}
topics:
  news:
    subscribers:
      - {queue: subscriber, raw: true, filter: {kind: [wanted]}, filterScope: MessageBody}
      - {url: "RECEIVER/topic"}
channels:
  team: {url: "RECEIVER/alarm"}
alarms:
  dead-letters: {queues: source-dead, metric: visible, above: 0, notify: [team]}
"""

posts = {"/topic": queue.Queue(), "/alarm": queue.Queue()}


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        posts[self.path].put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(204)
        self.end_headers()


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


API, ADMIN = free_address(), free_address()


def post(address, body, headers):
    return urllib.request.urlopen(urllib.request.Request(f"http://{address}", body.encode(), headers)).read()


def sqs(action, **fields):
    headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "AmazonSQS." + action}
    return json.loads(post(API, json.dumps(fields), headers) or "{}")


def send(name, body, **fields):
    sqs("SendMessage", QueueUrl=name, MessageBody=body, **fields)


def receive(name, **fields):
    return sqs("ReceiveMessage", QueueUrl=name, **fields).get("Messages")


def dead_letter(name, body):
    send(name, body)
    while receive(name, VisibilityTimeout=0):
        pass


def latest_task(name):
    return sqs("ListMessageMoveTasks", SourceArn=QUEUE_ARN + name)["Results"][0]


def wait_until(condition):
    for _ in range(600):
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.1)
    raise TimeoutError


def queues(*args):
    subprocess.run([BINARY, *args], check=True)


def fill():
    """Creates the state that the test expects, and returns the receipt handles by queue."""
    queues("apply", "queues.yaml", "--admin", ADMIN)
    token = posts["/topic"].get(timeout=60)["Token"]
    post(API, urllib.parse.urlencode({"Action": "ConfirmSubscription", "Version": "2010-03-31", "TopicArn": TOPIC_ARN, "Token": token}), {})
    post(ADMIN + "/api/queues/pushed/consumers/subscription/pause", "{}", {"Content-Type": "application/json"})
    send("pushed", "waiting")

    dead_letter("source", "moved")
    sqs("StartMessageMoveTask", SourceArn=QUEUE_ARN + "source-dead")
    wait_until(lambda: latest_task("source-dead")["Status"] == "COMPLETED")
    sqs("DeleteMessage", QueueUrl="source", ReceiptHandle=receive("source")[0]["ReceiptHandle"])
    dead_letter("source", "dead")
    posts["/alarm"].get(timeout=60)

    for body in ("acknowledged", "abandoned"):
        send("standard", body)
    for body in ("first", "second", "third"):
        send("ordered.fifo", body, MessageGroupId="g")
    handles = {name: receive(name)[0]["ReceiptHandle"] for name in ("standard", "ordered.fifo")}
    receive("standard")
    send("standard", "visible", MessageAttributes={"color": {"DataType": "String", "StringValue": "blue"}})
    send("standard", "delayed", DelaySeconds=900)

    for i in range(10):
        dead_letter("moving", str(i))
    sqs("StartMessageMoveTask", SourceArn=QUEUE_ARN + "moving-dead", MaxNumberOfMessagesPerSecond=1)
    wait_until(lambda: latest_task("moving-dead")["ApproximateNumberOfMessagesMoved"] > 0)
    return handles


@contextlib.contextmanager
def filled_server(manifest, *flags):
    """Starts and fills a server. Kills it afterwards, unless the caller has stopped it."""
    server = subprocess.Popen([BINARY, "serve", "--listen", API, "--admin", ADMIN, "--encryption-keys", "keys.yaml", *flags])
    try:
        wait_until(lambda: sqs("ListQueues") is not None)
        handles = fill()
        yield server
    finally:
        server.kill()
        server.wait()
    pathlib.Path(manifest).write_text(json.dumps({"stoppedMS": int(time.time() * 1000), "handles": handles}))


def record():
    receiver = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    pathlib.Path("queues.yaml").write_text(QUEUES_FILE.replace("RECEIVER", f"http://127.0.0.1:{receiver.server_port}"))

    # This server is killed, so the data directory includes a WAL.
    with filled_server("sqlite.json", "--data", "data"):
        queues("backup", "backup.db", "--admin", ADMIN)

    url = os.environ["QUEUES_TEST_POSTGRES"]
    with filled_server("postgres.json", "--store", url, "--store-schema", SCHEMA) as server:
        server.terminate()
        server.wait()
    pg_dump = os.path.join(os.environ["QUEUES_TEST_POSTGRES_BIN"], "pg_dump")
    dump = subprocess.check_output([pg_dump, "--inserts", "--no-owner", "--schema", SCHEMA, url], text=True)
    # The test loads the dump without psql, so it cannot run backslash commands.
    pathlib.Path("postgres.sql").write_text(re.sub(r"(?m)^\\.*\n", "", dump))


with tempfile.TemporaryDirectory() as directory:
    os.chmod(shutil.copy("engine/store/encryption/testdata/keys.yaml", directory), 0o600)
    os.chdir(directory)
    record()
    shutil.make_archive(str(ARCHIVE), "zip")
