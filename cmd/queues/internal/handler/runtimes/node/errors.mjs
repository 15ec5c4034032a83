import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";

// A LoadError is a startup failure that the user must fix.
export class LoadError extends Error {}

// Returns how to install the packages of the AWS SDK that an error reports as missing, or "" if there are
// none. Projects often do not list them as dependencies.
export function missingSDKAdvice(message) {
  const missing = message.matchAll(/(?:Cannot find (?:module|package)|Could not resolve) ['"](aws-sdk|@aws-sdk\/[\w-]+)['"/]/g);
  const names = [...new Set(Array.from(missing, ([, name]) => name))].join(" ");
  return names && `Lambda provides the AWS SDK, but Queues does not: run "npm install --save-dev ${names}" in the project`;
}

// The temporary directory's random name identifies this runtime's stack frames, in both paths and URLs.
const runtimeDirectory = basename(fileURLToPath(new URL("../..", import.meta.url)));

function isRuntimeFrame(line) {
  const isFrame = /^\s+at /.test(line);
  return isFrame && (line.includes(runtimeDirectory) || /[ (]node:internal\/|new Promise \(<anonymous>\)/.test(line));
}

// Formats an error with its cause and properties, without the stack frames of this runtime and of Node.
export function describe(error) {
  const lines = [];
  for (const line of inspect(error).split("\n")) {
    if (!isRuntimeFrame(line)) {
      lines.push(line);
    } else if (line.endsWith(" {")) {
      lines[lines.length - 1] += " {"; // the properties begin after the last frame
    }
  }
  return lines.join("\n");
}
