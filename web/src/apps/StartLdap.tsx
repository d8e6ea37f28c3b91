// A node opens a port only at its start, so the first LDAP application needs a restart of each.
import { useState } from "react";
import { call, get } from "../api/client";
import { itemPath, withQuery } from "../api/paths";
import type { Node } from "../api/types";
import { useLive } from "../live/Live";
import { Notice } from "../ui/basics";
import { useAction } from "../ui/dialogs";

const TRIES = 120;

async function waitFor(isThere: () => Promise<boolean>, failure: string) {
  for (let tries = 0; tries < TRIES; ++tries) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    if (await isThere().catch(() => false)) return;
  }
  throw new Error(failure);
}

async function restartMember({ node_id, incarnation }: Node) {
  await call("POST", itemPath("/nodes/{id}/restart", node_id));
  const isBack = (node: Node) => node.node_id === node_id && node.incarnation !== incarnation && node.state === "ready";
  await waitFor(async () => (await get("/cluster/nodes")).some(isBack), `${node_id} has not come back.`);
}

export function StartLdap() {
  const isCluster = !!useLive().status?.enabled;
  const [isDone, setDone] = useState(false);
  const { busy, error, run } = useAction();
  const restart = async () => {
    // This node comes last, since it tells whether a restart is still needed.
    for (const node of isCluster ? await get("/cluster/nodes") : [])
      if (!node.self && node.status === "online") await restartMember(node);
    await call("POST", withQuery("/restart", { edits: false }));
    await waitFor(
      async () => !(await get("/configuration/apps")).apps.some((app) => app.needs_restart),
      "LDAP has not begun. The overview says why, such as a port that is in use.",
    );
    setDone(true);
  };
  if (isDone) return <Notice tone="good">Kith serves LDAP now. In a container, publish its port too.</Notice>;
  return (
    <>
      <Notice tone="accent">
        LDAP begins with a restart, which refuses no connection.{" "}
        <button className="link" aria-busy={busy} onClick={() => run(restart)}>
          {busy ? "Restarting…" : isCluster ? "Restart one node after the other" : "Restart Kith"}
        </button>
      </Notice>
      <Notice>{error?.message}</Notice>
    </>
  );
}
