import { LoadError } from "./errors.mjs";
import { adaptQueueModule } from "./queue.mjs";

// Turns the user's module into a function (event, context) => promise of the result.
// This is the only place that knows what a module may export.
export async function handlerOf(module, exportName, file) {
  // Node does not find every export of a CommonJS module, but its default has them all.
  const root = lookUp(module, exportName) == null ? module.default : module;
  const exported = lookUp(root, exportName);
  if (typeof exported !== "function") {
    throw new LoadError(`${file} exports no function ${exportName}: ${remedy(module)}`);
  }
  const handler = exportName === "queue" ? await adaptQueueModule(root, file) : exported;
  return (event, context) => callLambdaHandler(handler, event, context);
}

function lookUp(module, exportName) {
  return exportName.split(".").reduce((parent, name) => parent?.[name], module);
}

function remedy(module) {
  const exports = { ...Object(module.default), ...module };
  const names = Object.keys(exports).filter((name) => typeof exports[name] === "function");
  return names.length > 0 ? `export it, or name one of ${names.join(", ")}` : "export it";
}

// A handler ends when its promise settles, when it calls back, or when it has nothing left to do.
function callLambdaHandler(handler, event, context) {
  let whenIdle;
  const onIdle = () => setImmediate(whenIdle); // which also keeps the process alive
  process.once("beforeExit", onIdle);

  const outcome = new Promise((resolve, reject) => {
    context.succeed = resolve;
    context.fail = reject;
    context.done = (error, result) => (error == null ? resolve(result) : reject(error));
    const callback = (error, result) => {
      if (error == null && context.callbackWaitsForEmptyEventLoop) {
        whenIdle = () => resolve(result);
      } else {
        context.done(error, result);
      }
    };

    const returned = handler(event, context, callback);
    if (typeof returned?.then === "function") {
      // Lambda takes this for a success, which would delete the messages.
      whenIdle ??= () => reject(new Error("the handler's promise never settled"));
      returned.then(resolve, reject);
    } else {
      // Other values are accidents, such as the timer that an arrow function returns.
      whenIdle ??= () => resolve(returned?.batchItemFailures ? returned : null);
    }
  });
  return outcome.finally(() => process.off("beforeExit", onIdle));
}
