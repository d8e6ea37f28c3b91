// node test.js: runs the unit tests of tests/, which import TypeScript and so go through the bundler first.
import { fileURLToPath } from "node:url";
import { loadEsbuild } from "./bundle.js";

const { outputFiles } = loadEsbuild().buildSync({
  entryPoints: [fileURLToPath(new URL("tests/history.test.js", import.meta.url))],
  bundle: true,
  platform: "node",
  format: "esm",
  write: false,
});
await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
