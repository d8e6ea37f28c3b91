// A kind of replicated row, and how it is listed.
import type { ReactNode } from "react";
import type { Caller } from "../api/types";
import type { Column } from "../ui/Table";
import type { Fields, Schema } from "./schema";

export type Row = Fields & { id: string; name?: string };

export interface Kind {
  /** In the API and in the dashboard. */
  path: string;
  title: string;
  noun: string;
  about: string;
  /** Its name in the OpenAPI document. */
  schema: string;
  columns: Column<Row>[];
  /** The user chooses the id, in one or more parts, and PUT creates the row. Otherwise POST does. */
  id?: { parts: Record<string, Schema>; optional?: string[]; join?: (parts: Fields) => string };
  /** Of a new row. */
  initial?: (caller: Caller) => Fields;
  /** What the form adds to the document's schemas, as `amended` takes it. */
  fields?: Record<string, Schema>;
  /** The fields that the form begins with. The others are under "More settings". By default there are no others. */
  main?: (fields: Fields) => string[];
  /** Fields that the form neither shows nor sends. */
  hidden?: (caller: Caller) => string[];
  /** The field `config` has the schema SCHEMA_TYPE, by the field `type`. */
  configByType?: boolean;
  deactivates?: boolean;
  /** A change is a new row, and none is deleted. */
  immutable?: boolean;
  /** Said when there are no rows, where that does not mean that there are none of the things. */
  empty?: string;
  /** What the rows do at the moment: below their table, and in the details of one. */
  live?: ReactNode;
  /** Further buttons of a row. onSaved takes the row that one has written. */
  actions?: (row: Row, onSaved: (row: Row) => void) => ReactNode;
  details?: (row: Row) => ReactNode;
}
