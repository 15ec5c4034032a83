"""Copy cmd/queues/queuestest/python/pytest_queues.py beside this file. With queues on the PATH, run: pytest"""

pytest_plugins = ["pytest_queues"]  # or once, in conftest.py


def test_an_order_comes_back_after_a_lost_delete(queues):
    url = queues.sqs("CreateQueue", QueueName="orders")["QueueUrl"]
    queues.sqs("SendMessage", QueueUrl=url, MessageBody="order 1")

    # This stands in for your code, whose client is `boto3.client("sqs", **queues.config)`.
    def consume():
        [message] = queues.sqs("ReceiveMessage", QueueUrl=url)["Messages"]
        queues.sqs("DeleteMessage", QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])

    queues.inject("lost_delete", queue="orders", count=1)
    consume()
    queues.advance("31s")
    consume()

    assert queues.wait_empty("orders")["received"] == 2
