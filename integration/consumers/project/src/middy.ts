// A handler on middy, in TypeScript. The message "bad" fails at its first receive.
import middy from "@middy/core";
import partialBatchFailure from "@middy/sqs-partial-batch-failure";

type SQSRecord = { body: string; attributes: { ApproximateReceiveCount: string } };

async function process({ body, attributes }: SQSRecord) {
  if (body === "bad" && attributes.ApproximateReceiveCount === "1") {
    throw new Error("as asked");
  }
  console.log(`handled ${body}`);
}

export const handler = middy()
  .use(partialBatchFailure())
  .handler((event: { Records: SQSRecord[] }) => Promise.allSettled(event.Records.map(process)));
