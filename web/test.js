// node test.js: runs the unit tests of tests/, which import TypeScript and so go through the bundler first.
import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { loadEsbuild } from "./bundle.js";

const folder = fileURLToPath(new URL("tests/", import.meta.url));
const { outputFiles } = loadEsbuild().buildSync({
  entryPoints: fs.readdirSync(folder).map((name) => folder + name),
  outdir: folder,
  bundle: true,
  platform: "node",
  format: "esm",
  write: false,
});
for (const { text } of outputFiles) await import(`data:text/javascript,${encodeURIComponent(text)}`);
