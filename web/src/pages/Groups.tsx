// The groups that users have, as a list to tick. A group comes to exist when somebody is put into it.
import { type KeyboardEvent, useState } from "react";
import { useMay } from "../api/access";
import { usePoll } from "../api/hooks";
import { withQuery } from "../api/paths";
import type { Application } from "../api/types";
import { peopleOf } from "../people/words";
import { Badge, Notice } from "../ui/basics";
import { count } from "../ui/format";

const MAX_OFFERED = 30;

export const groupPage = (name: string, connector: string) => withQuery("/groups", { name, connector });

/** Each request walks through all users. */
export const useGroups = () => usePoll("/user-groups", 120_000);

/** Undefined for a viewer, who is not told whom an application admits. */
export function useApplications(): Application[] | undefined {
  return usePoll(useMay()("GET /access") ? "/configuration/apps" : null, 30_000).data?.apps;
}

export const isAbout = (app: Application, connector: string) => !app.connectors || app.connectors.includes(connector);

/** A new team may get its applications before it has members. */
export const groupsNamedBy = (apps: Application[] | undefined, connector: string) => [
  ...new Set(apps?.flatMap((app) => (isAbout(app, connector) && app.allow?.groups) || [])),
];

interface GroupPickerProps {
  legend: string;
  /** Whose groups to offer. */
  connector: string;
  chosen: string[];
  onChange: (chosen: string[]) => void;
}

export function GroupPicker({ legend, connector, chosen, onChange }: GroupPickerProps) {
  const { data, error } = useGroups();
  const [typed, setTyped] = useState("");
  // A group stays in the list when it is unticked, so that a slip can be undone.
  const [pinned, setPinned] = useState(chosen);
  const wanted = typed.trim();
  const known = new Map(data?.groups.filter((group) => group.connector === connector).map((one) => [one.name, one]));
  const named = groupsNamedBy(useApplications(), connector);
  const matches = [...new Set([...known.keys(), ...named])].filter((name) =>
    name.toLowerCase().includes(wanted.toLowerCase()),
  );
  const offered = [...new Set([...pinned, ...matches.slice(0, MAX_OFFERED)])].sort((a, b) => a.localeCompare(b));
  const tick = (name: string, isTicked: boolean) => {
    setPinned([...pinned, name]);
    onChange([...chosen.filter((each) => each !== name), ...(isTicked ? [name] : [])]);
  };
  // Policies compare groups exactly, so "Sales" must not become a second group beside "sales".
  const spelled = [wanted, ...offered].find(
    (name) => offered.includes(name) && name.toLowerCase() === wanted.toLowerCase(),
  );
  const add = () => {
    if (wanted) tick(spelled ?? wanted, true);
    setTyped("");
  };
  const addOnEnter = (event: KeyboardEvent) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    add();
  };
  return (
    <fieldset>
      <legend>{legend}</legend>
      <Notice>{error?.message}</Notice>
      <div className="ticks">
        {offered.map((name) => (
          <div key={name}>
            <label>
              <input type="checkbox" checked={chosen.includes(name)} onChange={(e) => tick(name, e.target.checked)} />
              {name}
            </label>
            {known.get(name)?.role && <Badge tone="accent">Role</Badge>}
            <small>
              {known.has(name) || named.includes(name) ? peopleOf(known.get(name)?.members ?? 0) : data && "new"}
            </small>
          </div>
        ))}
      </div>
      {matches.length > MAX_OFFERED && <small>Type to find {count(matches.length - MAX_OFFERED)} more.</small>}
      <div className="row">
        <input
          aria-label="Find or add a group"
          placeholder="Find or add a group"
          autoComplete="off"
          // The form is not sent while it would lose a name that was typed and never added.
          ref={(input) => input?.setCustomValidity(wanted ? "Add this group, or clear the field." : "")}
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
          onKeyDown={addOnEnter}
        />
        <button type="button" disabled={!wanted} onClick={add}>
          Add the group
        </button>
      </div>
    </fieldset>
  );
}
