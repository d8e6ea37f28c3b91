// Requests to the admin API, with the master key or the session cookie.

export const API = "/admin/api/v1";
const STORED_KEY = "kith.masterKey";
// A node that hangs must show as unreachable, and not as healthy with old figures.
const READ_TIMEOUT_MS = 8000;

export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** The field at fault. */
    readonly param?: string,
    readonly requestId?: string,
  ) {
    super(message);
  }
}

let masterKey = sessionStorage.getItem(STORED_KEY);

export function setMasterKey(key: string | null, remember = false) {
  masterKey = key;
  if (key !== null && remember) sessionStorage.setItem(STORED_KEY, key);
  else sessionStorage.removeItem(STORED_KEY);
}

let team: string | null = null;

/** The team to act for, of a user who has several. With null the API chooses. */
export function setTeam(path: string | null) {
  team = path;
}

/** Or the admin token. Null when the user signed in through a connector. */
export const currentMasterKey = () => masterKey;

/** Fires "unauthorized" when the API refuses the credentials. */
export const credentials = new EventTarget();

/** Resolves only with a 2xx response. */
export async function send(
  method: string,
  path: string,
  body?: unknown,
  signal?: AbortSignal,
  more: Record<string, string> = {},
): Promise<Response> {
  const headers: Record<string, string> = { ...more, "X-Requested-With": "kith-dashboard" };
  if (team !== null) headers["X-Kith-Team"] = encodeURIComponent(team);
  if (masterKey !== null) headers.Authorization = `Bearer ${masterKey}`;
  if (body !== undefined) headers["Content-Type"] = "application/json";
  let response: Response;
  try {
    response = await fetch(API + path, { method, headers, signal, cache: "no-store", body: JSON.stringify(body) });
  } catch {
    throw new ApiError(0, "The node does not respond.");
  }
  if (response.ok) return response;
  // In the playground it is the auth key that is refused.
  if (response.status === 401 && !("X-Kith-Key" in more)) credentials.dispatchEvent(new Event("unauthorized"));
  // A load balancer's error page is no JSON.
  const failure = (await response.json().catch(() => null))?.error;
  const message = failure?.message ?? `The response has status ${response.status}.`;
  throw new ApiError(
    response.status,
    message,
    failure?.param ?? undefined,
    response.headers.get("X-Request-Id") ?? undefined,
  );
}

export const read = (path: string) => send("GET", path, undefined, AbortSignal.timeout(READ_TIMEOUT_MS));

export async function get<T>(path: string): Promise<T> {
  return (await read(path)).json();
}

export async function call<T = object>(method: string, path: string, body?: unknown): Promise<T> {
  return (await send(method, path, body)).json();
}

export interface Page<T> {
  rows: T[];
  total: number;
}

export async function getPage<T>(path: string): Promise<Page<T>> {
  const response = await read(path);
  return { rows: await response.json(), total: Number(response.headers.get("X-Total-Count")) };
}

/** Empty parameters are left out. */
export function withQuery(path: string, parameters: Record<string, string | number | boolean>): string {
  const pairs = Object.entries(parameters).filter(([, value]) => value !== "");
  return `${path}?${pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")}`;
}

export const itemPath = (path: string, id: string) => `${path}/${encodeURIComponent(id)}`;

export const asError = (thrown: unknown) =>
  thrown instanceof ApiError ? thrown : new ApiError(0, thrown instanceof Error ? thrown.message : String(thrown));

export function parseLines<T>(text: string): T[] {
  return text.split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));
}
