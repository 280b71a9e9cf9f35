// Pickers for parameters of the address. The address has ids, so each looks up the name of its value.

import { useState } from "react";
import { parseReference } from "../api/references";
import { useRead } from "../api/queries";
import { get } from "../api/requests";
import type { CharterObject } from "../api/types";
import { fromLocalInput, toLocalInput } from "../i18n/format";
import { t } from "../i18n/texts";
import { useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";
import { usePermissions } from "./catalog";
import { joined, matching, permissionChoices, PLATFORM, useObjects, userChoice, useScopes, useUsers } from "./choices";
import { objectName, userName } from "./names";
import { type Choice, Picker } from "./Picker";
import { current } from "./states";

interface FilterProps {
  label: string;
  value: string | undefined;
  onChange: (value: string | undefined) => void;
  placeholder?: string;
  inline?: boolean;
  /** The object that the question is about. Its owner can search people and permissions there. */
  object?: CharterObject;
}

/** Reads the object that `type:id` names. */
export function useObject(reference: string | undefined) {
  const as_of = useMoment();
  return useRead(
    reference?.includes(":") && get("/objects/{type}/{id}", { path: parseReference(reference), query: { as_of } }),
  );
}

function Filter({
  value,
  name,
  onChange,
  ...props
}: FilterProps & { name: string | undefined; useChoices: Parameters<typeof Picker>[0]["useChoices"] }) {
  const choice: Choice | undefined = value ? { id: value, name: name ?? value } : undefined;
  return <Picker {...props} value={choice} onChange={(chosen) => onChange(chosen?.id)} />;
}

export function useUserName(id: string | undefined): string | undefined {
  const caller = useCaller();
  const as_of = useMoment();
  const user = useRead(
    id !== undefined && caller.canRead("core.user.read") && get("/users/{id}", { path: { id }, query: { as_of } }),
  ).data;
  return id === caller.user.id ? userName(caller.user) : user && userName(user);
}

export function UserFilter({ name, ...props }: FilterProps & { name?: string }) {
  const caller = useCaller();
  function useChoices(text: string) {
    const found = useUsers(text, props.object);
    return caller.canRead("core.user.read") || text
      ? found
      : joined({ choices: matching([userChoice(caller.user)], text) }, found);
  }
  return <Filter {...props} name={useUserName(props.value) ?? name} useChoices={useChoices} />;
}

export function useSubjectName(reference: string | undefined): string | undefined {
  const { type, id } = parseReference(reference ?? "");
  const caller = useCaller();
  const user = useUserName(type === "user" ? id : undefined);
  const group = useRead(type === "group" && caller.canRead("core.group.read") && get("/groups/{id}", { path: { id } }));
  return user ?? group.data?.name;
}

export function ScopeFilter({ objectsOnly, ...props }: FilterProps & { objectsOnly?: boolean }) {
  const object = current(useObject(props.value));
  return (
    <Filter
      {...props}
      name={props.value === PLATFORM.id ? PLATFORM.name : object && objectName(object)}
      useChoices={objectsOnly ? useObjects : useScopes}
    />
  );
}

export function PermissionFilter({
  withWildcards,
  onlyOnObjects,
  ...props
}: FilterProps & { withWildcards?: boolean; onlyOnObjects?: boolean }) {
  const { choices, describe } = usePermissions(props.object);
  const permissions = choices.filter((it) => !onlyOnObjects || it.object_types.length > 0);
  const nameOf = (key: string) => (withWildcards && key.endsWith("*") ? wildcardName(key) : describe(key));
  const wildcards = withWildcards ? ["*", ...new Set(permissions.map(({ key }) => `${key.split(".")[0]}.*`))] : [];
  const ofWildcards = wildcards.map((id) => ({ id, name: nameOf(id), hint: id }));
  return (
    <Filter
      {...props}
      name={props.value && nameOf(props.value)}
      useChoices={(text) => ({
        choices: [...matching(ofWildcards, text), ...permissionChoices(permissions, text).choices],
      })}
    />
  );
}

/** Names a wildcard in a question, where one of its permissions is enough. */
export const wildcardName = (pattern: string) =>
  pattern === "*" ? t("any permission") : t("any permission of {name}", { name: pattern.slice(0, -2) });

/** A field for a time. What is typed stays until the field is left, because a time is incomplete while it is typed. */
export function TimeFilter({ label, value, onChange }: Pick<FilterProps, "label" | "value" | "onChange">) {
  const [typed, setTyped] = useState<string>();
  const shown = value?.includes("T") && !Number.isNaN(Date.parse(value)) ? toLocalInput(value, true) : "";
  return (
    <label>
      <span className="label">{label}</span>
      <input
        className="in"
        type="datetime-local"
        step={1}
        value={typed ?? shown}
        onChange={({ target }) => {
          setTyped(target.value);
          // The first digits of a year are a year too.
          if (target.value === "" || target.value >= "1970") onChange(fromLocalInput(target.value));
        }}
        onBlur={() => setTyped(undefined)}
      />
    </label>
  );
}

export function SelectFilter(
  props: Pick<FilterProps, "label" | "value" | "onChange"> & { options: Record<string, string> },
) {
  return (
    <label>
      <span className="label">{props.label}</span>
      <select className="in" value={props.value ?? ""} onChange={({ target }) => props.onChange(target.value)}>
        {Object.entries(props.options).map(([value, name]) => (
          <option key={value} value={value}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}
