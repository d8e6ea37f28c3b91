// The one list of the history, for the Activity page, a person's page and an application's page.
import { useCallback, useState } from "react";
import { useMay } from "../api/access";
import { get } from "../api/client";
import { usePoll } from "../api/hooks";
import { type Filled, withQuery } from "../api/paths";
import type { AuditedUser, AuditEntry, ConfigurationHistory, HistoryEntry } from "../api/types";
import { targetOf } from "../pages/auditWords";
import { Badge, Card, Notice, When } from "../ui/basics";
import { count, dollars, milliseconds, NONE, some, text } from "../ui/format";
import { Link } from "../ui/router";
import { type Column, CursorPager, Table } from "../ui/Table";
import { Entry, explanationOf, personPage } from "./Entry";
import type { Filter } from "./filter";
import { wantsLogins, withLogins } from "./logins";
import { agentName, asChange, headlineOf, localTime, nameOfAudited, thingOf, whoOf } from "./words";

const INTERVAL_MS = 5000;
const MOST_LOGINS = 200;
const RECENT = 10;

function Person({ user }: { user: AuditedUser }) {
  if (user.erased) return nameOfAudited(user);
  return <Link to={withQuery("/users", { id: user.id })}>{nameOfAudited(user)}</Link>;
}

export function Who({ entry }: { entry: HistoryEntry }) {
  const page = useMay()("GET /users/{id}") && personPage(entry);
  return page ? <Link to={page}>{whoOf(entry)}</Link> : text(whoOf(entry));
}

function Agent({ entry }: { entry: HistoryEntry }) {
  const { kind, client } = entry;
  if (kind !== "tool_call" || !client || client === whoOf(entry)) return null;
  return <small title={client}> through {agentName(client)}</small>;
}

export function Thing({ entry }: { entry: HistoryEntry }) {
  const change = asChange(entry);
  if (change) return change.target_user ? <Person user={change.target_user} /> : targetOf(change).name;
  const path = entry.kind === "access" && entry.outcome !== "ok" && entry.path !== "/" && entry.path;
  return (
    <>
      {text(thingOf(entry))} {path && <small>{path}</small>}
    </>
  );
}

/** A revision says itself what it changes, in its comment. */
function commentOn({ action, target, timestamp }: AuditEntry, history?: ConfigurationHistory): string | undefined {
  const version = history?.versions.find((each) => target === `version ${each.version}`);
  // After a partition, another revision may have the number.
  const isIt = version?.created_at && Math.abs(Date.parse(version.created_at) - Date.parse(timestamp)) < 60_000;
  return action.startsWith("configuration.") && isIt ? version.comment : undefined;
}

function Details({ entry, comment }: { entry: HistoryEntry; comment?: string }) {
  const explanation = useMay()("GET /explain") && explanationOf(entry);
  const change = asChange(entry);
  if (change) return text([...targetOf(change).details, ...(comment ? [comment] : [])].join("\n"));
  if (entry.outcome === "ok") {
    const { cost, input_tokens = 0, output_tokens = 0, duration_ms } = entry;
    const tokens = input_tokens + output_tokens;
    const figures = [tokens > 0 && `${count(tokens)} tokens`, dollars(cost), milliseconds(duration_ms)];
    return <span className="muted">{figures.filter((one) => one && one !== NONE).join(" · ") || entry.cause}</span>;
  }
  return (
    <>
      {entry.cause} {explanation && <Link to={explanation}>Explain</Link>}
    </>
  );
}

function Headline({ entry }: { entry: HistoryEntry }) {
  const tone = entry.outcome === "ok" ? (entry.kind === "change" ? "accent" : "good") : "warn";
  return (
    <>
      <Badge tone={entry.outcome === "failed" ? "bad" : tone}>{headlineOf(entry)}</Badge>
      {entry.count > 1 && <span className="muted"> {count(entry.count)}×</span>}
    </>
  );
}

function useEntries(filter: Filter, limit: number, before: string) {
  const seesLogins = useMay()("GET /logins");
  const asked = JSON.stringify(filter);
  const load = useCallback(
    async (path: Filled<"/history">) => {
      const wanted: Filter = JSON.parse(asked);
      const page = await get(path);
      if (page.enabled || !seesLogins || !wantsLogins(wanted)) return page;
      const { user = "", connector = "", search = "" } = wanted;
      const query = { search, connector, subject: connector && user, limit: MOST_LOGINS };
      return { ...page, entries: withLogins(page, (await get(withQuery("/logins", query))).entries, wanted, before) };
    },
    [asked, before, seesLogins],
  );
  return usePoll(withQuery("/history", { ...filter, limit, before }), INTERVAL_MS, load);
}

interface ListProps {
  /** Another filter needs another instance, since the cursors belong to it. */
  filter: Filter;
  /** Only the latest few, and no older pages. */
  isBrief?: boolean;
}

export function ActivityList({ filter, isBrief }: ListProps) {
  const [cursors, setCursors] = useState<string[]>([]);
  const [opened, setOpened] = useState<HistoryEntry>();
  const { data, error } = useEntries(filter, isBrief ? RECENT : 50, cursors.at(-1) ?? "");
  const entries = data?.entries.slice(0, isBrief ? RECENT : undefined);
  const hasRevisions = entries?.some(({ action }) => action?.startsWith("configuration."));
  const history = usePoll(useMay()("GET /configuration") && hasRevisions ? "/configuration" : null, 10_000).data;
  const comment = (entry: HistoryEntry) => (entry.kind === "change" ? commentOn(asChange(entry)!, history) : undefined);
  const columns: Column<HistoryEntry>[] = [
    {
      name: "Time",
      cell: (entry) => (
        <button className="link light" onClick={() => setOpened(entry)}>
          {isBrief ? <When time={entry.timestamp} /> : localTime(entry.timestamp)}
        </button>
      ),
    },
    { name: "What", cell: (entry) => <Headline entry={entry} /> },
    {
      name: "Who",
      style: "wide",
      cell: (entry) => (
        <>
          <Who entry={entry} />
          <Agent entry={entry} />
        </>
      ),
    },
    { name: "Where", style: "wide", cell: (entry) => <Thing entry={entry} /> },
    { name: "Details", style: "wide", cell: (entry) => <Details entry={entry} comment={comment(entry)} /> },
    { name: "From", style: "code", cell: (entry) => text(entry.client_ip) },
  ];
  const gaps = data?.gaps ?? [];
  const missing = data?.missing_nodes.filter((node) => !gaps.some((gap) => gap.node_id === node)) ?? [];
  return (
    <>
      <Notice>{error?.message}</Notice>
      <Notice tone="warn">
        {[
          ...(missing.length > 0 ? [`The entries of ${some(missing)} are missing.`] : []),
          ...gaps.map(({ node_id, since }) => `Entries of ${node_id} after ${localTime(since)} may be missing.`),
        ].join("\n")}
      </Notice>
      <Table
        name="Activity"
        columns={columns}
        rows={entries ?? (error && [])}
        rowKey={(entry) => entry.id || JSON.stringify(entry)}
        empty={isBrief || Object.keys(filter).length === 0 ? "Nothing has happened lately." : "No entry matches."}
      />
      {!isBrief && (data?.next || cursors.length > 0) && (
        <CursorPager cursors={cursors} next={data?.next} onMove={setCursors} />
      )}
      {!isBrief && data?.enabled === false && wantsLogins(filter) && (
        <small>
          Only the latest sign-ins and refusals are shown, and a restart forgets them. To keep them, set
          history.enabled.
        </small>
      )}
      {opened && <Entry entry={opened} comment={comment(opened)} onClose={() => setOpened(undefined)} />}
    </>
  );
}

/** The card on the page of a person or an application. */
export function RecentActivity({ filter }: { filter: Filter }) {
  return (
    <Card title="Recent activity" aside={<Link to={withQuery("/activity", filter)}>All activity</Link>}>
      <ActivityList isBrief filter={filter} />
    </Card>
  );
}
