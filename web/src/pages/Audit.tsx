import { useState } from "react";
import { withQuery } from "../api/client";
import { usePoll } from "../api/hooks";
import type { AuditEntry, AuditLog } from "../api/types";
import { Card, Notice, PageHead, Search } from "../ui/basics";
import { some, text } from "../ui/format";
import { type Column, Table } from "../ui/Table";

const COLUMNS: Column<AuditEntry>[] = [
  { name: "Time", cell: (entry) => new Date(entry.timestamp).toLocaleString() },
  { name: "Action", cell: (entry) => <b>{entry.action}</b> },
  { name: "Target", style: "wide", cell: (entry) => text(entry.target) },
  { name: "Actor", cell: (entry) => entry.actor },
  { name: "From", style: "code", cell: (entry) => text(entry.client_ip) },
  { name: "Node", cell: (entry) => entry.node_id },
];

function Entries({ search }: { search: string }) {
  // The cursors of the pages that led to this one.
  const [cursors, setCursors] = useState<string[]>([]);
  const { data, error } = usePoll<AuditLog>(withQuery("/audit/log", { search, before: cursors.at(-1) ?? "" }), 10_000);
  const missing = data?.missing_nodes ?? [];
  return (
    <>
      <Notice>{error?.message}</Notice>
      <Notice tone="warn">{missing.length > 0 && `Changes made through ${some(missing)} are missing.`}</Notice>
      <Card>
        <Table
          name="Audit log"
          columns={COLUMNS}
          rows={data?.entries ?? (error && [])}
          rowKey={(entry) => entry.id}
          empty="No changes to show."
        />
        <div className="pager">
          <button disabled={cursors.length === 0} onClick={() => setCursors(cursors.slice(0, -1))}>
            Newer
          </button>
          <button
            disabled={!data?.next || data.next === cursors.at(-1)}
            onClick={() => setCursors([...cursors, data?.next ?? ""])}
          >
            Older
          </button>
        </div>
      </Card>
    </>
  );
}

export function Audit() {
  const [search, setSearch] = useState("");
  return (
    <>
      <PageHead title="Audit log" about="Every change made through the admin API or the command line.">
        <Search name="Actor, action or target" onSearch={setSearch} />
      </PageHead>
      <Entries key={search} search={search} />
    </>
  );
}
