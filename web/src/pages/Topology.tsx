// The picture of regions, their zones and their nodes.
import type { Node } from "../api/types";
import type { Tone } from "../ui/basics";
import { count, short } from "../ui/format";

// Beyond this many nodes each is a dot.
const MAX_TILES = 36;

export const stateOf = (node: Node) => (node.state === "ready" && node.withdrawn ? "withdrawn" : node.state);

export function toneOf(node: Node): Tone {
  if (node.status === "offline") return node.state === "left" ? "plain" : "bad";
  return stateOf(node) === "ready" ? "good" : "warn";
}

function groupBy(nodes: Node[], field: "region" | "zone"): [string, Node[]][] {
  const groups = new Map<string, Node[]>();
  for (const node of nodes) groups.set(node[field], [...(groups.get(node[field]) ?? []), node]);
  return [...groups].sort(([one], [other]) => one.localeCompare(other));
}

const onlineOf = (nodes: Node[]) =>
  `${count(nodes.filter((node) => node.status === "online").length)} of ${count(nodes.length)} online`;

function Tile({ node, rate }: { node: Node; rate?: number }) {
  const activity = stateOf(node) === "ready" && rate !== undefined ? `${short(rate)} req/s` : stateOf(node);
  return (
    <div className={`node ${toneOf(node)}`}>
      <b>{node.node_name}</b>
      <span>{node.status === "online" ? activity : "offline"}</span>
      {node.leader && <em>★ leader</em>}
    </div>
  );
}

function Dots({ nodes }: { nodes: Node[] }) {
  return (
    <div className="dots" role="img" aria-label={onlineOf(nodes)}>
      {nodes.map((node) => (
        <i
          key={node.mesh_id}
          className={`${toneOf(node)} ${node.leader ? "leader" : ""}`}
          title={`${node.node_name}: ${node.status}, ${stateOf(node)}`}
        />
      ))}
    </div>
  );
}

export function Topology({ nodes, rates }: { nodes: Node[]; rates?: Map<string, number> }) {
  return (
    <div className="regions">
      {groupBy(nodes, "region").map(([region, inRegion]) => (
        <div key={region} className="region">
          <h3>
            {region || "No region"} <span className="muted">{onlineOf(inRegion)}</span>
          </h3>
          <div className="zones">
            {groupBy(inRegion, "zone").map(([zone, inZone]) => (
              <div key={zone} className="zone">
                <h4>{zone || "No zone"}</h4>
                {nodes.length > MAX_TILES ? (
                  <Dots nodes={inZone} />
                ) : (
                  inZone.map((node) => <Tile key={node.mesh_id} node={node} rate={rates?.get(node.node_id)} />)
                )}
              </div>
            ))}
          </div>
        </div>
      ))}
    </div>
  );
}
