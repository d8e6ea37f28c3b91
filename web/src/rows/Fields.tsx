// The controls for the properties of a schema. An empty control is undefined, and the API applies its default.
import * as Switch from "@radix-ui/react-switch";
import { type ChangeEvent, useId, useState } from "react";
import type { ApiError } from "../api/client";
import { label, text } from "../ui/format";
import { type Fields, type Schema, typeOf } from "./schema";

const LONG_TEXTS = new Set(["content", "prompt"]);

interface Props {
  name: string;
  /** As the API names the field in an error, such as rate_limits.tokens_per_day. */
  path: string;
  schema: Schema;
  value: unknown;
  onChange: (value: unknown) => void;
  required?: boolean;
  error?: ApiError;
}

interface ControlProps extends Props {
  attributes: { id: string; required?: boolean; "aria-invalid": boolean; "aria-describedby": string };
}

const isList = (schema: Schema) => typeOf(schema) === "array" && typeOf(schema.items ?? {}) === "string";
const isJson = (schema: Schema) => !isList(schema) && ["array", "object"].includes(typeOf(schema) ?? "");

function hintOf(schema: Schema): string {
  if (isList(schema)) return "One on each line.";
  if (schema.items?.properties) return `A JSON list of objects with ${text(Object.keys(schema.items.properties))}.`;
  if (schema.format === "user-path") return "A path such as /team/app.";
  return isJson(schema) ? "A JSON object." : "";
}

function TextArea({ schema, value, onChange, attributes }: ControlProps) {
  const format = () => (isList(schema) ? (value as string[]).join("\n") : JSON.stringify(value, null, 2));
  const [typed, setTyped] = useState(() => (value == null ? "" : format()));
  const change = ({ target }: ChangeEvent<HTMLTextAreaElement>) => {
    setTyped(target.value);
    target.setCustomValidity("");
    if (target.value.trim() === "") return onChange(undefined);
    // Spaces can matter in a regular expression.
    const lines = target.value.split("\n").map((line) => (schema.items?.format === "regex" ? line : line.trim()));
    if (isList(schema)) return onChange(lines.filter(Boolean));
    try {
      onChange(JSON.parse(target.value));
    } catch (error) {
      target.setCustomValidity(`This is not JSON: ${(error as Error).message}`);
    }
  };
  return <textarea {...attributes} className="code" spellCheck={false} rows={2} value={typed} onChange={change} />;
}

/** In the browser's time zone, as a datetime-local input wants it. */
function localTime(time: string): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

function Control(props: ControlProps) {
  const { name, schema, value, onChange, attributes } = props;
  const type = typeOf(schema);
  const current = value == null ? "" : String(value);
  const [hadLines] = useState(current.includes("\n"));
  const placeholder = schema.default == null ? undefined : String(schema.default);
  const bind = (defaultValue: string, convert: (typed: string) => unknown = String) => ({
    ...attributes,
    defaultValue,
    onChange: ({ target }: ChangeEvent<{ value: string }>) =>
      onChange(target.value === "" ? undefined : convert(target.value)),
  });
  if (schema.enum) {
    return (
      <select {...bind(current || (placeholder ?? ""))}>
        {placeholder === undefined && <option value="">Choose…</option>}
        {schema.enum.map((option) => (
          <option key={option}>{option}</option>
        ))}
      </select>
    );
  }
  if (type === "boolean") {
    return (
      <Switch.Root {...attributes} className="switch" checked={!!(value ?? schema.default)} onCheckedChange={onChange}>
        <Switch.Thumb />
      </Switch.Root>
    );
  }
  if (type === "integer" || type === "number") {
    const range = { min: schema.minimum, max: schema.maximum, step: type === "integer" ? 1 : "any" };
    return <input type="number" placeholder={placeholder} {...range} {...bind(current, Number)} />;
  }
  if (type !== "string") return <TextArea {...props} />;
  if (schema.format === "date-time") {
    const toUtc = (typed: string) => new Date(typed).toISOString();
    return <input type="datetime-local" max="9999-12-31T00:00" {...bind(current && localTime(current), toUtc)} />;
  }
  if (schema.writeOnly) return <input type="password" autoComplete="new-password" {...bind("")} />;
  // An input would drop line breaks.
  if (LONG_TEXTS.has(name) || hadLines) return <textarea rows={4} {...bind(current)} />;
  return <input placeholder={placeholder} {...bind(current)} />;
}

function Options({ name, schema, value, onChange }: Props) {
  const chosen = (value ?? schema.default ?? []) as string[];
  const toggle = (option: string, on: boolean) =>
    onChange(on ? [...chosen, option] : chosen.filter((each) => each !== option));
  return (
    <fieldset>
      <legend>{label(name)}</legend>
      <div className="row">
        {schema.items?.enum?.map((option) => (
          <label key={option} className="row">
            <input
              type="checkbox"
              checked={chosen.includes(option)}
              onChange={(e) => toggle(option, e.target.checked)}
            />
            {option}
          </label>
        ))}
      </div>
    </fieldset>
  );
}

export function Field(props: Props) {
  const { name, path, schema, required, error } = props;
  const id = useId();
  if (schema.items?.enum) return <Options {...props} />;
  if (schema.properties) {
    return (
      <fieldset>
        <legend>{label(name)}</legend>
        {schema.description && <small>{schema.description}</small>}
        <Properties {...props} prefix={`${path}.`} />
      </fieldset>
    );
  }
  const invalid = error?.param === path || [".", "["].some((next) => error?.param?.startsWith(path + next));
  const hint = schema.writeOnly
    ? "Stored sealed and never shown. Left empty, it stays as it is."
    : `${schema.description?.replaceAll("`", "") ?? ""} ${hintOf(schema)}`;
  return (
    <div className="field">
      <label htmlFor={id} className={required ? "required" : undefined}>
        {label(name)}
      </label>
      <Control {...props} attributes={{ id, required, "aria-invalid": invalid, "aria-describedby": `${id}-hint` }} />
      <small id={`${id}-hint`} className={invalid ? "bad" : undefined}>
        {invalid ? error?.message : hint}
      </small>
    </div>
  );
}

type PropertiesProps = Pick<Props, "schema" | "value" | "error"> & {
  prefix?: string;
  onChange: (value: Fields) => void;
};

export function Properties({ schema, value, onChange, error, prefix = "" }: PropertiesProps) {
  const fields = (value ?? {}) as Fields;
  return (
    <div className="fields">
      {Object.entries(schema.properties ?? {}).map(([name, property]) => (
        <Field
          key={name}
          name={name}
          path={prefix + name}
          schema={property}
          required={schema.required?.includes(name)}
          error={error}
          value={fields[name]}
          onChange={(changed) => onChange({ ...fields, [name]: changed })}
        />
      ))}
    </div>
  );
}
