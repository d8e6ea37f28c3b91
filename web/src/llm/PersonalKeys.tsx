// The keys that users have made for themselves on their account page.
import { useCallback, useState } from "react";
import { useMay } from "../api/access";
import { call, getPage } from "../api/client";
import { usePoll } from "../api/hooks";
import { itemPath, withQuery } from "../api/paths";
import type { PersonalKey } from "../api/types";
import { Badge, Card, Notice, PageHead, Search, When } from "../ui/basics";
import { announce, Confirm } from "../ui/dialogs";
import { Link } from "../ui/router";
import { type Column, PAGE_SIZE, Pager, Table } from "../ui/Table";
import { expiresSoon } from "./ExpiringKeys";

function holder({ user, person }: PersonalKey) {
  const [connector = "", ...subject] = user.split(":");
  return <Link to={withQuery("/users", { id: subject.join(":"), connector })}>{person ?? user}</Link>;
}

const COLUMNS: Column<PersonalKey>[] = [
  { name: "Name", cell: (key) => <b>{key.name}</b> },
  { name: "Person", cell: holder },
  { name: "Key", style: "code", cell: (key) => key.redacted_value },
  { name: "Created", cell: (key) => <When time={key.created} /> },
  {
    name: "Expires",
    cell: (key) =>
      key.revoked ? (
        <Badge>Revoked</Badge>
      ) : (
        <>
          <When time={key.expires_at} /> {!key.rotated && expiresSoon(key) && <Badge tone="warn">Soon</Badge>}
        </>
      ),
  },
];

export function PersonalKeys() {
  const [query, setQuery] = useState({ search: "", offset: 0 });
  const path = withQuery("/personal-keys", { ...query, limit: PAGE_SIZE });
  const { data, error, refresh } = usePoll(path, 10_000, getPage);
  const search = useCallback(
    (search: string) => setQuery((old) => (old.search === search ? old : { search, offset: 0 })),
    [],
  );
  const remove = async ({ id }: PersonalKey) => {
    announce("The key is deleted.", await call("DELETE", itemPath("/personal-keys/{id}", id)));
    refresh();
  };
  const removing: Column<PersonalKey> = {
    name: "Actions",
    style: "actions",
    cell: (key) => (
      <Confirm
        quiet
        verb="Delete"
        object={key.name}
        consequence="The key is refused on every node. The user can make another."
        action={() => remove(key)}
      />
    ),
  };
  return (
    <>
      <PageHead title="Personal keys" about="The keys that people make and renew for themselves on their account page.">
        <Search name="Search" onSearch={search} />
      </PageHead>
      <Notice>{error?.message}</Notice>
      <Card>
        <Table
          name="Personal keys"
          columns={useMay()("DELETE /personal-keys/{id}") ? [...COLUMNS, removing] : COLUMNS}
          rows={data?.rows ?? (error && [])}
          rowKey={(key) => key.id}
          empty={query.search ? "Nothing to show." : "Nobody has made one."}
        />
        <Pager offset={query.offset} total={data?.total ?? 0} onMove={(offset) => setQuery({ ...query, offset })} />
      </Card>
    </>
  );
}
