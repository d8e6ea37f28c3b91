// The forms of the gateway's rows that more than one page opens, or whose page lists more than the rows.
import { call, get } from "../api/client";
import { itemPath } from "../api/paths";
import type { AuthKey, Budget } from "../api/types";
import { type Kind, kindOf } from "../rows/kinds";
import type { Fields, Schema } from "../rows/schema";
import { GROUPS, MODELS, POOLS, PROVIDERS, TEAMS, TOOLS, USER_PATHS } from "./choices";

export const idOf = (name: string, description: string, more?: Schema) => ({
  parts: { [name]: { type: "string", description, ...more } },
});
const SELECTOR = idOf("selector", "provider/model, or a model alone.", { label: "Model", choices: MODELS });

export const KEY_LIFETIME_MS = 90 * 86_400_000;
const PROPOSED_KEY_BUDGET = 50;
const PERIODS = { monthly: "A month", weekly: "A week", daily: "A day", hourly: "An hour" };

const LIMIT_FIELDS: Record<string, Schema> = {
  rate_limits: { description: "Empty or 0 means no limit." },
  model_limits: { label: "Limits for models", noun: "limit" },
  "model_limits.model": { description: "* stands for any text.", choices: MODELS },
};

/** What a type of provider needs beside a name. */
const PROVIDER_FIELDS: Record<string, string[]> = {
  azure: ["base_url", "api_key", "api_version"],
  bedrock: ["region", "api_key"],
  vertex: ["project", "location", "api_key"],
  "stand-in": ["models"],
};

const priceFields = (prefix: string): Record<string, Schema> => ({
  [`${prefix}input_per_mtok`]: { label: "Input", description: "Dollars for a million tokens." },
  [`${prefix}output_per_mtok`]: { label: "Output", description: "Dollars for a million tokens." },
  [`${prefix}cached_input_per_mtok`]: { label: "Cached input", description: "Dollars for a million tokens." },
  [`${prefix}tiers`]: { noun: "tier" },
});

export const AUTH_KEY: Kind<"/auth-keys", AuthKey> = {
  path: "/auth-keys",
  title: "Auth keys",
  noun: "auth key",
  about: "Keys with which programs call models and tools. Kith stores only their hashes.",
  schema: "AuthKey",
  initial: ({ team }) => ({
    user_path: team,
    budget: PROPOSED_KEY_BUDGET,
    expires_at: new Date(Date.now() + KEY_LIFETIME_MS).toISOString(),
  }),
  main: ({ allowed_tools }, use) => [
    "name",
    "user_path",
    "budget",
    "expires_at",
    "allowed_models",
    ...(use.has("mcpProvider") ? ["allowed_tools"] : []),
    ...(Array.isArray(allowed_tools) && allowed_tools.length > 0 ? ["tool_groups"] : []),
  ],
  // A key without a path chooses its own, and its cost belongs to no team.
  demands: ["user_path"],
  hidden: ({ team }) =>
    team ? ["value", "value_sha256", "tenant_id", "allowed_tools", "tool_groups", "tool_scopes"] : [],
  fields: {
    user_path: {
      label: "Team or path",
      description: "Such as /web or /web/ci. The cost counts there.",
      choices: TEAMS,
    },
    allowed_models: { placeholder: "All", description: "* stands for any text.", choices: MODELS },
    allowed_providers: { placeholder: "All", choices: PROVIDERS },
    denied_models: { choices: MODELS },
    allowed_tools: {
      placeholder: "None",
      description: "MCP tools, such as ledger_*. Only administrators give them.",
      choices: TOOLS,
    },
    tool_groups: {
      placeholder: "None",
      description: "A server that is open only to some groups gives the key nothing unless you name one of them.",
      choices: GROUPS,
    },
    provider_pool_id: { label: "Pool", description: "All its calls go there.", choices: POOLS },
    expires_at: { label: "Expires", description: "Empty for never." },
    budget: { placeholder: "None", description: "Dollars for this key alone, by default in a month." },
    budget_period: { options: PERIODS, placeholder: "A month" },
    ...LIMIT_FIELDS,
    value: { label: "Existing key" },
    value_sha256: { label: "Hash of an existing key" },
  },
  columns: [],
};

export const BUDGET: Kind<"/budgets", Budget> = {
  path: "/budgets",
  title: "Budgets",
  noun: "budget",
  about: "What teams, keys and people may spend in a period, with the fullest first.",
  schema: "Budget",
  id: {
    parts: {
      user_path: {
        type: "string",
        description: "It covers the paths below it. / is everybody.",
        choices: { ...USER_PATHS, also: TEAMS },
      },
      period: { type: "string", options: PERIODS, default: "monthly" },
      name: { type: "string", description: "Only for a budget by model, provider or end user." },
    },
    optional: ["name"],
    join: ({ user_path = "", name, period }) =>
      `${String(user_path).trim().replace(/\/+$/, "")}${name ? `/name:${String(name).trim()}` : ""}/${period}`,
  },
  initial: () => ({ thresholds: [80, 100] }),
  main: () => ["amount", "thresholds", "description"],
  fields: {
    thresholds: {
      label: "Alerts at %",
      description: "Each is logged once in a period, and posted to llm.budgetWebhook.url if that is set.",
    },
    models: { placeholder: "All", description: "* stands for any text.", choices: MODELS },
    providers: { placeholder: "All", description: "* stands for any text.", choices: PROVIDERS },
    fallback_model: { description: "It serves once this budget is spent.", choices: MODELS },
    per_key: { label: "For each key", description: "Such a budget has no alerts, so empty that field." },
    per_end_user: { label: "For each end user", description: "Such a budget has no alerts." },
    max_end_users: { label: "Most end users", placeholder: "1000" },
    end_user_amounts: { label: "End users with other amounts", noun: "end user", pair: ["End user", "Dollars"] },
  },
  columns: [],
};

/** Adds the API's usual path to an address that has none, as `kith init` does. A final slash names the root. */
export const withUsualPath = (url: string, path = "") => (/^\w+:\/\/[^/?#]+$/.test(url) ? url + path : url);

async function prepareProvider(body: Fields, newId?: string): Promise<Fields> {
  const { providers, usual_paths } = await get("/providers/status");
  if (providers.some(({ name }) => name === newId)) throw new Error(`${newId} exists already. Edit it instead.`);
  const { base_url, type } = body;
  return typeof base_url === "string"
    ? { ...body, base_url: withUsualPath(base_url, usual_paths[String(type)]) }
    : body;
}

export const PROVIDER_HINTS = {
  base_url: { type: "string", description: "Empty for the type's own. Required for azure, oracle and jina." },
  models: { type: "array", items: { type: "string" }, description: "For a provider that does not list its own." },
  price_factor: {
    type: "number",
    minimum: 0,
    maximum: 100,
    placeholder: "1",
    description:
      "0.8 is a discount of a fifth on the catalog's prices, and 0 makes its models free. The list of providers then offers it for past calls.",
  },
} satisfies Record<string, Schema>;

export const PROVIDER = kindOf({
  path: "/providers",
  title: "Providers",
  noun: "provider",
  about: "The services that run models. Their API keys are stored sealed.",
  schema: "Provider",
  main: ({ type }) => ["name", "type", ...(PROVIDER_FIELDS[String(type)] ?? ["api_key", "base_url", "price_factor"])],
  fields: {
    ...PROVIDER_HINTS,
    name: { description: "Its models are called name/model." },
    headers: { noun: "header" },
  },
  prepare: prepareProvider,
  columns: [],
});

export const MODEL = kindOf({
  path: "/models",
  title: "Models",
  noun: "model",
  about: "What the providers serve, and what a million tokens cost.",
  schema: "Model",
  main: ({ pricing }) => [
    "display_name",
    "context_window",
    "max_output_tokens",
    "enabled",
    "categories",
    ...(pricing ? ["pricing"] : []),
  ],
  fields: {
    ...priceFields("pricing."),
    modalities: { noun: "direction", pair: ["Direction", "Kinds"] },
    capabilities: { noun: "capability", pair: ["Capability", "Supported"] },
  },
  id: SELECTOR,
  columns: [],
});

export async function refuseEmptyPrice(body: Fields) {
  if (Object.entries(body).some(([name, value]) => name !== "currency" && value !== null)) return body;
  throw new Error("Enter the rates. With 0 the model is free.");
}

export const PRICE = kindOf({
  path: "/model-pricing",
  title: "Prices",
  noun: "price",
  about: "",
  schema: "Price",
  main: () => ["input_per_mtok", "output_per_mtok", "cached_input_per_mtok"],
  prepare: refuseEmptyPrice,
  fields: priceFields(""),
  id: SELECTOR,
  columns: [],
});

/** With an empty body, it is of the deletion of the team's record. */
export const previewTeam = (path: string, body: Fields) => call("POST", itemPath("/teams/{id}/preview", path), body);

export const TEAM = kindOf({
  path: "/teams",
  title: "Teams",
  noun: "team",
  about: "Which models each team may use, and what it has spent this month.",
  schema: "Team",
  id: idOf("user_path", "Such as /search. It cannot be changed later.", { choices: TEAMS }),
  initial: () => ({ allowed_models: ["*"] }),
  main: () => ["operators", "viewers", "allowed_models", "budget_ceiling", "description"],
  fields: {
    operators: { label: "Leads", description: "Groups whose members manage the team's keys and see its spending." },
    viewers: { description: "They see the same, and change nothing." },
    allowed_models: { description: "No key of the team gets more. * is all.", choices: MODELS },
    budget_ceiling: { description: "In dollars. People can then ask their lead to raise their budget up to it." },
    ...LIMIT_FIELDS,
  },
  preview: previewTeam,
  columns: [],
});
