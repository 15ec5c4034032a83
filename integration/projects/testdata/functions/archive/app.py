import os

import boto3
from boto3.dynamodb.conditions import Key

dynamodb = boto3.resource("dynamodb")
orders = dynamodb.Table(os.environ["ORDERS"])
totals = dynamodb.Table(os.environ["TOTALS"])
receipts = boto3.resource("s3").Bucket(os.environ["RECEIPTS"])

# This fails unless the resources exist before the function starts.
orders.load()


def handler(event, context):
    for record in event["Records"]:
        item = record["body"]
        orders.put_item(Item={"id": item, "customer": "ada"})
        totals.put_item(Item={"id": item})
        receipts.put_object(Key=item, Body=f"receipt for {item}".encode())

    found = orders.query(IndexName="byCustomer", KeyConditionExpression=Key("customer").eq("ada"))["Items"]
    print("orders:", *sorted(row["id"] for row in found))
    print("receipts:", *sorted(receipt.key for receipt in receipts.objects.all()))
