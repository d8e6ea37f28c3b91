// Which app gets the playground's calls. They carry a key, and a proxy app would pass that on to its upstream.
import type { Apps } from "../api/types";

export const CHAT_PATH = "/v1/chat/completions";

type Address = Pick<Location, "host" | "hostname">;

/** The router's order: a host beats any host, then the longer path the shorter. Negative if it does not match. */
function rankOf(pattern: string, { host, hostname }: Address, isAnyPort: boolean): number {
  const [, name = "", port = "", path = ""] = /^([^/]*?)(:\d+)?(\/.*?)?\/?$/.exec(pattern.toLowerCase()) ?? [];
  const isHere = name === "" || (name === hostname && (isAnyPort || port === "" || name + port === host));
  if (!isHere || !`${CHAT_PATH}/`.startsWith(path === "/" ? path : `${path}/`)) return -1;
  return (Number(name !== "") + Number(port !== "")) * 100 + path.length;
}

/** A load balancer may change the port, so another app's pattern counts whichever it names. */
export function reachesGateway(apps: Apps["apps"], address: Address): boolean {
  const best = (isGateway: boolean) =>
    apps
      .filter((app) => (app.type === "llm") === isGateway)
      .flatMap((app) => app.route_patterns)
      .reduce((most, pattern) => Math.max(most, rankOf(pattern, address, !isGateway)), -1);
  return best(true) > best(false);
}
