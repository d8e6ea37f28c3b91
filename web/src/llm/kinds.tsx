// The gateway's kinds of rows whose page lists the rows.
import type { Combo, Guardrail } from "../api/types";
import { kindOf } from "../rows/kinds";
import { Badge, When } from "../ui/basics";
import { label, text } from "../ui/format";
import { type Column, fieldColumn } from "../ui/Table";
import { Budgets } from "./Budgets";
import { BARE_MODELS, GUARDRAILS, MODELS, PROVIDERS, USER_PATHS } from "./choices";
import { ConfiguredNames, refuseConfigured } from "./ConfiguredNames";
import { ExpiringKeys, keyStatus } from "./ExpiringKeys";
import { AUTH_KEY, BUDGET, idOf } from "./forms";
import { KeyStats } from "./KeyStats";
import { RotateKey } from "./RotateKey";
import { PoolLoad } from "./Serving";

const field = <Field extends string>(name: Field, title = label(name), style?: Column<never>["style"]) =>
  fieldColumn(title, name, style);

const enabled: Column<{ enabled: boolean }> = {
  name: "Status",
  cell: (row) => (row.enabled ? <Badge tone="good">Enabled</Badge> : <Badge>Disabled</Badge>),
};

function comboStatus(row: Combo) {
  const problems = [...row.errors, ...row.warnings];
  return problems.length ? <Badge tone={row.valid ? "warn" : "bad"}>{text(problems)}</Badge> : enabled.cell(row);
}

function guarded({ user_path }: Guardrail) {
  if (!user_path) return <span className="muted">Only where it is listed</span>;
  return user_path === "/" ? "Everybody" : user_path;
}

const NAME = idOf("name", "It cannot be changed later.");

export const KINDS = [
  kindOf({
    ...AUTH_KEY,
    notices: (parts) => <ExpiringKeys parts={parts} />,
    details: (row) => <KeyStats id={row.id} />,
    note: (row) => `${row.redacted_value ?? ""}${row.allowed_tools?.length ? ", with tools" : ""}`,
    deactivates: true,
    actions: (row, onSaved) => <RotateKey row={row} onRotated={onSaved} />,
    columns: [
      { name: "Status", cell: keyStatus },
      field("user_path", "Team or path"),
      { name: "Expires", cell: (row) => <When time={row.expires_at} /> },
    ],
  }),
  kindOf({
    path: "/pools",
    title: "Pools",
    noun: "pool",
    about: "Providers that share a load.",
    schema: "Pool",
    fields: {
      members: { choices: PROVIDERS },
      weights: {
        noun: "weight",
        description: "For the strategy weighted.",
        pair: ["Member", "Weight"],
        choices: PROVIDERS,
      },
    },
    prepare: refuseConfigured("pool"),
    live: (
      <>
        <ConfiguredNames kind="pool" />
        <PoolLoad />
      </>
    ),
    id: NAME,
    columns: [field("strategy"), field("members")],
  }),
  kindOf({
    path: "/aliases",
    title: "Aliases",
    noun: "alias",
    about: "Other names for models, with their fallbacks.",
    schema: "Alias",
    main: () => ["target_model", "target_provider", "fallbacks", "description"],
    prepare: refuseConfigured("alias", "combo"),
    live: <ConfiguredNames kind="alias" />,
    fields: {
      target_model: { choices: BARE_MODELS },
      target_provider: { placeholder: "Any that has the model", choices: PROVIDERS },
      fallbacks: { choices: MODELS, isOrdered: true },
    },
    id: NAME,
    columns: [enabled, field("resolved_model", "Model", "code"), field("fallbacks"), field("description")],
  }),
  kindOf({
    path: "/combos",
    title: "Combos",
    noun: "combo",
    about: "A model and its fallbacks, in order.",
    schema: "Combo",
    prepare: refuseConfigured("alias", "combo"),
    live: <ConfiguredNames kind="combo" />,
    fields: { models: { description: "The first is tried first.", choices: MODELS, isOrdered: true } },
    columns: [{ name: "Status", style: "wide", cell: comboStatus }, field("primary"), field("fallbacks")],
  }),
  kindOf({
    path: "/model-overrides",
    title: "Access overrides",
    noun: "access override",
    about: "Which user paths may use which models.",
    schema: "ModelOverride",
    fields: { user_paths: { choices: USER_PATHS } },
    id: idOf("selector", "/ for all models, provider/, provider/model, or a model alone.", {
      label: "Models",
      choices: MODELS,
    }),
    columns: [enabled, field("user_paths")],
  }),
  kindOf({
    path: "/guardrails",
    title: "Guardrails",
    noun: "guardrail",
    about: "Checks and rewrites of prompts and responses.",
    schema: "Guardrail",
    initial: () => ({ user_path: "/" }),
    main: () => ["type", "user_path", "direction", "on_error", "config"],
    fields: {
      type: {
        options: {
          system_prompt: "Add a system prompt",
          regex_block: "Regular expressions",
          pii_redact: "Redact personal data",
          length_limit: "Limit the length",
          llm_based_altering: "Rewrite with a model",
          http: "Ask a service",
          presidio: "Presidio",
          bedrock: "Bedrock Guardrails",
        },
      },
      on_error: { label: "When it cannot run", options: { block: "Refuse the call", allow: "Let the call pass" } },
      user_path: {
        label: "Applies to",
        placeholder: "Only where it is listed",
        description: "A team or path, or / for everybody. Aliases, workflows and MCP servers can also list it.",
        choices: USER_PATHS,
      },
      config: { label: "Settings" },
      "config.model": { choices: BARE_MODELS },
      "config.provider": { choices: PROVIDERS },
    },
    configByType: true,
    id: NAME,
    columns: [field("type"), field("direction"), { name: "Applies to", cell: guarded }, field("description")],
  }),
  kindOf({
    path: "/workflows",
    title: "Workflows",
    noun: "workflow",
    about: "The features and guardrails of a scope. Its newest version is the active one.",
    schema: "Workflow",
    initial: () => ({ workflow_payload: {} }),
    hidden: () => ["scope"], // another spelling of its scope_* fields
    fields: {
      scope_provider_name: { label: "For the provider", placeholder: "All", choices: PROVIDERS },
      scope_model: {
        label: "For the model",
        placeholder: "All",
        description: "Needs a provider.",
        choices: BARE_MODELS,
      },
      scope_user_path: { label: "For the user path", placeholder: "All", choices: USER_PATHS },
      workflow_payload: { label: "What applies" },
      "workflow_payload.schema_version": { readOnly: true },
      "workflow_payload.guardrails": { noun: "guardrail" },
      "workflow_payload.guardrails.ref": { label: "Guardrail", choices: GUARDRAILS },
    },
    deactivates: true,
    immutable: true,
    columns: [
      { name: "Status", cell: (row) => (row.active ? <Badge tone="good">Active</Badge> : <Badge>Inactive</Badge>) },
      field("scope_key", "Scope", "code"),
      field("version", "Version", "number"),
    ],
  }),
  kindOf({ ...BUDGET, table: (parts) => <Budgets parts={parts} /> }),
];
