// A list of users that can be searched and filtered, and in which several can be selected.

import { type ReactNode, useState } from "react";
import { usePages, useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { User } from "../../api/types";
import { useGroups } from "../../components/choices";
import { SearchBox } from "../../components/form";
import { useSettled } from "../../components/hooks";
import { type Column, PagedTable } from "../../components/layout";
import { UserLink, userName } from "../../components/names";
import { Picker } from "../../components/Picker";
import { t } from "../../i18n/texts";
import { useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { PeopleExport } from "./PeopleExport";

const STATUS_NAMES: Record<User["status"], string> = {
  active: t("Active"),
  invited: t("Invited"),
  suspended: t("Suspended"),
  awaiting_deletion: t("Awaits deletion"),
  erased: t("Erased"),
};

export const statusName = ({ status, has_left }: User) =>
  has_left && status === "suspended" ? t("Has left") : STATUS_NAMES[status];

/** Which users a list is about, whatever the address says. */
interface Given {
  kind?: User["kind"];
}

/** Returns the filters of the address as parameters of the API. */
export function useUserFilter(given: Given) {
  const [{ q, status, group, administrator }] = useAddress();
  return {
    q: useSettled(q, 120),
    status: status as User["status"] | undefined,
    administrator: administrator ? ("true" as const) : undefined,
    group,
    ...given,
  };
}

function GroupFilter() {
  const [{ group: id }, setAddress] = useAddress();
  const group = useRead(id !== undefined && get("/groups/{id}", { path: { id } })).data;
  return (
    <Picker
      label={t("Group")}
      useChoices={useGroups}
      value={id ? { id, name: group?.name ?? id } : undefined}
      onChange={(choice) => setAddress({ group: choice?.id })}
    />
  );
}

function Filters() {
  const [{ q, status = "", administrator }, setAddress] = useAddress();
  const mayReadGroups = useCaller().can("core.group.read");
  return (
    <div className="filters">
      <SearchBox label={t("Find by name")} value={q} onChange={(q) => setAddress({ q })} />
      <label>
        <span className="label">{t("Status")}</span>
        <select className="in" value={status} onChange={({ target }) => setAddress({ status: target.value })}>
          {Object.entries({ "": t("Any"), ...STATUS_NAMES }).map(([value, name]) => (
            <option key={value} value={value}>
              {name}
            </option>
          ))}
        </select>
      </label>
      {mayReadGroups && <GroupFilter />}
      <label className="tick">
        <input
          type="checkbox"
          checked={!!administrator}
          onChange={({ target }) => setAddress({ administrator: target.checked ? "true" : undefined })}
        />
        {t("Only administrators")}
      </label>
    </div>
  );
}

interface UserListProps {
  label: string;
  given: Given;
  /** What it means that there are no users without a filter. */
  empty: string;
  /** The columns after the name and the status. */
  columns: (Column<User> | false)[];
  /** The buttons for the selected users. Without them, none can be selected. */
  actions: false | ((selected: User[], onDone: () => void) => ReactNode);
}

export function UserList({ label, given, empty, columns, actions }: UserListProps) {
  const as_of = useMoment();
  const filter = useUserFilter(given);
  // The server does not search the past.
  const query = usePages(
    (cursor) => get("/users", { query: as_of ? { as_of, cursor } : { ...filter, sort: "name", cursor } }),
    { keepPrevious: true },
  );
  // A selection outlasts a search, so that users can be collected from several.
  const [selected, setSelected] = useState<User[]>([]);
  const isSelected = (user: User) => selected.some((other) => other.id === user.id);
  const toggle = (user: User) =>
    setSelected(isSelected(user) ? selected.filter((other) => other.id !== user.id) : [...selected, user]);
  const shown = query.data?.pages.flatMap((page) => page.items) ?? [];
  const unselected = shown.filter((user) => !isSelected(user));
  const total = query.data?.pages[0]?.total ?? 0;
  const maySelect = !as_of && actions !== false;
  const isFiltered = [filter.q, filter.status, filter.administrator, filter.group].some(Boolean);
  return (
    <>
      {!as_of && <Filters />}
      <div className="actions selection">
        {total > 0 && <span className="small">{t("{shown} of {total}", { shown: shown.length, total })}</span>}
        {maySelect && unselected.length > 0 && (
          <button className="btn btn--bare" onClick={() => setSelected([...selected, ...unselected])}>
            {t("Select all that are shown")}
          </button>
        )}
        {maySelect && selected.length > 0 && (
          <>
            <strong>{t("{count} selected", { count: selected.length })}</strong>
            {actions(selected, () => setSelected([]))}
            <button className="btn btn--bare" onClick={() => setSelected([])}>
              {t("Select none")}
            </button>
          </>
        )}
        <span className="actions selection-export">
          <PeopleExport name={label} kind={given.kind} query={as_of ? { as_of } : { ...filter, sort: "name" }} />
        </span>
      </div>
      <PagedTable
        label={label}
        query={query}
        keep={(user) => !given.kind || user.kind === given.kind}
        rowKey={(user) => user.id}
        empty={isFiltered && !as_of ? t("Nothing matches.") : empty}
        columns={[
          {
            head: t("Name"),
            cell: (user) => (
              <div className="selectable">
                {maySelect && (
                  <label className="tick">
                    <input
                      type="checkbox"
                      aria-label={t("Select {name}", { name: user.username ?? userName(user) })}
                      checked={isSelected(user)}
                      onChange={() => toggle(user)}
                    />
                  </label>
                )}
                <div>
                  <UserLink user={user} />
                  <small className="key">{[user.integration, user.username].filter(Boolean).join(":")}</small>
                </div>
              </div>
            ),
          },
          {
            head: t("Status"),
            cell: (user) => (
              <>
                {user.status === "active" ? STATUS_NAMES.active : <strong>{statusName(user)}</strong>}
                {user.administrator && <small>{t("Administrator")}</small>}
              </>
            ),
          },
          ...columns,
        ]}
      />
    </>
  );
}
