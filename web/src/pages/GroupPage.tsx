// The groups, and with ?name= the page of one: its members, and what it opens.
import { type FormEvent, useState } from "react";
import { useMay } from "../api/access";
import { usePoll } from "../api/hooks";
import type { Application, UserGroup } from "../api/types";
import { pageOf, TYPES } from "../apps/words";
import { Members } from "../people/Members";
import { GroupRequests } from "../requests/GroupRequests";
import { Badge, Card, Notice, PageHead, Search } from "../ui/basics";
import { Modal } from "../ui/dialogs";
import { count, label, NONE, some, text } from "../ui/format";
import { Link, navigate, useQuery } from "../ui/router";
import { type Column, PagedTable } from "../ui/Table";
import { groupPage, groupsNamedBy, isAbout, useApplications, useGroups } from "./Groups";

type GroupName = Pick<UserGroup, "name" | "connector">;

const namesGroup = (app: Application, group: GroupName) =>
  isAbout(app, group.connector) && !!app.allow?.groups?.includes(group.name);

function Opens({ group, role }: { group: GroupName; role?: string }) {
  const apps = useApplications();
  const may = useMay();
  const teams = usePoll(may("GET /teams") ? "/teams" : null, 60_000).data ?? [];
  const rows = [
    ...(role ? [{ name: "The dashboard", to: "", what: `The role ${role}` }] : []),
    ...(apps ?? [])
      .filter((app) => namesGroup(app, group))
      .map(({ name, type }) => ({ name, to: pageOf(name), what: TYPES[type] })),
    ...teams.flatMap(({ user_path, operators, viewers }) => {
      const what = operators.includes(group.name) ? "leads" : viewers.includes(group.name) && "views";
      return what ? [{ name: user_path, to: "/teams", what: `A team that it ${what}` }] : [];
    }),
  ];
  const open =
    apps?.filter((app) => isAbout(app, group.connector) && app.allow?.everyone).map(({ name }) => name) ?? [];
  return (
    <Card title="What it opens">
      <PagedTable
        name="What it opens"
        rows={rows}
        rowKey={(row) => row.to + row.name}
        empty={
          may("GET /access")
            ? "No application names this group. Choose it on an application's page."
            : "Your role does not include this."
        }
        columns={[
          { name: "Name", cell: (row) => <Link to={row.to}>{row.name}</Link> },
          { name: "What it is", cell: (row) => row.what },
        ]}
      />
      {may("GET /access") && (
        <small>
          {open.length > 0 && `Everybody may also use ${some(open)}. `}
          The <Link to="/access">access review</Link> also covers written rules, models and tools.
        </small>
      )}
    </Card>
  );
}

function GroupPage({ group }: { group: GroupName }) {
  const known = useGroups().data?.groups.find((one) => one.name === group.name && one.connector === group.connector);
  return (
    <>
      <PageHead title={group.name} about={`A group of the people of ${group.connector}.`} />
      <Opens group={group} role={known?.role} />
      <Members {...group} />
      <GroupRequests group={group.name} />
    </>
  );
}

/** A group is only a name, so this opens its page, where the first member makes it. */
function NewGroup({ known, onClose }: { known: UserGroup[]; onClose: () => void }) {
  const connectors = usePoll("/connectors", 60_000).data?.connectors.filter(({ type }) => type !== "continuity") ?? [];
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const name = String(fields.get("name")).trim();
    const connector = String(fields.get("connector") ?? connectors[0]!.name);
    const same = known.find((one) => one.connector === connector && one.name.toLowerCase() === name.toLowerCase());
    navigate(groupPage(same?.name ?? name, connector));
  };
  return (
    <Modal title="New group" onClose={onClose}>
      <form onSubmit={submit}>
        <label className="field">
          Name
          <input name="name" required maxLength={200} pattern="[^,]*[^,\s][^,]*" title="A name without a comma" />
        </label>
        {connectors.length > 1 && (
          <label className="field">
            For the people of
            <select name="connector">
              {connectors.map(({ name }) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
        )}
        <div className="buttons">
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button className="primary" disabled={connectors.length === 0}>
            Choose its members
          </button>
        </div>
      </form>
    </Modal>
  );
}

function withEmptyGroups(groups: UserGroup[], apps?: Application[]): UserGroup[] {
  const empty = [...new Set(groups.map(({ connector }) => connector))].flatMap((connector) =>
    groupsNamedBy(apps, connector)
      .filter((name) => !groups.some((one) => one.name === name && one.connector === connector))
      .map((name) => ({ name, connector, members: 0 })),
  );
  return [...groups, ...empty];
}

function GroupList() {
  const may = useMay();
  const [isAdding, setAdding] = useState(false);
  const { data, error } = useGroups();
  const apps = useApplications();
  const [search, setSearch] = useState("");
  const opened = (group: UserGroup) => apps!.filter((app) => namesGroup(app, group)).map(({ name }) => name);
  const columns: (Column<UserGroup> | false | undefined)[] = [
    {
      name: "Group",
      cell: (group) => (
        <Link to={groupPage(group.name, group.connector)}>
          <b>{group.name}</b>
        </Link>
      ),
    },
    new Set(data?.groups.map((group) => group.connector)).size > 1 && {
      name: "Connector",
      cell: (group) => group.connector,
    },
    { name: "Members", cell: (group) => count(group.members) },
    apps && { name: "Applications", style: "wide", cell: (group) => text(some(opened(group))) },
    { name: "Role", cell: ({ role }) => (role ? <Badge tone="accent">{label(role)}</Badge> : NONE) },
  ];
  const listed = data && (data.matched > data.groups.length ? data.groups : withEmptyGroups(data.groups, apps));
  const groups = listed?.filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()));
  return (
    <>
      <PageHead
        title="Groups"
        about="A group exists as long as somebody is in it, or a role or an application names it."
      >
        <Search name="Name" onSearch={setSearch} />
        {may("POST /memberships") && (
          <button className="primary" onClick={() => setAdding(true)}>
            New group
          </button>
        )}
      </PageHead>
      {isAdding && <NewGroup known={data?.groups ?? []} onClose={() => setAdding(false)} />}
      <Notice>{error?.message}</Notice>
      <Card>
        <PagedTable
          name="Groups"
          columns={columns.filter((column) => !!column)}
          rows={groups?.sort((one, other) => one.name.localeCompare(other.name)) ?? (error && [])}
          rowKey={(group) => `${group.connector}:${group.name}`}
          empty={search ? "No group matches." : "There are no groups yet."}
        />
        {data && data.matched > data.groups.length && (
          <small>
            These are the {count(data.groups.length)} largest of {count(data.matched)}.
          </small>
        )}
      </Card>
    </>
  );
}

export function Groups() {
  const { name, connector } = Object.fromEntries(useQuery());
  return name && connector ? <GroupPage key={`${connector}:${name}`} group={{ name, connector }} /> : <GroupList />;
}
