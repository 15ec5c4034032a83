import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";

// A LoadError says why the handler cannot run until the user changes something.
export class LoadError extends Error {}

// The name of the temporary folder is random, and the same in a path and in a URL.
const ownFolder = basename(fileURLToPath(new URL("../..", import.meta.url)));

function isForeignFrame(line) {
  const isFrame = /^\s+at /.test(line);
  return isFrame && (line.includes(ownFolder) || /[ (]node:internal\/|new Promise \(<anonymous>\)/.test(line));
}

// Returns an error with its cause and properties, without the frames of this runtime and of Node.
export function describe(error) {
  const lines = [];
  for (const line of inspect(error).split("\n")) {
    if (!isForeignFrame(line)) {
      lines.push(line);
    } else if (line.endsWith(" {")) {
      lines[lines.length - 1] += " {"; // the properties begin after the last frame
    }
  }
  return lines.join("\n");
}
