// Bundles a handler with the user's own esbuild into one file in this runtime's directory. If possible,
// installed packages are not bundled, so that native modules keep working.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, dirname, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { LoadError, missingSDKAdvice } from "./errors.mjs";

// Returns the path of the built file.
export async function bundle(file) {
  const path = resolve(file);
  const esbuild = findEsbuild(path, file);
  try {
    return await build(esbuild, path, formatOf(path)).catch((error) => {
      if (error.errors?.some(({ text }) => text.includes("Top-level await"))) {
        return build(esbuild, path, "esm");
      }
      throw error;
    });
  } catch (error) {
    if (!error.errors) {
      throw error;
    }
    const report = (await esbuild.formatMessages(error.errors, { kind: "error" })).join("");
    throw new LoadError(`${file} cannot be built:\n${report}${missingSDKAdvice(report)}`);
  } finally {
    await esbuild.stop?.();
  }
}

// Returns the API of the project's esbuild, or else of the esbuild in PATH, which SAM recommends.
function findEsbuild(path, file) {
  const name = process.platform === "win32" ? "esbuild.cmd" : "esbuild";
  const directories = (process.env.PATH ?? "").split(delimiter).filter(Boolean);
  const executable = directories.map((directory) => resolve(directory, name)).find(existsSync);
  // An executable from "npm install --global" belongs to a package with the API.
  for (const origin of executable ? [path, realpathSync(executable)] : [path]) {
    const require = createRequire(origin);
    try {
      require.resolve("esbuild");
    } catch {
      continue;
    }
    return require("esbuild");
  }
  if (!executable) {
    throw new LoadError(`${file} needs esbuild, which is neither in the project nor in PATH: run npm install --save-dev esbuild`);
  }
  return adaptExecutable(executable);
}

// Imitates the API with an esbuild that has none, such as Homebrew's. It cannot run plugins, so it bundles
// installed packages too, as "sam build" does.
function adaptExecutable(executable) {
  return {
    async build({ entryPoints, outfile, format, target, define }) {
      const flags = ["--bundle", "--platform=node", "--sourcemap=inline", "--sources-content=false", "--log-level=error"];
      flags.push(`--outfile=${outfile}`, `--format=${format}`, `--target=${target}`);
      flags.push(...Object.entries(define).map(([name, value]) => `--define:${name}=${value}`));
      const { status, stderr, error } = spawnSync(executable, [...entryPoints, ...flags], { encoding: "utf8" });
      if (status !== 0) {
        throw Object.assign(new Error("esbuild failed"), { errors: [{ text: stderr || `${executable} failed: ${error?.message ?? status}` }] });
      }
    },
    formatMessages: (errors) => errors.map(({ text }) => text),
  };
}

// Returns "esm" or "cjs" by TypeScript's rule: the extension decides, or else the nearest package.json.
function formatOf(path) {
  if (/\.[cm][jt]s$/.test(path)) {
    return /\.m.s$/.test(path) ? "esm" : "cjs";
  }
  for (let directory = dirname(path); directory !== dirname(directory); directory = dirname(directory)) {
    const manifest = join(directory, "package.json");
    if (existsSync(manifest)) {
      return JSON.parse(readFileSync(manifest, "utf8")).type === "module" ? "esm" : "cjs";
    }
  }
  return "cjs";
}

async function build(esbuild, path, format) {
  const outfile = fileURLToPath(new URL(format === "esm" ? "built.mjs" : "built.cjs", import.meta.url));
  if (format === "esm") {
    globalThis.require ??= createRequire(path); // for the user's CommonJS files
  }
  await esbuild.build({
    entryPoints: [path],
    outfile,
    format,
    bundle: true,
    platform: "node",
    nodePaths: process.env.NODE_PATH?.split(delimiter), // the function's layers
    target: `node${process.versions.node}`,
    sourcemap: "inline",
    sourcesContent: false,
    logLevel: "silent",
    // The handler finds its other files beside its source.
    define: {
      __dirname: JSON.stringify(dirname(path)),
      __filename: JSON.stringify(path),
      "import.meta.dirname": JSON.stringify(dirname(path)),
      "import.meta.filename": JSON.stringify(path),
      "import.meta.url": JSON.stringify(pathToFileURL(path)),
    },
    plugins: [{ name: "packages", setup: (plugin) => markPackagesExternal(plugin, format) }],
  });
  return outfile;
}

// Marks installed packages as external, with absolute paths. Aliases and linked workspaces are still
// bundled.
function markPackagesExternal(plugin, format) {
  plugin.onResolve({ filter: /^[^./]/ }, async ({ path, kind, resolveDir, importer, pluginData }) => {
    if (pluginData === "resolving" || kind === "entry-point") {
      return undefined;
    }
    const resolveAs = (kind) => plugin.resolve(path, { kind, resolveDir, importer, pluginData: "resolving" });
    const isRequired = kind === "require-call" || (format === "cjs" && kind === "import-statement");
    let found = await resolveAs(isRequired ? "require-call" : kind);
    if (found.errors.length > 0) {
      found = await resolveAs(kind); // a package may offer only an ES module
    }
    const isInstalledCode = /[\\/]node_modules[\\/].*\.([cm]?js|node)$/.test(found.path);
    if (!isInstalledCode) {
      return undefined;
    }
    return { path: isRequired ? found.path : pathToFileURL(found.path).href, external: true };
  });
}
