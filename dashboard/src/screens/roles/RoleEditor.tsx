// The permissions of a role on two levels, beside those of another role.

import { Fragment, useState } from "react";
import { patch } from "../../api/requests";
import type { Permission, Role } from "../../api/types";
import { Dock, unsaved } from "../../changes/Dock";
import { byResource, capitalized, covers, useCatalog, useIsOffered } from "../../components/catalog";
import { matching } from "../../components/choices";
import { SearchBox } from "../../components/form";
import { Icon } from "../../components/Icon";
import { Section } from "../../components/layout";
import { PermissionKey } from "../../components/names";
import { Picker } from "../../components/Picker";
import { Loaded, NoPermission, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { useManagement } from "../homes/home";

function Tick(props: {
  label: string;
  checked: boolean | "partly";
  disabled: boolean;
  indented?: boolean;
  onChange: () => void;
}) {
  return (
    <label className={props.indented ? "tick sub" : "tick"}>
      <input
        type="checkbox"
        ref={(input) => {
          if (input) input.indeterminate = props.checked === "partly";
        }}
        checked={props.checked === true}
        disabled={props.disabled}
        onChange={props.onChange}
      />
      <span>{props.label}</span>
    </label>
  );
}

export function RoleEditor({ role, others }: { role: Role; others: Role[] }) {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const wholeCatalog = useCatalog();
  const isOffered = useIsOffered();
  const manager = useManagement(role.home);
  const readsCatalog = caller.canRead("core.permission.read");
  // The manager of a home chooses among the permissions that they have there.
  const catalog = readsCatalog ? wholeCatalog : { permissions: manager.held, query: manager.query };
  const [{ compare }, setAddress] = useAddress();
  // Edits are kept as what is added and removed, so a change that another user makes meanwhile stays.
  const [edits, setEdits] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [unfolded, setUnfolded] = useState<ReadonlySet<string>>(new Set());
  const [search, setSearch] = useState("");
  if (!readsCatalog && !role.home)
    return (
      <>
        <NoPermission missing={["core.permission.read"]} />
        <p>
          <code>{role.permissions.join(", ")}</code>
        </p>
      </>
    );

  const changed = [...edits].filter(([item, isIn]) => isIn !== role.permissions.includes(item)).map(([item]) => item);
  const items = [...new Set([...role.permissions, ...changed])].filter((item) => edits.get(item) !== false);
  const set = (all: string[], isIn: boolean) =>
    setEdits(new Map([...edits, ...all.map((item) => [item, isIn] as const)]));
  const has = (item: string) => items.some((pattern) => covers(pattern, item));
  const isCovered = (item: string) => items.some((pattern) => pattern !== item && covers(pattern, item));
  const isLocked = isPast || role.protected || !manager.can("core.role.edit");
  const other = others.find((it) => it.id === compare);

  const fits = ({ key, object_types, deprecated }: Permission) =>
    role.permissions.includes(key) ||
    (!deprecated && (isOffered(key) || search !== "") && (role.scope !== "object" || object_types.length > 0));
  const matches = ({ key, description }: Permission) =>
    `${key} ${description}`.toLowerCase().includes(search.toLowerCase());
  const groups = byResource(catalog.permissions.filter(fits).filter(matches));
  const namespaces = [...new Set(groups.map((group) => group.namespace))];
  const listed = new Set([
    ...namespaces.map((name) => `${name}.*`),
    ...groups.flatMap((it) => [`${it.namespace}.${it.resource}.*`, ...it.items.map(({ key }) => key)]),
  ]);
  // `*`, and wildcards that match nothing in today's catalog.
  const unlisted = search ? [] : role.permissions.filter((item) => !listed.has(item));

  const line = (item: string, label: string, indented = false) => (
    <>
      <th className="perm" scope="row">
        <Tick
          label={label}
          indented={indented}
          checked={has(item)}
          disabled={isLocked || isCovered(item)}
          onChange={() => set([item], !has(item))}
        />
      </th>
      <td className="key">
        <PermissionKey value={item} />
      </td>
      {other &&
        (other.permissions.some((pattern) => covers(pattern, item)) === has(item) ? (
          <td className="small">{t("the same")}</td>
        ) : (
          <td data-of={other.name}>{has(item) ? t("lacks it") : t("has it")}</td>
        ))}
    </>
  );
  const marked = (item: string) => (changed.includes(item) ? "changed" : undefined);
  const wide = (item: string, heading: string, label: string) => (
    <tbody key={item}>
      <tr className={marked(item)}>
        <th className="grp" scope="rowgroup">
          {heading}
        </th>
        {line(item, label)}
      </tr>
    </tbody>
  );

  const resourceRows = ({ namespace, resource, items: permissions }: (typeof groups)[number]) => {
    const wildcard = `${namespace}.${resource}.*`;
    const keys = permissions.map(({ key }) => key);
    const count = keys.filter(has).length;
    const differs = other?.permissions.some((pattern) => keys.some((key) => covers(pattern, key)));
    const isOpen =
      search !== "" ||
      keys.length === 1 ||
      unfolded.has(wildcard) ||
      differs === true ||
      keys.some((key) => role.permissions.includes(key) || edits.has(key));
    const toggleAll = () => (count === keys.length ? set([wildcard, ...keys], false) : set(keys, true));
    return (
      <tbody key={wildcard}>
        <tr className={marked(wildcard)}>
          <th className="grp" scope="rowgroup" rowSpan={1 + (isOpen ? keys.length : 1)}>
            <Tick
              label={capitalized(resource)}
              checked={count === keys.length || (count > 0 && "partly")}
              disabled={isLocked || isCovered(wildcard)}
              onChange={toggleAll}
            />
          </th>
          {line(wildcard, t("All of “{name}”, now and later", { name: resource }))}
        </tr>
        {isOpen ? (
          permissions.map(({ key, description }) => (
            <tr key={key} className={marked(key)}>
              {line(key, description, true)}
            </tr>
          ))
        ) : (
          <tr>
            <td colSpan={other ? 3 : 2}>
              <button
                className="fold sub"
                aria-expanded={false}
                onClick={() => setUnfolded(new Set(unfolded).add(wildcard))}
              >
                <Icon name="down" />
                {t("{count} today: {actions}", {
                  count: keys.length,
                  actions: keys.map((key) => key.split(".")[2]).join(", "),
                })}
              </button>
            </td>
          </tr>
        )}
      </tbody>
    );
  };

  const title = t("What {role} allows", { role: role.name });
  const choices = others.map(({ id, name }) => ({ id, name }));
  const tools = (
    <>
      <SearchBox label={t("Find a permission")} value={search} onChange={setSearch} />
      <Picker
        inline
        label={t("Compare with")}
        placeholder={t("Compare with")}
        useChoices={(text) => ({ choices: matching(choices, text) })}
        value={other}
        onChange={(choice) => setAddress({ compare: choice?.id })}
      />
    </>
  );
  return (
    <Section title={title} actions={tools}>
      {role.protected && (
        <Note icon="lock">{t("This role is built in and can't be changed. Copy it to make another.")}</Note>
      )}
      <Loaded<unknown> query={catalog.query}>
        {() => (
          <table className="grid gains ticks" aria-label={title}>
            <thead>
              <tr>
                <th scope="col">{t("On")}</th>
                <th scope="col">{t("Permission")}</th>
                <th scope="col">{t("Key")}</th>
                {other && <th scope="col">{other.name}</th>}
              </tr>
            </thead>
            {unlisted.map((item) => wide(item, t("Other"), item === "*" ? t("Everything, now and later") : item))}
            {namespaces.map((name) => (
              <Fragment key={name}>
                {wide(`${name}.*`, capitalized(name), t("All of “{name}”, now and later", { name }))}
                {groups.filter((group) => group.namespace === name).map(resourceRows)}
              </Fragment>
            ))}
          </table>
        )}
      </Loaded>
      {role.scope !== "object" && (
        <p className="hint">{t("If the role is granted platform-wide, “All of …” beats every deny.")}</p>
      )}
      {changed.length > 0 && (
        <Dock
          count={changed.length}
          harmless={["compare"]}
          request={patch("/roles/{id}", {
            path: { id: role.id },
            version: role.changed_at,
            body: { permissions: items },
          })}
          onSaved={() => setEdits((now) => unsaved(now, edits))}
          onDiscard={() => setEdits(new Map())}
        />
      )}
    </Section>
  );
}
