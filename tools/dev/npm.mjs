// `npm ci`, for the dashboard's build and for the tests' peers: node npm.mjs FOLDER [OPTION of npm]...
// npm's own report of a failure is long and seldom says what to do, so a failure here is one sentence.
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { fileURLToPath } from "node:url";

// With npm's own pauses, a registry that refuses connections is reported after more than a minute.
const OPTIONS = [
  ...["--loglevel=http", "--prefer-offline", "--no-audit", "--no-fund", "--no-update-notifier"],
  ...["--fetch-retry-mintimeout=1000", "--fetch-retry-maxtimeout=3000"],
];
const SETTINGS = "`npm config set registry URL` or `npm config set https-proxy URL`";
// The first row whose code npm has printed explains the failure.
const CAUSES = [
  [
    /\b(\w*SELF_SIGNED\w*|UNABLE_TO_(GET|VERIFY)_\w+|CERT_[A-Z_]+|ERR_TLS_CERT_\w+)\b/,
    "npm does not trust the certificate of its registry",
    "behind a proxy, set NODE_EXTRA_CA_CERTS to the file of the proxy's CA",
  ],
  [
    /\b(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|E\w*TIME\w*OUT|ECONNRESET|E(NET|HOST)UNREACH)\b/,
    "npm cannot reach its registry",
    `check the network, or correct the address with ${SETTINGS}`,
  ],
  [/\b(E40[137]|ENEEDAUTH)\b/, "npm's registry or proxy refuses the request", "check the credentials in ~/.npmrc"],
  [/\b(E404|ETARGET)\b/, "npm's registry lacks a package", `name a complete one with ${SETTINGS}`],
  [/\bE5\d\d\b/, "npm's registry has failed", "try again later"],
  [/\bENOSPC\b/, "the disk is full", "free some space"],
  [/\b(EACCES|EPERM|EROFS)\b/, "npm may not write its files", "make ~/.npm, ~/.cache and this clone writable for you"],
];

function explain(done) {
  if (done.error) return `npm does not start (${done.error.code}); install the package npm.`;
  const output = done.stderr + done.stdout;
  // Some versions of npm name the code only in their log of attempts. That may also hold attempts that were retried.
  for (const text of [output.match(/^npm (error|ERR!) code .*$/m)?.[0] ?? "", output]) {
    for (const [pattern, cause, remedy] of CAUSES) {
      const code = text.match(pattern)?.[0];
      if (code) return `${cause} (${code}); ${remedy}.`;
    }
  }
  return `npm has failed, and says:\n${output.replace(/^npm http .*\n/gm, "").trim()}`;
}

/** Installs the folder's locked packages, which are `what`. A failure is explained, and ends this process. */
export function installLocked(folder, options, what) {
  const done = spawnSync("npm", ["ci", ...OPTIONS, ...options], { cwd: folder, encoding: "utf8", maxBuffer: Infinity });
  if (done.status === 0) return;
  console.error(`Could not download ${what}: ${explain(done)}`);
  process.exit(1);
}

if (process.argv[1] && fs.realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const [folder, ...options] = process.argv.slice(2);
  installLocked(folder, options, `the npm packages of ${folder}`);
}
