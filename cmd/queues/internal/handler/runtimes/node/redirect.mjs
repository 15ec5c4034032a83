// Keeps a function's HTTP requests from reaching AWS. Endpoint variables are not enough, because version 2
// of the SDK ignores them, and version 3 prefers the host of a queue URL.
//
// Connections are redirected instead of requests. That covers fetch and every HTTP library, and it keeps
// the Host header, which is signed and may name a bucket.
import { readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import tls from "node:tls";

// Matches the hosts of AWS's endpoints, and of Lambda's function URLs.
const awsHost = new RegExp(readFileSync(new URL("../aws-hosts.txt", import.meta.url), "utf8").trim(), "i");

// Sends connections for AWS's hosts to the service's own endpoint variable, or else to serverURL.
export function redirectFromAWS(serverURL) {
  // Databases use other ports. The server adds its own port to the queue URLs that it returns.
  const httpPorts = [80, 443, portOf(new URL(serverURL))];
  const reported = new Set();

  // Returns the address that replaces host and port, or undefined to leave the connection alone.
  function targetOf(host, port) {
    if (!awsHost.test(host) || !httpPorts.includes(Number(port))) {
      return undefined;
    }
    const ofService = host.split(".").map((label) => process.env[`AWS_ENDPOINT_URL_${label.toUpperCase()}`]);
    const url = new URL(ofService.findLast(Boolean) ?? serverURL);
    if (awsHost.test(url.hostname)) {
      return undefined; // the user has asked for AWS
    }
    if (!reported.has(host)) {
      reported.add(host);
      console.error(`Requests for ${host} go to ${url.origin} instead of AWS.`);
    }
    return { host: url.hostname.replace(/^\[|\]$/g, ""), port: portOf(url), usesTLS: url.protocol === "https:" };
  }

  const connectTCP = net.Socket.prototype.connect;
  net.Socket.prototype.connect = function (...args) {
    const { options, callback } = parseArguments(args.flat()); // net.connect passes one array
    const target = targetOf(options.host, options.port);
    return target ? connectTCP.call(this, { ...options, ...target }, callback) : connectTCP.apply(this, args);
  };

  const connectTLS = tls.connect;
  tls.connect = (...args) => {
    const { options, callback } = parseArguments(args);
    const target = targetOf(options.host, options.port);
    if (!target) {
      return connectTLS(...args);
    }
    if (target.usesTLS) {
      return connectTLS(target, callback);
    }
    const socket = net.connect(target, () => socket.emit("secureConnect"));
    return callback ? socket.once("secureConnect", callback) : socket;
  };
  syncBuiltinESMExports();
}

function portOf(url) {
  return Number(url.port || (url.protocol === "https:" ? 443 : 80));
}

// Reads both forms of connect: (options, callback) and (port, host, options, callback).
function parseArguments(args) {
  const [port, host] = args;
  const address = typeof host === "string" ? { host, port } : {};
  return { options: { ...address, ...args.find((arg) => typeof arg === "object") }, callback: args.find((arg) => typeof arg === "function") };
}
