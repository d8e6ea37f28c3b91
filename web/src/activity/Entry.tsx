// One entry of the history: a few sentences, where to go from here, and last its raw fields.
import { useMay } from "../api/access";
import { usePoll } from "../api/hooks";
import { itemPath, withQuery } from "../api/paths";
import type { HistoryEntry } from "../api/types";
import { Badge, Facts } from "../ui/basics";
import { Modal } from "../ui/dialogs";
import { count, dollars, label, milliseconds, text } from "../ui/format";
import { Link } from "../ui/router";
import { Table } from "../ui/Table";
import { BY_POLICY } from "./logins";
import { headlineOf, personOf, sentencesOf, whoOf } from "./words";

/** An entry hardly changes. */
const INTERVAL_MS = 600_000;
const ATTEMPTS = { ok: "Answered", failed: "Failed", skipped: "Skipped" };
const APP_DOORS = ["proxy", "forwardAuth"];
const CLIENT_DOORS = ["oidcProvider", "samlProvider"];

/** Returns the address of the page of the entry's person, if it has one. */
export function personPage(entry: HistoryEntry): string | undefined {
  const { connector, subject } = personOf(entry);
  if (entry.actor_user?.erased) return undefined;
  const id = entry.actor_user?.id ?? entry.user_id;
  return id ? withQuery("/users", { id }) : connector ? withQuery("/users", { id: subject, connector }) : undefined;
}

/** Returns the question for the page that explains a decision, if a rule may have refused a known person. */
export function explanationOf(entry: HistoryEntry): string | undefined {
  const { kind, outcome, door, reason, host = "", path = "", method = "", app, model, tool } = entry;
  const { connector, subject: user } = personOf(entry);
  if (outcome !== "refused" || kind === "sign_in" || !connector) return undefined;
  const ask = (question: Record<string, string>) => withQuery("/explain", { ...question, user, connector });
  if (app && tool) return ask({ tool: `${app}/${tool}` });
  if (model) return ask({ model });
  if (app && door && app !== door && CLIENT_DOORS.includes(door)) return ask({ client: app });
  const isOfApp = door ? APP_DOORS.includes(door) : BY_POLICY.has(reason ?? "");
  return isOfApp ? ask({ url: host + path, method }) : undefined;
}

function Course({ entry: { attempts = [], cost_lines = [] } }: { entry: HistoryEntry }) {
  return (
    <>
      {attempts.some(({ outcome }) => outcome !== "ok") && (
        <Table
          name="Attempts"
          rows={attempts.map((attempt, index) => ({ ...attempt, index }))}
          rowKey={(attempt) => attempt.index}
          empty=""
          columns={[
            { name: "Attempt", cell: ({ index, provider, model }) => `${index + 1}. ${provider}/${model}` },
            {
              name: "Outcome",
              cell: ({ outcome }) => <Badge tone={outcome === "ok" ? "good" : "warn"}>{ATTEMPTS[outcome]}</Badge>,
            },
            { name: "Why", style: "wide", cell: (attempt) => text(attempt.reason) },
            { name: "Took", style: "number", cell: (attempt) => milliseconds(attempt.duration_ms) },
          ]}
        />
      )}
      {cost_lines.length > 0 && (
        <Table
          name="Parts of the cost"
          rows={cost_lines}
          rowKey={(line) => line.unit}
          empty=""
          columns={[
            { name: "Part of the cost", cell: (line) => label(line.unit) },
            { name: "Count", style: "number", cell: (line) => count(line.count) },
            { name: "Per million", style: "number", cell: (line) => dollars(line.cost_per_million) },
            { name: "Cost", style: "number", cell: (line) => dollars(line.cost) },
          ]}
        />
      )}
    </>
  );
}

/** A list leaves out the bodies of calls. Where they are stored, an operator may read them. */
function useRawFields(entry: HistoryEntry): Record<string, string> {
  const may = useMay();
  const asksTool = entry.kind === "tool_call" && may("GET /history/{id}");
  const asksModel = entry.kind === "model_call" && may("GET /audit/log/{id}");
  const ofTool = usePoll(asksTool ? itemPath("/history/{id}", entry.id) : null, INTERVAL_MS).data;
  const ofModel = usePoll(asksModel ? itemPath("/audit/log/{id}", entry.id) : null, INTERVAL_MS).data;
  const fields = Object.entries({ ...ofTool, ...ofModel, ...entry });
  return Object.fromEntries(
    fields.flatMap(([name, value]) => (value === "" || value == null ? [] : [[name, text(value)]])),
  );
}

const BODIES = { request_body: "Request", provider_request_body: "Request to the provider", response_body: "Response" };

function Bodies({ raw }: { raw: Record<string, string> }) {
  return Object.entries(BODIES).map(
    ([field, title]) =>
      raw[field] && (
        <details key={field}>
          <summary>{title}</summary>
          <pre className="arguments">{raw[field]}</pre>
        </details>
      ),
  );
}

export function Entry({ entry, comment, onClose }: { entry: HistoryEntry; comment?: string; onClose: () => void }) {
  const may = useMay();
  const raw = useRawFields(entry);
  const person = may("GET /users/{id}") && personPage(entry);
  const explanation = may("GET /explain") && explanationOf(entry);
  const { app, door = "", request_id } = entry;
  const hasAppPage = app && app !== door && [...APP_DOORS, ...CLIENT_DOORS].includes(door);
  return (
    <Modal title={headlineOf(entry)} onClose={onClose}>
      <div className="sentences">
        {[...sentencesOf(entry), ...(comment ? [comment] : [])].map((sentence, index) => (
          <p key={index}>{sentence}</p>
        ))}
      </div>
      <Course entry={entry} />
      <div className="links" onClick={onClose}>
        {explanation && <Link to={explanation}>Explain the decision</Link>}
        {person && <Link to={person}>Go to {whoOf(entry)}</Link>}
        {hasAppPage && <Link to={withQuery("/apps", { name: app })}>Go to {app}</Link>}
        {request_id && <Link to={withQuery("/activity", { request_id })}>All entries of this request</Link>}
      </div>
      <Bodies raw={raw} />
      <details>
        <summary>Raw fields</summary>
        <Facts facts={Object.fromEntries(Object.entries(raw).filter(([field]) => !(field in BODIES)))} />
      </details>
    </Modal>
  );
}
