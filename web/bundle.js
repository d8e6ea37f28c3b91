// Bundles the dashboard. Packages and bundles are kept in the user's cache under a hash of their inputs, so that
// all build folders and clones share them, and npm runs only when the lock file has changed.
import { createHash } from "node:crypto";
import fs from "node:fs";
import { createRequire } from "node:module";
import os from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { installLocked } from "../tools/dev/npm.mjs";

const HERE = path.dirname(fileURLToPath(import.meta.url));
const CACHE = path.join(process.env.XDG_CACHE_HOME || path.join(os.homedir(), ".cache"), "kith", "dashboard");
const PACKAGE_FILES = [".npmrc", "package.json", "package-lock.json"];
const SOURCES = ["src", "public", "tsconfig.json"];

export function hash(data) {
  return createHash("sha256").update(data).digest("hex").slice(0, 24);
}

function hashOfInputs(names) {
  const parts = names.map((name) => {
    const full = path.join(HERE, name);
    if (!fs.statSync(full).isDirectory()) return name + hash(fs.readFileSync(full));
    const children = fs.readdirSync(full).sort();
    return hashOfInputs(children.map((child) => path.join(name, child)));
  });
  return hash(parts.join("\n"));
}

function copyInputs(names, folder) {
  for (const name of names) fs.cpSync(path.join(HERE, name), path.join(folder, name), { recursive: true });
}

// An entry appears whole or not at all, also when builds run at the same time or are interrupted.
function cached(name, fill) {
  const entry = path.join(CACHE, name);
  if (fs.existsSync(entry)) return entry;
  fs.mkdirSync(CACHE, { recursive: true });
  const draft = fs.mkdtempSync(path.join(CACHE, "draft-"));
  process.on("exit", () => fs.rmSync(draft, { recursive: true, force: true }));
  try {
    fill(draft);
    fs.renameSync(draft, entry);
  } catch (error) {
    if (!fs.existsSync(entry)) throw error;
  }
  return entry;
}

export function installPackages() {
  return cached(`packages-${process.arch}-${hashOfInputs(PACKAGE_FILES)}`, (folder) => {
    copyInputs(PACKAGE_FILES, folder);
    installLocked(folder, ["--omit=dev", "--ignore-scripts"], "the dashboard's npm packages");
  });
}

export function loadPackage(name) {
  return createRequire(path.join(installPackages(), "package.json"))(name);
}

export function packageVersion(name) {
  return JSON.parse(fs.readFileSync(path.join(HERE, "package.json"), "utf8")).dependencies[name];
}

export function loadEsbuild() {
  return loadPackage("esbuild");
}

/** The bytes as a C++ string literal. */
export function literal(bytes) {
  const octal = (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`;
  const lines = bytes.toString("latin1").match(/[^]{1,2000}/g) ?? [""];
  return lines.map((line) => `"${line.replace(/[^ -~]|["\\?]/g, octal)}"`).join("\n");
}

// The licences of the bundled packages ask that their text goes with every copy.
function licences(packages, inputs) {
  const names = new Set(inputs.flatMap((input) => input.match(/node_modules\/((?:@[^/]+\/)?[^/]+)/)?.[1] ?? []));
  const texts = [...names].sort().map((name) => {
    const folder = path.join(packages, "node_modules", name);
    const file = fs.readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
    const { version, license } = JSON.parse(fs.readFileSync(path.join(folder, "package.json"), "utf8"));
    return `${name} ${version} (${license})\n\n${file ? fs.readFileSync(path.join(folder, file), "utf8") : ""}`;
  });
  return texts.join("\n\n");
}

// src/modes.ts without the lines of other modes, whose pages then have no importer.
function modeList(modes) {
  const lines = fs.readFileSync(path.join(HERE, "src", "modes.ts"), "utf8").matchAll(/^export { (\w+) }.*$/gm);
  return [...lines].flatMap(([line, mode]) => (modes?.includes(mode) === false ? [] : line)).join("\n");
}

/** Returns the folder that holds the files to serve. Without a list of modes they have the pages of all. */
export function bundle(modes) {
  const list = modeList(modes);
  const entry = cached(`bundle-${hash(hashOfInputs([...PACKAGE_FILES, ...SOURCES, "bundle.js"]) + list)}`, (folder) => {
    const packages = installPackages();
    // From a copy, so that a stale web/node_modules cannot get into the bundle.
    copyInputs(SOURCES, folder);
    fs.writeFileSync(path.join(folder, "src", "modes.ts"), `${list}\nexport {};\n`);
    const { metafile } = loadEsbuild().buildSync({
      absWorkingDir: folder,
      entryPoints: { app: "src/main.tsx" },
      outdir: "public",
      nodePaths: [path.join(packages, "node_modules")],
      bundle: true,
      minify: true,
      target: "es2022",
      legalComments: "none",
      metafile: true,
    });
    const embedded = Object.keys(metafile.inputs);
    if (modes?.includes("llm") !== false) embedded.push("node_modules/@pydantic/genai-prices"); // see prices.js
    fs.writeFileSync(path.join(folder, "public", "licenses.txt"), licences(packages, embedded));
    fs.rmSync(path.join(folder, "src"), { recursive: true });
  });
  return path.join(entry, "public");
}

export const CONTENT_TYPES = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
};
