// Finds a user. With ?id= it is the page of one.
import { useCallback, useState } from "react";
import { withQuery } from "../api/client";
import { usePoll } from "../api/hooks";
import type { Connectors } from "../api/types";
import { Card, Choice, Notice, PageHead, Search } from "../ui/basics";
import { text } from "../ui/format";
import { Link, useQuery } from "../ui/router";
import { type Column, PAGE_SIZE, Pager, Table } from "../ui/Table";
import { ProvisioningCard, useProvisioned } from "./Provisioning";
import { nameOf, type User, UserPage, type UserPart, UserStatus } from "./User";

const COLUMNS: Column<User>[] = [
  {
    name: "User",
    cell: (user) => (
      <Link to={withQuery("/users", { id: user.id })}>
        <b>{nameOf(user)}</b>
      </Link>
    ),
  },
  { name: "Status", cell: (user) => <UserStatus user={user} /> },
  { name: "E-mail", cell: (user) => text(user.email) },
  { name: "User name", cell: (user) => text(user.username) },
  { name: "Connector", cell: (user) => user.connector },
];

const STATUSES = { all: "All", active: "Active", disabled: "Disabled", gone: "Gone" };
const WITH_SCIM = { ...STATUSES, provisioned: "Provisioned", missing: "Not in SCIM" };

function filterOf(status: string) {
  return { status: status === "all" || status === "missing" ? "" : status, scim: status === "missing" ? status : "" };
}

function UserList() {
  const provisioned = useProvisioned();
  const [query, setQuery] = useState({ search: "", group: "", connector: "", status: "all", offset: 0 });
  const { data, error } = usePoll<{ users: User[]; matched: number }>(
    withQuery("/users", {
      ...query,
      ...filterOf(query.status),
      provisioned: true,
      order: "active_first",
      limit: PAGE_SIZE,
    }),
    15_000,
  );
  const search = useCallback(
    (search: string) => setQuery((old) => (old.search === search ? old : { ...old, search, offset: 0 })),
    [],
  );
  const searchGroup = useCallback(
    (group: string) => setQuery((old) => (old.group === group ? old : { ...old, group, offset: 0 })),
    [],
  );
  const connectors = (usePoll<Connectors>("/connectors", 60_000).data?.connectors ?? []).filter(
    ({ type }) => type !== "continuity",
  );
  const isFiltered = query.group !== "" || query.connector !== "" || query.search !== "" || query.status !== "all";
  return (
    <>
      <PageHead title="Users" about="Everybody who has logged in, or whom SCIM has provisioned.">
        <Choice
          name="Status"
          value={query.status}
          options={provisioned.length > 0 ? WITH_SCIM : STATUSES}
          onChange={(status) => setQuery({ ...query, status, offset: 0 })}
        />
        <Search name="Name or e-mail" onSearch={search} />
        <Search name="Exact group" onSearch={searchGroup} />
        {connectors.length > 1 && (
          <select
            aria-label="Connector"
            value={query.connector}
            onChange={(event) => setQuery({ ...query, connector: event.target.value, offset: 0 })}
          >
            <option value="">All connectors</option>
            {connectors.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
      </PageHead>
      <Notice>{error?.message}</Notice>
      <Card>
        <Table
          name="Users"
          columns={COLUMNS}
          rows={data?.users ?? (error && [])}
          rowKey={(user) => user.id}
          empty={isFiltered ? "No user matches." : "Nobody has logged in yet."}
        />
        <Pager offset={query.offset} total={data?.matched ?? 0} onMove={(offset) => setQuery({ ...query, offset })} />
      </Card>
      {provisioned.map((each) => (
        <ProvisioningCard key={each.connector} of={each} />
      ))}
    </>
  );
}

export function Users({ parts }: { parts: UserPart[] }) {
  const query = useQuery();
  const id = query.get("id");
  return id ? (
    <UserPage key={String(query)} id={id} parts={parts} connector={query.get("connector") ?? ""} />
  ) : (
    <UserList />
  );
}
