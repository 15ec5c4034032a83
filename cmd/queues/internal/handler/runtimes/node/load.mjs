import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "./bundle.mjs";
import { describe, LoadError } from "./errors.mjs";

const missingModule = ["ERR_MODULE_NOT_FOUND", "MODULE_NOT_FOUND"];

// Imports the user's file, as an ES module or as CommonJS.
export async function load(file, needsBundle) {
  const path = needsBundle ? await bundle(file) : resolve(file);
  try {
    return await import(pathToFileURL(path));
  } catch (error) {
    if (missingModule.includes(error?.code)) {
      const [reason] = error.message.split("\n");
      throw new LoadError(`${file} cannot be loaded: ${reason}: run npm install, or correct the import`);
    }
    if (error instanceof SyntaxError) {
      throw new LoadError(`${file} cannot be loaded:\n${describe(error).includes("^") ? describe(error) : locate(path, error)}`);
    }
    throw error;
  }
}

// The syntax error of an ES module does not say where it is. Node prints that only for an
// error that nobody catches, so another process must run into it. A module with such an
// error never begins to run.
function locate(path, error) {
  const wasRunning = describe(error).includes("\n    at ");
  if (wasRunning) {
    return describe(error);
  }
  const { stderr } = spawnSync(process.execPath, [path], { encoding: "utf8", timeout: 10_000 });
  const [report] = (stderr ?? "").split("\n    at ");
  return report.includes("SyntaxError") ? report : describe(error);
}
