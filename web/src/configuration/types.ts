// What the routes below /configuration say (docs/guides/cluster-configuration.md).
import type { Confirmation } from "../api/types";
import type { Changes } from "../review/types";

export interface Version {
  version: number;
  created_at: string | null;
  actor: string;
  comment: string;
  restores: number | null;
  source: "cluster" | "file";
}

export interface History {
  current: number;
  running: number;
  problem: string | null;
  versions: Version[];
}

export interface Content {
  version: number;
  text: string;
  /** The text as it was typed, if it was applied with `keep_comments`. */
  commented_text?: string;
  files: Record<string, string>;
}

/** Of a key, of a file from a line on, or the count of those left out. */
export interface Difference {
  key?: string;
  file?: string;
  line?: number;
  before?: string;
  after?: string;
  more?: number;
}

/** Of a check, or of a change that was applied. */
export interface Outcome extends Confirmation {
  version: number;
  applied: boolean;
  differences: Difference[];
  checked_by: string[];
  warnings: string[];
  /** Of a check alone, and not from an older node. */
  access?: Changes;
  ignored?: string[];
  failures?: Record<string, string>;
}
