// What the routes below /access and a dry run say (docs/guides/access-review.md).

export const KINDS = { app: "App", client: "Client", model: "Model", tool: "Tool", role: "Role" };
export type Kind = keyof typeof KINDS;

/** `unseen` stands for the users of a connector whom Kith has not seen. */
type Who = "user" | "anonymous" | "unseen";

export interface Person {
  connector: string;
  subject: string;
  user: string;
}

export interface Resource {
  kind: Kind;
  name: string;
  parts: string[];
}

/** A cell of the table. One that is denied has no row. */
export interface Cell extends Person {
  who: Who;
  email: string;
  /** Empty in the row which tells a lead that the team may have more members. */
  kind: Kind | "";
  name: string;
  part: string;
  access: "allow" | "unknown";
  note: string;
}

export interface Change {
  change: "gains" | "loses" | "unknown";
  /** `app` is an application that acts as its user. */
  who: Who | "app";
  count: number;
  /** The first of `count`. */
  users: Person[];
  text: string;
}

export interface Changes {
  people: number;
  alerts: { code: string; text: string }[];
  changes: Change[];
  more: number;
}
