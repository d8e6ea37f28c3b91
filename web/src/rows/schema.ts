// Forms are made from the schemas of the node's OpenAPI document, so a new field needs no change here.

export type Fields = Record<string, unknown>;

export interface Schema {
  $ref?: string;
  type?: string | string[];
  format?: string;
  description?: string;
  default?: unknown;
  enum?: string[];
  items?: Schema;
  properties?: Record<string, Schema>;
  required?: string[];
  readOnly?: boolean;
  writeOnly?: boolean;
  minimum?: number;
  maximum?: number;
}

export type Schemas = Record<string, Schema>;

export const typeOf = (schema: Schema) => [schema.type].flat()[0];

/** With references replaced, and without read-only properties. */
export function writable(schemas: Schemas, schema: Schema = {}): Schema {
  if (schema.$ref) return writable(schemas, schemas[schema.$ref.split("/").pop() ?? ""]);
  const properties = Object.entries(schema.properties ?? {})
    .map(([name, property]) => [name, writable(schemas, property)] as const)
    .filter(([, property]) => !property.readOnly);
  return {
    ...schema,
    items: schema.items && writable(schemas, schema.items),
    properties: schema.properties && Object.fromEntries(properties),
  };
}

/** Each property of the schema. An empty one is null, which resets it also where a PUT changes only what it names. */
export function bodyOf(schema: Schema, fields: Fields): Fields {
  return Object.fromEntries(Object.keys(schema.properties ?? {}).map((name) => [name, fields[name] ?? null]));
}
