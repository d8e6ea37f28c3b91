// One user: who they are, what they hold on all nodes, and their latest logins.
import { type ComponentType, useState } from "react";
import { useMay } from "../api/access";
import { call, itemPath, withQuery } from "../api/client";
import { usePoll } from "../api/hooks";
import type { Confirmation } from "../api/types";
import type { Fields } from "../rows/schema";
import { Badge, Card, Facts, Notice, PageHead, type Tone, When } from "../ui/basics";
import { announce, Confirm, useAction } from "../ui/dialogs";
import { label, relative, some, text } from "../ui/format";
import { Link } from "../ui/router";
import { type Column, PagedTable } from "../ui/Table";
import { type Factor, FactorsCard } from "./Factors";
import { LoginTable } from "./Logins";
import { type OwnUser, useOwnUsers } from "./OwnUsers";
import { PersonalData } from "./PersonalData";

export interface User {
  id: string;
  connector: string;
  subject: string;
  username: string;
  name: string;
  email: string;
  status: "active" | "disabled" | "gone" | "provisioned";
  disabled_by: { cause: string; actor: string; since: string; reason?: string }[];
  scim?: "matched" | "missing";
}

type Details = User &
  Fields & {
    missing_nodes: string[];
    other_accounts?: Fields[];
    made_keys?: Fields[];
    factors?: Factor[];
    role?: string;
    teams?: Record<string, string>;
  };

export type UserPart = ComponentType<{ user: User }>;

export const nameOf = (user: User) => user.name || user.username || user.email || user.subject;

const TONES: Record<string, Tone> = {
  active: "good",
  disabled: "bad",
  invited: "accent",
  link_expired: "warn",
  reset: "warn",
};

export function UserStatus({ user, own }: { user: User; own?: OwnUser }) {
  let status: string = user.status;
  if (own && status === "active" && own.status !== "disabled")
    status = own.status === "invited" && !own.invited ? "reset" : own.status;
  return <Badge tone={TONES[status]}>{label(status)}</Badge>;
}

interface Holding {
  /** The list in the response, and the member that names an item. */
  field: string;
  id: string;
  title: string;
  columns: Column<Fields>[];
  end?: { path: string; verb: string; object: (item: Fields) => string; consequence: string };
}

const plain = (name: string, field: string, style?: "code" | "wide"): Column<Fields> => ({
  name,
  style,
  cell: (item) => text(item[field]),
});
const time = (name: string, field: string): Column<Fields> => ({ name, cell: (item) => <When time={item[field]} /> });

/** The ID of an agent that registered itself says nothing. */
export const clientOf = (item: { agent?: unknown; client_id?: unknown }) => text(item.agent ?? item.client_id);

const HOLDINGS: Holding[] = [
  {
    field: "sessions",
    id: "ref",
    title: "Sessions",
    columns: [
      plain("From", "client_ip", "code"),
      {
        name: "Browser",
        cell: (session) => <span title={text(session.user_agent)}>{text(session.browser ?? session.user_agent)}</span>,
      },
      time("Created", "created"),
      time("Last seen", "last_seen"),
      time("Expires", "expires"),
    ],
    end: {
      path: "/sessions",
      verb: "End",
      object: (session) => `session ${session.ref}`,
      consequence: "The user is logged out of this session on every node.",
    },
  },
  {
    field: "grants",
    id: "id",
    title: "Grants to clients",
    columns: [
      { name: "Client", cell: clientOf },
      plain("Scopes", "scopes", "wide"),
      time("Created", "created"),
      time("Expires", "expires"),
    ],
    end: {
      path: "/grants",
      verb: "Revoke",
      object: (grant) => `the grant to ${clientOf(grant)}`,
      consequence: "The client can no longer refresh or introspect these tokens, on any node.",
    },
  },
  {
    field: "llm_keys",
    id: "id",
    title: "Keys for models",
    columns: [
      plain("Name", "name"),
      plain("Key", "redacted_value", "code"),
      time("Created", "created"),
      time("Expires", "expires_at"),
    ],
    end: {
      path: "/personal-keys",
      verb: "Delete",
      object: (key) => `the key ${key.name}`,
      consequence: "The key is refused on every node. The user can make another.",
    },
  },
  {
    field: "admin_tokens",
    id: "id",
    title: "Admin tokens",
    columns: [plain("Name", "name"), plain("Role", "role"), plain("Team", "team"), time("Expires", "expires_at")],
  },
  {
    field: "made_keys",
    id: "id",
    title: "Keys that they made for others",
    columns: [
      plain("Name", "name"),
      { name: "Kind", cell: (key) => (key.kind === "mcp_key" ? "MCP key" : "Auth key") },
      plain("Made by", "created_by"),
      time("Expires", "expires_at"),
    ],
  },
  {
    field: "other_accounts",
    id: "id",
    title: "Accounts with the same address",
    columns: [
      {
        name: "User",
        cell: (account) => <Link to={withQuery("/users", { id: String(account.id) })}>{text(account.username)}</Link>,
      },
      plain("Connector", "connector"),
      { name: "Status", cell: (account) => label(String(account.status)) },
      { name: "Same person", cell: (account) => (account.same_person ? "Yes" : "Not certain") },
    ],
  },
  {
    field: "mcp_accounts",
    id: "app",
    title: "Connected accounts",
    columns: [plain("App", "app"), plain("Type", "type"), time("Connected", "created"), time("Expires", "expires")],
  },
  {
    field: "mcp_sessions",
    id: "ref",
    title: "Sessions of agents",
    columns: [
      { name: "Client", cell: clientOf },
      plain("Reference", "ref", "code"),
      plain("Calls in flight", "in_flight"),
    ],
  },
  {
    field: "saml_apps",
    id: "app",
    title: "SAML apps",
    columns: [plain("App", "app"), plain("Entity ID", "entity_id", "code"), time("Last login", "last_login")],
  },
];

function HoldingCard({ holding, items, onChange }: { holding: Holding; items: Fields[]; onChange: () => void }) {
  const { id, title, end } = holding;
  const may = useMay();
  const columns = [...holding.columns];
  if (end && may(`DELETE ${end.path}/{id}`)) {
    const action = async (item: Fields) => {
      announce("It has ended.", await call<Confirmation>("DELETE", itemPath(end.path, String(item[id]))));
      onChange();
    };
    const cell = (item: Fields) => (
      <Confirm
        quiet
        verb={end.verb}
        object={end.object(item)}
        consequence={end.consequence}
        action={() => action(item)}
      />
    );
    columns.push({ name: "Actions", style: "actions", cell });
  }
  return (
    <Card title={title}>
      <PagedTable name={title} columns={columns} rows={items} rowKey={(item) => String(item[id])} empty="None." />
    </Card>
  );
}

export function UserPage({ id, connector, parts }: { id: string; connector: string; parts: UserPart[] }) {
  const { data: user, error, refresh } = usePoll<Details>(withQuery(itemPath("/users", id), { connector }), 15_000);
  const [warnings, setWarnings] = useState<string[]>([]);
  const [reason, setReason] = useState("");
  const [everything, setEverything] = useState(false);
  const enabling = useAction();
  const ownUsers = useOwnUsers(refresh);
  const may = useMay();
  if (!user) {
    return (
      <>
        <PageHead title="User" about={error ? <Link to="/users">Find another</Link> : "Loading…"} />
        <Notice>{error?.message}</Notice>
      </>
    );
  }
  const name = nameOf(user);
  const person = { user: user.subject, connector: user.connector };
  const own = ownUsers.users.find((each) => each.id === user.id);
  const claims = Object.entries(own?.claims ?? {}).map(([claim, value]) => `${claim}: ${text(value)}`);
  const change = async (verb: "disable" | "enable") => {
    const choices: Record<string, string> = verb === "disable" ? { reason, everything: everything ? "true" : "" } : {};
    const path = withQuery(`${itemPath("/users", user.id)}/${verb}`, choices);
    const reply = await call<User & Confirmation & { warnings: string[] }>("POST", path);
    if (verb === "disable" || reply.status !== "disabled") announce(`${name} is ${verb}d.`, reply);
    setWarnings(reply.warnings);
    setReason("");
    setEverything(false);
    refresh();
  };
  const hasRemains =
    (user.made_keys ?? []).length > 0 ||
    (user.other_accounts ?? []).some((account) => account.same_person && account.status !== "disabled");
  const agentOf = (item: Fields) =>
    (user.grants as Fields[]).find((grant) => grant.client_id === item.client_id)?.agent;
  const held = HOLDINGS.map((holding) => ({
    holding,
    items: ((user[holding.field] ?? []) as Fields[]).map((item) => ({ ...item, agent: agentOf(item) })),
  })).filter(({ items }) => items.length > 0);
  return (
    <>
      <PageHead title={name} about={`Logs in with the connector ${user.connector}.`}>
        <UserStatus user={user} own={own} />
        {own && ownUsers.actions?.(own, false)}
        {user.status === "disabled" && may("POST /users/{id}/enable") && (
          <button aria-busy={enabling.busy} onClick={() => enabling.run(() => change("enable"))}>
            Enable
          </button>
        )}
        {(user.status !== "disabled" || hasRemains) && may("POST /users/{id}/disable") && (
          <Confirm
            verb="Disable"
            object={name}
            consequence="Their sessions, tokens and personal keys end on every node, and they cannot log in. Enabling them again brings none of it back."
            action={() => change("disable")}
          >
            <label className="field">
              Reason
              <input maxLength={120} value={reason} onChange={(event) => setReason(event.target.value)} />
            </label>
            {hasRemains && (
              <label className="row">
                <input type="checkbox" checked={everything} onChange={(event) => setEverything(event.target.checked)} />
                Also end their other accounts, and the keys that they made for others
              </label>
            )}
          </Confirm>
        )}
        <PersonalData id={user.id} name={name} />
      </PageHead>
      <Notice>{(enabling.error ?? error)?.message}</Notice>
      <Notice tone="warn">{warnings.map(label).join("\n")}</Notice>
      <Notice tone="warn">
        {user.missing_nodes.length > 0 && `What they hold on ${some(user.missing_nodes)} may be missing.`}
      </Notice>
      <Notice tone="warn">
        {user.scim === "missing" && "No SCIM user matches this login, so the provider cannot deactivate it."}
      </Notice>
      {user.disabled_by.map(({ cause, actor, since, reason: why }) => (
        <Notice key={cause} tone="warn">
          Disabled by {actor || cause}, {relative(since)}.{why && ` Reason: ${why}`}
        </Notice>
      ))}
      <div className="columns">
        <Card title="Identity">
          <Facts
            facts={{
              "E-mail": user.email,
              "User name": user.username,
              Subject: user.subject,
              ...(claims.length > 0 && { Claims: claims.join("\n") }),
            }}
          />
        </Card>
        <Card
          title="As last confirmed"
          aside={may("GET /access") && <Link to={withQuery("/access", person)}>What they can use</Link>}
        >
          <Facts
            facts={{
              Groups: text([user.groups ?? [], user.scim_groups ?? []].flat()),
              ...(user.role && {
                Role: label(user.role),
                Teams: text(Object.entries(user.teams ?? {}).map(([team, role]) => `${team} (${role})`)),
              }),
              "First seen": <When time={user.first_seen} />,
              "Last checked": <When time={user.last_check} />,
            }}
          />
        </Card>
      </div>
      {user.factors && <FactorsCard id={user.id} factors={user.factors} onChange={refresh} />}
      {parts.map((Part, index) => (
        <Part key={index} user={user} />
      ))}
      {held.length === 0 && <p className="card empty">They hold no sessions, grants, keys or accounts.</p>}
      {held.map((each) => (
        <HoldingCard key={each.holding.field} {...each} onChange={refresh} />
      ))}
      <Card
        title="Logins and denials"
        aside={may("GET /explain") && <Link to={withQuery("/explain", person)}>Explain a decision</Link>}
      >
        <LoginTable query={{ subject: user.subject, connector: user.connector }} />
      </Card>
      {ownUsers.dialogs}
    </>
  );
}
