"""Stores each message in S3 and DynamoDB, together with the release that the test adds to the archive."""

import os
from pathlib import Path

import boto3


def handler(event, context):
    release = Path("release").read_text()
    for record in event["Records"]:
        body = record["Sns"]["Message"] if "Sns" in record else record["body"]
        if body == "fail":
            raise RuntimeError("as asked")
        key = f"{context.function_name}/{body}"
        boto3.client("dynamodb").put_item(TableName=os.environ["STORE"], Item={"id": {"S": key}, "release": {"S": release}})
        boto3.client("s3").put_object(Bucket=os.environ["STORE"], Key=key, Body=release)
        print("stored", key)
