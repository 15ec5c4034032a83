// A handler on AWS's Powertools. The message "bad" fails at its first receive.
import { BatchProcessor, EventType, processPartialResponse, SqsFifoPartialProcessorAsync } from "@aws-lambda-powertools/batch";
import { Logger } from "@aws-lambda-powertools/logger";

const logger = new Logger();

async function process({ body, attributes }) {
  if (body === "bad" && attributes.ApproximateReceiveCount === "1") {
    throw new Error("as asked");
  }
  logger.info(`handled ${body}`);
}

export async function handler(event, context) {
  logger.addContext(context);
  const isFIFO = event.Records[0].eventSourceARN.endsWith(".fifo");
  const processor = isFIFO ? new SqsFifoPartialProcessorAsync() : new BatchProcessor(EventType.SQS);
  return processPartialResponse(event, process, processor, { context });
}
