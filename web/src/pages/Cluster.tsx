import { useState } from "react";
import { useMay } from "../api/access";
import { call } from "../api/client";
import { itemPath } from "../api/paths";
import type { Node } from "../api/types";
import { sumOf } from "../live/history";
import { useLive } from "../live/Live";
import { Badge, Card, Choice, Copyable, PageHead, Search, Stat, When } from "../ui/basics";
import { Chart, COLORS, type Line } from "../ui/Chart";
import { Confirm, toast } from "../ui/dialogs";
import { count, FAILOVER_MODES, label, milliseconds, NONE, short, text } from "../ui/format";
import { type Column, PagedTable } from "../ui/Table";
import { stateOf, toneOf, Topology } from "./Topology";

const LAG: Line[] = [
  { name: "Longest lag", color: COLORS[2], value: (point) => point.lagMs },
  { name: "Longest round trip", color: COLORS[4], value: (point) => point.rttMs },
];

function requestLines(nodes: Node[]): Line[] {
  const ids = [...new Set(nodes.map((node) => node.node_id))];
  if (ids.length <= COLORS.length)
    return ids.map((id, index) => ({ name: id, color: COLORS[index]!, value: (point) => point.nodeRates.get(id) }));
  return [
    {
      name: "All nodes",
      color: COLORS[0],
      value: ({ nodeRates }) => (nodeRates.size ? sumOf(nodeRates.values()) : null),
    },
  ];
}

const COLUMNS: Column<Node>[] = [
  {
    name: "Node",
    cell: (node) => (
      <span title={`${node.node_id} ${node.advertise_url}`}>
        <b>{node.node_name}</b> {node.leader && <Badge tone="accent">Leader</Badge>}{" "}
        {node.self && <span className="muted">this node</span>}
      </span>
    ),
  },
  {
    name: "Status",
    cell: (node) => (
      <>
        <Badge tone={toneOf(node)}>{label(node.status)}</Badge>{" "}
        {stateOf(node) !== "ready" && <span className="muted">{stateOf(node)}</span>}
      </>
    ),
  },
  { name: "Region", cell: (node) => text(node.region) },
  { name: "Zone", cell: (node) => text(node.zone) },
  { name: "Sync address", style: "code", cell: (node) => node.sync_address },
  {
    name: "Lag",
    style: "number",
    cell: (node) => (node.rows_lag_ms === 0 ? "in sync" : milliseconds(node.rows_lag_ms)),
  },
  { name: "Last heartbeat", cell: (node) => <When time={node.last_heartbeat} /> },
  { name: "Version", cell: (node) => text(node.version) },
];

const FORGET: Column<Node> = {
  name: "Actions",
  style: "actions",
  cell: (node) =>
    node.status === "offline" && (
      <Confirm
        quiet
        verb="Forget"
        object={node.node_name}
        consequence="Every member stops listing it and waiting for it. Do this for a node that will not return."
        action={() =>
          call("DELETE", itemPath("/departed/{id}", node.mesh_id)).then(() => toast("The node is forgotten."))
        }
      />
    ),
};

function NodeList({ nodes }: { nodes: Node[] }) {
  const [search, setSearch] = useState("");
  const [status, setStatus] = useState("all");
  const mayForget = useMay()("DELETE /departed/{id}");
  const matches = (node: Node) =>
    (status === "all" || node.status === status) &&
    [node.node_id, node.node_name, node.region, node.zone, node.sync_address].some((field) =>
      field.toLowerCase().includes(search.toLowerCase()),
    );
  const statuses = { all: "All", online: "Online", offline: "Offline" };
  const filters = (
    <>
      <Choice name="Status" value={status} options={statuses} onChange={setStatus} />
      <Search name="Find a node" onSearch={setSearch} />
    </>
  );
  return (
    <Card title="Nodes" aside={filters}>
      <PagedTable
        key={`${status} ${search}`}
        name="Nodes"
        columns={mayForget ? [...COLUMNS, FORGET] : COLUMNS}
        rows={nodes.filter(matches)}
        rowKey={(node) => node.mesh_id}
        empty="No node matches."
      />
    </Card>
  );
}

function AddNode() {
  return (
    <Card title="Add a node">
      <p className="muted">
        Install Kith on the new machine. The first command prints a token, for which the second one asks.
      </p>
      <div className="copyables">
        <Copyable name="On this node" value="kith join-token" />
        <Copyable name="On the new one" value="kith join" />
      </div>
    </Card>
  );
}

export function Cluster() {
  const { status, nodes, points } = useLive();
  if (!status) return <PageHead title="Cluster" about="Loading…" />;
  if (!status.enabled)
    return (
      <>
        <PageHead title="Cluster" about="This node runs alone. With three, any one may fail." />
        <AddNode />
      </>
    );
  const latest = points.at(-1);
  const leader = nodes.find((node) => node.leader);
  return (
    <>
      <PageHead title="Cluster" about={`As the node ${status.node_name} sees it.`} />
      <dl className="stats">
        <Stat
          name="Status"
          value={label(status.status)}
          tone={status.status === "healthy" ? "good" : "warn"}
          note={status.reason ?? (status.status === "syncing" ? "catching up with the others" : "no problems")}
        />
        <Stat name="Nodes online" value={count(status.node_count)} note={`${count(status.offline_count)} offline`} />
        <Stat name="Leader" value={leader?.node_name ?? NONE} note={leader ? leader.zone : "there is none"} />
        <Stat
          name="Failover mode"
          value={FAILOVER_MODES[status.failover_mode]}
          note={`heartbeat every ${status.heartbeat_interval_seconds} s`}
        />
        <Stat
          name="Requests per second"
          value={latest?.nodeRates.size ? short(sumOf(latest.nodeRates.values())) : NONE}
          note="on all nodes"
        />
      </dl>
      <Card title="Regions and zones">
        <Topology nodes={nodes} rates={latest?.nodeRates} />
      </Card>
      <div className="columns">
        <Card title="Requests per second">
          <Chart name="Requests per second over time" lines={requestLines(nodes)} format={short} />
        </Card>
        <Card title="Replication lag">
          <Chart name="Replication lag over time" lines={LAG} format={milliseconds} />
        </Card>
      </div>
      <NodeList nodes={nodes} />
      <AddNode />
    </>
  );
}
