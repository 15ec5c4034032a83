import { App, Duration, NestedStack, Stack } from "aws-cdk-lib";
import { AttributeType, Table, TableV2 } from "aws-cdk-lib/aws-dynamodb";
import { Code, Function, Runtime } from "aws-cdk-lib/aws-lambda";
import { SqsEventSource } from "aws-cdk-lib/aws-lambda-event-sources";
import { Bucket } from "aws-cdk-lib/aws-s3";
import { Queue } from "aws-cdk-lib/aws-sqs";

const app = new App();
const env = { account: "111122223333", region: "eu-west-1" };
const key = (name) => ({ partitionKey: { name, type: AttributeType.STRING } });

// A TableV2 is an AWS::DynamoDB::GlobalTable.
const data = new Stack(app, "Data", { env });
const orders = new TableV2(data, "Orders", { ...key("id"), globalSecondaryIndexes: [{ indexName: "byCustomer", ...key("customer") }] });

const shop = new Stack(app, "Shop", { env });
const totals = new Table(shop, "Totals", key("id"));
const receipts = new Bucket(new NestedStack(shop, "Files"), "Receipts");
new Function(shop, "Archive", {
  code: Code.fromAsset("archive"),
  handler: "app.handler",
  runtime: Runtime.PYTHON_3_13,
  timeout: Duration.seconds(120),
  environment: { ORDERS: orders.tableName, TOTALS: totals.tableName, RECEIPTS: receipts.bucketName },
  events: [new SqsEventSource(new Queue(shop, "Jobs", { queueName: "jobs", visibilityTimeout: Duration.seconds(120) }))],
});
