import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "./bundle.mjs";
import { describe, LoadError, missingSDKAdvice } from "./errors.mjs";

const missingModule = ["ERR_MODULE_NOT_FOUND", "MODULE_NOT_FOUND"];

// Imports the user's file, as an ES module or as CommonJS.
export async function load(file, needsBundle) {
  const path = needsBundle ? await bundle(file) : resolve(file);
  try {
    return await importHandler(path);
  } catch (error) {
    if (missingModule.includes(error?.code)) {
      const [reason] = error.message.split("\n");
      const isInLayer = /^Cannot find module '\/opt\//.test(reason);
      const advice = isInLayer ? "Queues does not install layers, so put the layer's files in /opt" : "run npm install, or correct the import";
      throw new LoadError(`${file} cannot be loaded: ${reason}: ${missingSDKAdvice(reason) || advice}`);
    }
    if (error instanceof SyntaxError) {
      throw new LoadError(`${file} cannot be loaded:\n${describe(error).includes("^") ? describe(error) : describeSyntaxError(path, error)}`);
    }
    throw error;
  }
}

// Lambda gets only the function's directory, so a "type": "module" in a package.json above it has
// no effect there. For example, the CDK writes CommonJS bundles into a project of ES modules.
async function importHandler(path) {
  try {
    return await import(pathToFileURL(path));
  } catch (error) {
    const isCommonJS = error instanceof ReferenceError && error.message.includes("in ES module scope");
    if (!isCommonJS || !path.endsWith(".js") || !lacksOwnPackage(path)) {
      throw error;
    }
  }
  const require = createRequire(path);
  const standardLoader = require.extensions[".js"];
  require.extensions[".js"] = (module, file) =>
    lacksOwnPackage(file) ? module._compile(readFileSync(file, "utf8"), file) : standardLoader(module, file);
  const exports = require(path);
  return { default: exports, ...exports };
}

// Reports whether a file is in the function's directory, and no package.json in that directory applies to it.
function lacksOwnPackage(file) {
  const root = process.cwd() + sep;
  for (let directory = dirname(file); (directory + sep).startsWith(root); directory = dirname(directory)) {
    if (existsSync(join(directory, "package.json"))) {
      return false;
    }
  }
  return file.startsWith(root);
}

// Formats a syntax error with its source location. For an ES module, Node prints the location only if the
// error is uncaught, so this loads the file in a child process. That is safe because a module with a
// syntax error never runs.
function describeSyntaxError(path, error) {
  const wasRunning = describe(error).includes("\n    at ");
  if (wasRunning) {
    return describe(error);
  }
  const { stderr } = spawnSync(process.execPath, [path], { encoding: "utf8", timeout: 10_000 });
  const [report] = (stderr ?? "").split("\n    at ");
  return report.includes("SyntaxError") ? report : describe(error);
}
