// What a person holds on all nodes: sessions, grants, keys and accounts.
import { useMay } from "../api/access";
import { call } from "../api/client";
import { itemPath, withQuery } from "../api/paths";
import type { Grant, UserDetails } from "../api/types";
import { Badge, Card, When } from "../ui/basics";
import { announce, Confirm } from "../ui/dialogs";
import { label, text } from "../ui/format";
import { Link } from "../ui/router";
import { type Column, fieldColumn, type Having, PagedTable } from "../ui/Table";
import { personPage } from "./words";

interface Holding<Item> {
  title: string;
  id: (item: Item) => string;
  columns: Column<Item>[];
  end?: {
    path: "/sessions/{id}" | "/grants/{id}" | "/personal-keys/{id}";
    verb: string;
    object: (item: Item) => string;
    consequence: string;
  };
}

/** Returns the user with every list, and with the name from its grant in each session of an agent. */
function holderOf(user: UserDetails) {
  // A node of release 0.3.0 sends neither.
  const { made_keys = [], other_accounts = [] } = user;
  const agentOf = (client: string) => user.grants.find((grant) => grant.client_id === client)?.agent;
  return {
    ...user,
    made_keys,
    other_accounts,
    mcp_sessions: user.mcp_sessions.map((one) => ({ ...one, agent: agentOf(one.client_id) })),
  };
}

type Holder = ReturnType<typeof holderOf>;
type ListName = { [Name in keyof Holder]-?: Holder[Name] extends object[] ? Name : never }[keyof Holder];

/** Checks a holding against the items of the user's list, and returns it for the card that shows any holding. */
function holding<Name extends ListName>(list: Name, held: Holding<Holder[Name][number]>) {
  return { list, ...(held as Holding<unknown>) };
}

const time = <Field extends string>(name: string, field: Field): Column<Having<Field>> => ({
  name,
  cell: (item) => <When time={item[field]} />,
});
/** The ID of an agent that registered itself says nothing. */
export const clientOf = (item: Pick<Grant, "agent" | "client_id">) => text(item.agent ?? item.client_id);

const HOLDINGS = [
  holding("sessions", {
    title: "Sessions",
    id: (item) => item.ref,
    columns: [
      fieldColumn("From", "client_ip", "code"),
      {
        name: "Browser",
        cell: (session) => <span title={text(session.user_agent)}>{text(session.browser ?? session.user_agent)}</span>,
      },
      time("Created", "created"),
      time("Last seen", "last_seen"),
      time("Expires", "expires"),
    ],
    end: {
      path: "/sessions/{id}",
      verb: "End",
      object: (session) => `the session from ${session.client_ip ?? session.ref}`,
      consequence: "The person is signed out of this session on every node.",
    },
  }),
  holding("grants", {
    title: "Grants to clients",
    id: (item) => item.id,
    columns: [
      { name: "Client", cell: clientOf },
      fieldColumn("Scopes", "scopes", "wide"),
      time("Created", "created"),
      time("Expires", "expires"),
    ],
    end: {
      path: "/grants/{id}",
      verb: "Revoke",
      object: (grant) => `the grant to ${clientOf(grant)}`,
      consequence: "The client can no longer refresh or introspect these tokens, on any node.",
    },
  }),
  holding("llm_keys", {
    title: "Keys for models",
    id: (item) => item.id,
    columns: [
      fieldColumn("Name", "name"),
      fieldColumn("Key", "redacted_value", "code"),
      time("Created", "created"),
      { name: "Expires", cell: (key) => (key.revoked ? <Badge>Revoked</Badge> : <When time={key.expires_at} />) },
    ],
    end: {
      path: "/personal-keys/{id}",
      verb: "Delete",
      object: (key) => `the key ${key.name}`,
      consequence: "The key is refused on every node. The person can make another.",
    },
  }),
  holding("admin_tokens", {
    title: "Admin tokens",
    id: (item) => item.id,
    columns: [
      fieldColumn("Name", "name"),
      fieldColumn("Role", "role"),
      fieldColumn("Team", "team"),
      time("Expires", "expires_at"),
    ],
  }),
  holding("made_keys", {
    title: "Keys that they made for others",
    id: (item) => item.id,
    columns: [
      fieldColumn("Name", "name"),
      { name: "Kind", cell: (key) => (key.kind === "mcp_key" ? "MCP key" : "Auth key") },
      time("Created", "created_at"),
      time("Expires", "expires_at"),
    ],
  }),
  holding("other_accounts", {
    title: "Accounts with the same address",
    id: (item) => item.id,
    columns: [
      {
        name: "Account",
        cell: (account) => <Link to={personPage(account.id)}>{text(account.username)}</Link>,
      },
      fieldColumn("Connector", "connector"),
      { name: "Status", cell: (account) => label(account.status) },
      { name: "Same person", cell: (account) => (account.same_person ? "Yes" : "Not certain") },
    ],
  }),
  holding("mcp_accounts", {
    title: "Connected accounts",
    id: (item) => item.app,
    columns: [
      fieldColumn("App", "app"),
      fieldColumn("Type", "type"),
      time("Connected", "created"),
      time("Expires", "expires"),
    ],
  }),
  holding("mcp_sessions", {
    title: "Sessions of agents",
    id: (item) => item.ref,
    columns: [{ name: "Client", cell: clientOf }, fieldColumn("Calls in flight", "in_flight")],
  }),
  holding("saml_apps", {
    title: "SAML apps",
    id: (item) => item.app,
    columns: [
      fieldColumn("App", "app"),
      fieldColumn("Entity ID", "entity_id", "code"),
      time("Last login", "last_login"),
    ],
  }),
];

function HoldingCard({ held, items, onChange }: { held: Holding<unknown>; items: unknown[]; onChange: () => void }) {
  const { id, title, end } = held;
  const may = useMay();
  const columns = [...held.columns];
  if (end && may(`DELETE ${end.path}`)) {
    const action = async (item: unknown) => {
      announce("It has ended.", await call("DELETE", itemPath(end.path, id(item))));
      onChange();
    };
    const cell = (item: unknown) => (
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
      <PagedTable name={title} columns={columns} rows={items} rowKey={id} empty="None." />
    </Card>
  );
}

/** Returns the names of what a disable leaves unless it is told to end everything. */
export function remainsOf(user: UserDetails): string[] {
  const { made_keys, other_accounts } = holderOf(user);
  const open = other_accounts.filter((account) => account.same_person && account.status !== "disabled");
  return [...made_keys.map((key) => key.name), ...open.map((account) => `${account.username} at ${account.connector}`)];
}

/** The list lacks what a node has not reported, and bearer tokens, so the button does not depend on it. */
export function SignOut({ user, onChange }: { user: UserDetails; onChange: () => void }) {
  if (!useMay()("DELETE /sessions") || user.status !== "active") return null;
  const action = async () => {
    const path = withQuery("/sessions", { user: user.subject, connector: user.connector });
    announce("They are signed out.", await call("DELETE", path));
    onChange();
  };
  return (
    <Confirm
      verb="End"
      object="all sessions"
      consequence="Their sessions and grants end on every node, and they can sign in again. Keys stay, and so do the sessions that applications keep themselves. If the password is known too, reset it instead."
      action={action}
    />
  );
}

export function Holdings({ user, onChange }: { user: UserDetails; onChange: () => void }) {
  const holder = holderOf(user);
  const holdings = HOLDINGS.filter(({ list }) => holder[list].length > 0);
  if (holdings.length === 0) return <p className="card empty">They hold no sessions, grants, keys or accounts.</p>;
  return holdings.map((held) => (
    <HoldingCard key={held.list} held={held} items={holder[held.list]} onChange={onChange} />
  ));
}
