// A Lambda function that prints each batch, and does what its messages say.
import { writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

export async function handler({ Records }) {
  const seen = Records.map((m) => `${m.body}#${m.attributes.ApproximateReceiveCount}`);
  writeSync(1, `batch ${seen.join(" ")}\n`);
  if (Records.some((m) => m.body === "throw")) throw new Error("as asked");
  if (Records.some((m) => m.body === "crash")) process.exit(3);
  if (seen.includes("hang#1")) await setTimeout(3_600_000);
  return { batchItemFailures: Records.filter((m) => m.body === "part").map((m) => ({ itemIdentifier: m.messageId })) };
}
