import type { ReactNode } from "react";
import { Apps } from "./pages/Apps";
import { Audit } from "./pages/Audit";
import { Caches } from "./pages/Caches";
import { Clients } from "./pages/Clients";
import { Cluster } from "./pages/Cluster";
import { Events } from "./pages/Events";
import { Federation } from "./pages/Federation";
import { Ldap } from "./pages/Ldap";
import { Mcp } from "./pages/Mcp";
import { Overview } from "./pages/Overview";
import { Sessions } from "./pages/Sessions";
import { RoutingSettings, Settings } from "./pages/Settings";
import { Playground } from "./llm/Playground";
import { Requests } from "./llm/Requests";
import { Usage } from "./llm/Usage";
import { KINDS } from "./rows/kinds";
import { Rows } from "./rows/Rows";

export interface Route {
  path: string;
  title: string;
  /** Its heading in the navigation. Without one it is not listed there. */
  group?: string;
  needsCluster?: boolean;
  page: ReactNode;
}

export const ROUTES: Route[] = [
  { path: "", title: "Overview", group: "Monitor", page: <Overview /> },
  { path: "/cluster", title: "Cluster", group: "Monitor", needsCluster: true, page: <Cluster /> },
  { path: "/apps", title: "Apps", group: "Monitor", page: <Apps /> },
  { path: "/events", title: "Events", group: "Monitor", needsCluster: true, page: <Events /> },
  { path: "/caches", title: "Caches", group: "Monitor", page: <Caches /> },
  { path: "/sessions", title: "Sessions", group: "Identity", page: <Sessions /> },
  { path: "/clients", title: "Clients and grants", group: "Identity", page: <Clients /> },
  { path: "/federation", title: "Federation", group: "Identity", page: <Federation /> },
  { path: "/ldap", title: "LDAP", group: "Identity", page: <Ldap /> },
  { path: "/usage", title: "Usage", group: "AI gateway", page: <Usage /> },
  { path: "/requests", title: "Requests", group: "AI gateway", page: <Requests /> },
  { path: "/playground", title: "Playground", group: "AI gateway", page: <Playground /> },
  ...KINDS.map((kind) => ({ path: kind.path, title: kind.title, group: "AI gateway", page: <Rows kind={kind} /> })),
  { path: "/mcp", title: "MCP gateway", group: "AI gateway", page: <Mcp /> },
  { path: "/audit", title: "Audit log", group: "Manage", page: <Audit /> },
  { path: "/settings", title: "Settings", group: "Manage", page: <Settings /> },
  { path: "/settings/routing", title: "Routing settings", page: <RoutingSettings /> },
];
