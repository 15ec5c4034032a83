"""aiobotocore, which has botocore's models but aiohttp's connections."""

import asyncio
import json

import aiobotocore
from aiobotocore.config import AioConfig
from aiobotocore.session import get_session

from steps import ATTRIBUTES, BODY, ENDPOINT, TOKEN_ENDPOINT, done, md5, md5_of_attributes, restart_server, same, step, version

JOBS = ENDPOINT + "/000000000000/jobs"
SENT = {
    name: {"DataType": kind, ("BinaryValue" if kind.startswith("Binary") else "StringValue"): value}
    for name, (kind, value) in ATTRIBUTES.items()
}


async def raised(kind, call):
    try:
        await call
    except kind as err:
        return err
    raise AssertionError(f"no {kind.__name__} was raised")


async def check(session, sqs):
    async def receive(url=JOBS, wait=20, **more):
        out = await sqs.receive_message(QueueUrl=url, WaitTimeSeconds=wait, MaxNumberOfMessages=10,
                                        AttributeNames=["All"], MessageAttributeNames=["All"], **more)
        return out.get("Messages", [])

    async def take():
        (message,) = await receive()
        await sqs.delete_message(QueueUrl=JOBS, ReceiptHandle=message["ReceiptHandle"])
        return message

    async def in_flight():
        name = "ApproximateNumberOfMessagesNotVisible"
        return (await sqs.get_queue_attributes(QueueUrl=JOBS, AttributeNames=[name]))["Attributes"][name]

    with step("send"):
        await sqs.create_queue(QueueName="jobs")
        sent = await sqs.send_message(QueueUrl=JOBS, MessageBody=BODY, MessageAttributes=SENT)
        same("digests", (sent["MD5OfMessageBody"], sent["MD5OfMessageAttributes"]), (md5(BODY), md5_of_attributes(ATTRIBUTES)))

    with step("receive"):
        (message,) = await receive()
        same("message", (message["Body"], message["MessageAttributes"]), (BODY, SENT))

    with step("visibility"):
        for seconds in 600, 0:
            await sqs.change_message_visibility(QueueUrl=JOBS, ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=seconds)
        same("receive count", (await take())["Attributes"]["ApproximateReceiveCount"], "2")

    with step("batch"):
        await sqs.send_message_batch(QueueUrl=JOBS, Entries=[{"Id": str(i), "MessageBody": str(i)} for i in range(10)])
        got = await receive()
        same("bodies", sorted(m["Body"] for m in got), [str(i) for i in range(10)])
        await sqs.delete_message_batch(QueueUrl=JOBS, Entries=[{"Id": m["Body"], "ReceiptHandle": m["ReceiptHandle"]} for m in got])
        same("in flight", await in_flight(), "0")

    with step("long-poll"):
        poll = asyncio.create_task(take())
        await asyncio.sleep(0.5)
        await sqs.send_message(QueueUrl=JOBS, MessageBody="wake up")
        same("body", (await poll)["Body"], "wake up")

    with step("cut-off"):
        await raised(asyncio.TimeoutError, asyncio.wait_for(receive(), 1))
        await in_flight()  # a busy server sees the cut no later than this
        await sqs.send_message(QueueUrl=JOBS, MessageBody="next")
        same("receive count", (await take())["Attributes"]["ApproximateReceiveCount"], "1")

    with step("dead-letter"):
        dead = (await sqs.create_queue(QueueName="dead"))["QueueUrl"]
        policy = json.dumps({"deadLetterTargetArn": "arn:aws:sqs:us-east-1:000000000000:dead", "maxReceiveCount": 1})
        source = (await sqs.create_queue(QueueName="source", Attributes={"RedrivePolicy": policy}))["QueueUrl"]
        await sqs.send_message(QueueUrl=source, MessageBody="poison")
        same("receives", [len(await receive(source, wait=0, VisibilityTimeout=0)) for _ in range(2)], [1, 0])
        same("bodies", [m["Body"] for m in await receive(dead)], ["poison"])

    with step("missing-queue"):
        await raised(sqs.exceptions.QueueDoesNotExist, sqs.get_queue_url(QueueName="nothing"))

    with step("throttling"):
        async with session.create_client("sqs", aws_access_key_id="limited", aws_secret_access_key="test",
                                         config=AioConfig(retries={"max_attempts": 0})) as limited:
            answers = await asyncio.gather(*(limited.get_queue_url(QueueName="jobs") for _ in range(20)), return_exceptions=True)
            same("errors", {type(a) for a in answers if isinstance(a, Exception)}, {limited.exceptions.RequestThrottled})

    with step("restart"):
        await sqs.send_message(QueueUrl=JOBS, MessageBody="before")
        restart_server()
        same("body", (await take())["Body"], "before")

    with step("endpoint-token"):
        async with session.create_client("sqs", endpoint_url=TOKEN_ENDPOINT, aws_access_key_id="ASIAUNKNOWN",
                                         aws_secret_access_key="secret", aws_session_token="session") as role:
            await role.send_message(QueueUrl=(await role.get_queue_url(QueueName="jobs"))["QueueUrl"], MessageBody="from a role")
        same("body", (await take())["Body"], "from a role")


async def main():
    session = get_session()
    async with session.create_client("sqs") as sqs:
        await check(session, sqs)


version(aiobotocore.__version__)
asyncio.run(main())
done()
