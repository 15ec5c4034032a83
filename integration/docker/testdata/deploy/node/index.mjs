// The same function as index.py. Its archive has no SDK, because Lambda provides one.
import { readFileSync } from "node:fs";
import { DynamoDBClient } from "@aws-sdk/client-dynamodb";
import { PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { DynamoDBDocumentClient, PutCommand } from "@aws-sdk/lib-dynamodb";

const release = readFileSync("release", "utf8");
const tables = DynamoDBDocumentClient.from(new DynamoDBClient());
const s3 = new S3Client();

export async function handler(event, context) {
  for (const { body } of event.Records) {
    if (body === "fail") {
      throw new Error("as asked");
    }
    const id = `${context.functionName}/${body}`;
    await tables.send(new PutCommand({ TableName: process.env.STORE, Item: { id, release } }));
    await s3.send(new PutObjectCommand({ Bucket: process.env.STORE, Key: id, Body: release }));
    console.log("stored", id);
  }
}
