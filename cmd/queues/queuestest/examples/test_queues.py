"""With queues on the PATH, run: python3 test_queues.py"""

import json
import subprocess
import unittest
import urllib.error
import urllib.request


class Queues:
    """A server on free ports that stops with the test. Give `endpoint` to boto3."""

    def __init__(self, test):
        command = "queues dev --listen 127.0.0.1:0 --admin 127.0.0.1:0 --log-format json"
        server = subprocess.Popen(command.split(), stderr=subprocess.PIPE, text=True)
        test.addCleanup(server.communicate)
        test.addCleanup(server.terminate)
        for line in server.stderr:
            if '"msg":"serving"' in line:
                ready = json.loads(line)
                self.endpoint, self.admin = ready["endpoint"], ready["admin"]
                return
            print(line, end="")
        test.fail("queues did not start")

    def sqs(self, action, **body):
        headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}"}
        return call(self.endpoint, body, headers)

    def bench(self, path, body=None):
        return call(f"http://{self.admin}/test/{path}", body, {})


def call(url, body, headers):
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(urllib.request.Request(url, data, headers)) as answer:
            return json.loads(answer.read() or "{}")
    except urllib.error.HTTPError as error:
        raise AssertionError(error.read().decode()) from None


class OrdersTest(unittest.TestCase):
    def test_an_order_comes_back_after_a_lost_delete(self):
        queues = Queues(self)
        url = queues.sqs("CreateQueue", QueueName="orders")["QueueUrl"]
        queues.sqs("SendMessage", QueueUrl=url, MessageBody="order 1")

        def consume():
            [message] = queues.sqs("ReceiveMessage", QueueUrl=url)["Messages"]
            queues.sqs("DeleteMessage", QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])

        queues.bench("faults", {"fault": "lost_delete", "queue": "orders", "count": 1})
        consume()
        queues.bench("clock", {"advance": "31s"})
        consume()

        queues.bench("queues/orders/wait?visible=0&inFlight=0")
        self.assertEqual(queues.bench("queues/orders/history")["received"], 2)


if __name__ == "__main__":
    unittest.main()
