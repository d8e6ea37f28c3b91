// Who can use this, and what can this person use. The question is in the address, so that it can be linked to.
import { useState } from "react";
import { useCaller } from "../api/access";
import { usePoll } from "../api/hooks";
import { withQuery } from "../api/paths";
import { Badge, Card, Notice, PageHead, When } from "../ui/basics";
import { ExportButton } from "../ui/download";
import { NONE } from "../ui/format";
import { Link, useQuery } from "../ui/router";
import { type Column, CursorPager, Table } from "../ui/Table";
import { type Filter, Filters } from "./Filters";
import { ACCESS_COLUMNS, type Line, linesOf, loadAccess } from "./lines";

/** A page ends only after a whole person, so it can have more. */
const CELLS_OF_PAGE = 50;
const INTERVAL_MS = 300_000;

function Person({ line: { who, user, subject, connector, email } }: { line: Line }) {
  if (who === "anonymous") return <Badge tone="warn">Anybody, without a login</Badge>;
  if (who === "unseen" && !connector) return <span className="muted">Others</span>;
  if (who === "unseen") return <span className="muted">Users of {connector} whom Kith has not seen</span>;
  return (
    <>
      <Link to={withQuery("/access", { user: subject, connector })} title={email}>
        <b>{user}</b>
      </Link>
      <span className="muted"> {connector}</span>
    </>
  );
}

const COLUMNS: Column<Line>[] = [{ name: "Person", cell: (line) => <Person line={line} /> }, ...ACCESS_COLUMNS];

const LAST_USE: Column<Line> = {
  name: "Last use",
  cell: ({ last_used, unused_since }) => {
    if (last_used) return <When time={last_used} />;
    return unused_since ? <Badge>None since {new Date(unused_since).toLocaleDateString()}</Badge> : NONE;
  },
};

function Answer({ filter }: { filter: Filter }) {
  const [cursors, setCursors] = useState<string[]>([]);
  const path = withQuery("/access", { ...filter, limit: CELLS_OF_PAGE, after: cursors.at(-1) ?? "" });
  const { data, error } = usePoll(path, INTERVAL_MS, loadAccess);
  const none = filter.user ? "This person has no access." : "Nobody has access.";
  return (
    <>
      <Notice>{error?.message}</Notice>
      {(data || !error) && (
        <Table
          name="Access"
          columns={filter.last_use ? [...COLUMNS, LAST_USE] : COLUMNS}
          rows={data && linesOf(data.rows)}
          rowKey={(line) => line.key}
          empty={cursors.length > 0 ? "Nobody else has access." : none}
        />
      )}
      {(data?.next || cursors.length > 0) && (
        <CursorPager cursors={cursors} next={data?.next} onMove={setCursors} words={["Previous", "Next"]} />
      )}
    </>
  );
}

export function AccessReview() {
  const query = useQuery();
  const { team } = useCaller();
  const { user = "", connector = "", kind = "", name = "", part = "", last_use = "" } = Object.fromEntries(query);
  const filter = { user, connector, kind, name, part, last_use };
  const people = team ? `the people of ${team}` : "the people whom Kith knows";
  return (
    <>
      <PageHead title="Access review" about={`Who can use what, among ${people}. What is denied is not listed.`}>
        <ExportButton path={withQuery("/access/export", filter)} file="access.csv" />
      </PageHead>
      <Card>
        <Filters filter={filter} />
        <Answer key={String(query)} filter={filter} />
      </Card>
    </>
  );
}
