// The question of an access review: a person, a thing, or both.
import { type FormEvent, useEffect, useState } from "react";
import { useCaller } from "../api/access";
import { usePoll } from "../api/hooks";
import { withQuery } from "../api/paths";
import type { AccessResource } from "../api/types";
import { Picker } from "../rows/Pickers";
import { choicesFrom } from "../rows/schema";
import { Link, navigate } from "../ui/router";
import { KINDS } from "./kinds";

export type Filter = Record<"user" | "connector" | "kind" | "name" | "part" | "last_use", string>;

const PART_NAMES: Record<string, string | undefined> = { app: "Path", model: "Model", tool: "Tool", role: "Team" };

/** The node searches, since there may be too many users to offer them all. */
function useUserChoices(typed: string) {
  const [search, setSearch] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(() => setSearch(typed), 250);
    return () => clearTimeout(timer);
  }, [typed]);
  return choicesFrom(withQuery("/users", { search, provisioned: true, limit: 20 }), ({ users }) =>
    users.map((user) => user.email || user.username || user.subject),
  );
}

/** An option's value is KIND/NAME. Only the name can hold a slash. */
function ResourceOptions({ resources }: { resources: AccessResource[] }) {
  return Object.entries(KINDS)
    .filter(([kind]) => resources.some((each) => each.kind === kind))
    .map(([kind, title]) => (
      <optgroup key={kind} label={`${title}s`}>
        {kind !== "model" && <option value={`${kind}/`}>All {kind}s</option>}
        {resources
          .filter((each) => each.kind === kind)
          .map(({ name }) => (
            <option key={name} value={`${kind}/${name}`}>
              {kind === "model" ? "All models" : name}
            </option>
          ))}
      </optgroup>
    ));
}

export function Filters({ filter }: { filter: Filter }) {
  const resources = usePoll("/access/resources", 60_000).data?.resources ?? [];
  const { team } = useCaller();
  const [user, setUser] = useState(filter.user);
  const [part, setPart] = useState(filter.part);
  useEffect(() => setUser(filter.user), [filter.user]);
  useEffect(() => setPart(filter.part), [filter.part, filter.name]);
  const users = useUserChoices(user.trim());
  const partName = filter.name && PART_NAMES[filter.kind];
  const show = (more: Partial<Filter>) => {
    const connector = user === filter.user ? filter.connector : "";
    navigate(withQuery("/access", { ...filter, user: user.trim(), connector, ...more }));
  };
  const choose = (value: string) => {
    const [kind, ...name] = value.split("/");
    show({ kind, name: name.join("/"), part: "" });
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    show({ part: part.trim() });
  };
  return (
    <form className="row" onSubmit={submit}>
      <Picker
        type="search"
        aria-label="Person"
        placeholder="User name or e-mail"
        choices={users}
        value={user}
        onChange={(event) => setUser(event.target.value)}
      />
      <select aria-label="Resource" value={`${filter.kind}/${filter.name}`} onChange={(e) => choose(e.target.value)}>
        <option value="/">Everything</option>
        <ResourceOptions resources={resources} />
      </select>
      {partName && (
        <Picker
          type="search"
          aria-label={partName}
          placeholder={partName}
          choices={resources.find(({ kind, name }) => kind === filter.kind && name === filter.name)?.parts ?? []}
          value={part}
          onChange={(event) => setPart(event.target.value)}
        />
      )}
      <button>Show</button>
      {!team && (
        <label className="row">
          <input
            type="checkbox"
            checked={!!filter.last_use}
            onChange={(event) => show({ last_use: event.target.checked ? "true" : "" })}
          />
          With the last use
        </label>
      )}
      {Object.values(filter).some(Boolean) && <Link to="/access">Clear</Link>}
    </form>
  );
}
