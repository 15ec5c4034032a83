"""A handler that calls boto3. The message "bad" fails at its first receive."""

import os

import boto3

sqs = boto3.client("sqs")


def handler(event, context):
    failures = []
    for record in event["Records"]:
        if record["body"] == "bad" and record["attributes"]["ApproximateReceiveCount"] == "1":
            failures.append({"itemIdentifier": record["messageId"]})
            continue
        url = os.environ.get("NEXT_URL") or sqs.get_queue_url(QueueName="forwarded")["QueueUrl"]
        sqs.send_message(QueueUrl=url, MessageBody=record["body"])
        print("handled", record["body"], "for", url)
    return {"batchItemFailures": failures}
