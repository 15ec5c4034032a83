// The same resources as deploy.sh, and a bucket that notifies a queue, for the CDK.
const cdk = require("aws-cdk-lib");
const { aws_dynamodb: dynamodb, aws_lambda: lambda, aws_lambda_event_sources: sources, aws_s3: s3, aws_sns: sns, aws_sqs: sqs } = cdk;

const stack = new cdk.Stack(new cdk.App(), "Functions");
const bucket = new s3.Bucket(stack, "Bucket", { bucketName: "results" });
const table = new dynamodb.Table(stack, "Table", { tableName: "results", partitionKey: { name: "id", type: dynamodb.AttributeType.STRING } });
const failed = new sqs.Queue(stack, "Failed", { queueName: "failed" });
const timeout = cdk.Duration.seconds(20);

const runtimes = { python: lambda.Runtime.PYTHON_3_12, node: lambda.Runtime.NODEJS_22_X, go: lambda.Runtime.PROVIDED_AL2023 };
for (const [name, runtime] of Object.entries(runtimes)) {
  const queue = new sqs.Queue(stack, `${name}Queue`, { queueName: name, visibilityTimeout: timeout, deadLetterQueue: { queue: failed, maxReceiveCount: 1 } });
  const worker = new lambda.Function(stack, `${name}Function`, {
    functionName: name,
    runtime,
    timeout,
    handler: "index.handler",
    code: lambda.Code.fromAsset(`${name}.zip`),
    environment: { STORE: bucket.bucketName },
  });
  bucket.grantWrite(worker);
  table.grantWriteData(worker);
  worker.addEventSource(new sources.SqsEventSource(queue, { batchSize: 1 }));
  if (name === "python") {
    const news = new sns.Topic(stack, "News", { topicName: "news" });
    worker.addEventSource(new sources.SnsEventSource(news));
    news.addSubscription(new cdk.aws_sns_subscriptions.EmailSubscription("ops@example.com")); // stays pending until the stack is destroyed
    // The CDK implements both the notification and the deletion of the objects with custom resources.
    const uploads = new s3.Bucket(stack, "Uploads", { bucketName: "uploads", autoDeleteObjects: true, removalPolicy: cdk.RemovalPolicy.DESTROY });
    uploads.addObjectCreatedNotification(new cdk.aws_s3_notifications.SqsDestination(queue));
  }
}
