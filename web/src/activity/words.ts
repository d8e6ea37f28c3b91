// An entry of the history in plain words.
import type { AuditedUser, AuditEntry, HistoryEntry } from "../api/types";
import { isLdapApp, labelOf, titleOf } from "../apps/words";
import { actionOf, targetOf } from "../pages/auditWords";
import { count, dollars, milliseconds, NONE, plural } from "../ui/format";

export const localTime = (time: string) =>
  new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "medium" });

/** An entry of the kind `change` has all fields of the audit log's. */
export const asChange = (entry: HistoryEntry) => (entry.kind === "change" ? (entry as AuditEntry) : undefined);

export function nameOfAudited({ name, username, erased }: AuditedUser): string {
  if (erased) return "An erased user";
  if (name && name.toLowerCase() === username?.toLowerCase()) return name;
  return name ? `${name} (${username})` : (username ?? "");
}

/** Splits CONNECTOR:SUBJECT. The subject of another issuer's token has no connector. */
export function personOf({ user = "" }: HistoryEntry): { connector: string; subject: string } {
  const colon = user.indexOf(":");
  return { connector: user.slice(0, Math.max(0, colon)), subject: user.slice(colon + 1) };
}

/** Returns "" if the entry names nobody. */
export function whoOf(entry: HistoryEntry): string {
  if (entry.actor_user) return nameOfAudited(entry.actor_user);
  if (entry.actor) return entry.actor === "erased" ? "An erased user" : entry.actor;
  // The key of an LDAP application is its DN, and the application has a shorter name.
  if (entry.key && entry.app && isLdapApp(entry.app)) return `The application ${titleOf(entry.app)}`;
  const key = entry.key_name || entry.key;
  return entry.user_name || personOf(entry).subject || (key ? `The key ${key}` : "");
}

// The ID of a client that registered itself holds all its metadata.
const CLIENT_ID_CHARACTERS = 40;

export const agentName = (id: string) =>
  id.length > CLIENT_ID_CHARACTERS ? `${id.slice(0, CLIENT_ID_CHARACTERS)}…` : id;

/** Returns the application, the model or the tool. */
export function thingOf({ kind, app, tool, model, provider, door, host }: HistoryEntry): string {
  if (tool) return app ? `${app}/${tool}` : tool;
  if (model) return provider && !model.startsWith(`${provider}/`) ? `${provider}/${model}` : model;
  if (kind === "sign_in") return labelOf(app ?? "");
  return app || (door === "admin" ? "the admin API" : (host ?? ""));
}

const HEADLINES = {
  sign_in: { ok: "Signed in", refused: "Sign-in refused", failed: "Sign-in failed" },
  access: { ok: "Admitted", refused: "Refused", failed: "Failed" },
  model_call: { ok: "Model call", refused: "Call refused", failed: "Call failed" },
  tool_call: { ok: "Tool call", refused: "Call refused", failed: "Call failed" },
};

export function headlineOf(entry: HistoryEntry): string {
  return entry.kind === "change" ? actionOf(entry as AuditEntry) : HEADLINES[entry.kind][entry.outcome];
}

function deedOf(entry: HistoryEntry): string {
  const { kind, outcome } = entry;
  const thing = thingOf(entry);
  if (kind === "change") return "made this change";
  if (kind === "sign_in") return (outcome === "ok" ? "signed in" : "could not sign in") + (thing && ` to ${thing}`);
  if (kind === "access") return `${outcome === "ok" ? "opened" : "could not open"} ${thing || "an application"}`;
  return `${outcome === "ok" ? "called" : "tried to call"} ${thing || (kind === "tool_call" ? "a tool" : "a model")}`;
}

function consumptionOf({ input_tokens, cached_input_tokens, output_tokens, cost, cost_source }: HistoryEntry) {
  if (input_tokens === undefined) return [];
  const cached = cached_input_tokens ? `, of which ${count(cached_input_tokens)} were cached,` : "";
  const guess = cost_source === "estimate" ? ", which is a guess" : "";
  return [
    `It used ${plural(input_tokens, "token")} of input${cached} and ${count(output_tokens)} of output.`,
    cost === undefined ? "Its cost is not known." : `It cost ${dollars(cost)}${guess}.`,
  ];
}

export function sentencesOf(entry: HistoryEntry): string[] {
  const { timestamp, client_ip, client, duration_ms, first_token_ms, last_timestamp } = entry;
  const how = (client ? ` through ${client}` : "") + (client_ip ? ` from ${client_ip}` : "");
  const sentences = [`${whoOf(entry) || "Somebody unknown"} ${deedOf(entry)}${how} on ${localTime(timestamp)}.`];
  const change = asChange(entry);
  if (change) {
    const { name, details } = targetOf(change);
    const target = change.target_user ? nameOfAudited(change.target_user) : name;
    return [...sentences, ...(target && target !== NONE ? [`It concerns ${target}.`] : []), ...details];
  }
  sentences.push(entry.cause);
  if (entry.count > 1) {
    const last = last_timestamp ? `, last on ${localTime(last_timestamp)}` : "";
    sentences.push(`It happened ${count(entry.count)} times${last}.`);
  }
  if (entry.mixed) sentences.push("The addresses or the causes of these were not all the same.");
  if (duration_ms !== undefined) {
    const first = first_token_ms === undefined ? "" : `, and ${milliseconds(first_token_ms)} to the first token`;
    sentences.push(`It took ${milliseconds(duration_ms)}${first}.`);
  }
  return [...sentences, ...consumptionOf(entry)].filter(Boolean);
}
