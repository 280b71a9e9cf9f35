// The map of access. What it shows is in the address: the question, the open folders and the chosen cell.

import { useMemo } from "react";
import { useRead } from "../../api/queries";
import { scopeReference, subjectReference } from "../../api/references";
import { post } from "../../api/requests";
import { usePermissions } from "../../components/catalog";
import { matching, permissionChoices, useContainers, useSubjects } from "../../components/choices";
import { Heading } from "../../components/layout";
import { scopeName, subjectName } from "../../components/names";
import { type Choice, type Choices, Picker } from "../../components/Picker";
import { current, Failure, Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import type { AccessMap, MapRow } from "./cells";
import { Grid, type Position } from "./Grid";
import { Legend } from "./Legend";
import { MapTabs } from "./MapTabs";
import { Gaps } from "./parts";
import { Reason } from "./Reason";
import { TimeSlider } from "./TimeSlider";

const COLUMNS_A_PAGE = 60;
const ALL = "all";
const ALL_LEVELS = "256";

const listOf = (text: string | undefined) => text?.split(" ") ?? [];

function withAll(all: Choice, { choices, ...rest }: Choices, text: string): Choices {
  return { ...rest, choices: [...matching([all], text), ...choices] };
}

function QuestionBar({ map }: { map: AccessMap | undefined }) {
  const [{ subject, permission, root }, setAddress] = useAddress();
  const { choices: permissions, describe } = usePermissions();
  const everybody = { id: ALL, name: t("everybody") };
  const anyAction = { id: ALL, name: t("any action") };
  const allPlaces = { id: ALL, name: t("all places") };
  const useWho = (text: string) => withAll(everybody, useSubjects(text), text);
  const useAction = (text: string) => withAll(anyAction, permissionChoices(permissions, text), text);
  const usePlace = (text: string) => withAll(allPlaces, useContainers(text), text);
  const set = (name: string) => (choice: Choice | undefined) =>
    setAddress(
      { [name]: choice?.id === ALL ? undefined : choice?.id, from: undefined, cell: undefined },
      { replace: false },
    );
  const column = map?.columns.at(-1)?.subject;
  const top = map?.rows[0]?.scope;
  return (
    <div className="question map-question">
      <span>{t("Show")}</span>
      <Picker
        inline
        label={t("View as a person or group")}
        useChoices={useWho}
        value={subject ? { id: subject, name: column ? subjectName(column) : "…" } : everybody}
        onChange={set("subject")}
      />
      <span>{t("with")}</span>
      <Picker
        inline
        label={t("Permission")}
        useChoices={useAction}
        value={permission ? { id: permission, name: describe(permission) } : anyAction}
        onChange={set("permission")}
      />
      <span>{t("in")}</span>
      <Picker
        inline
        label={t("Folder")}
        useChoices={usePlace}
        value={root ? { id: root, name: top ? scopeName(top) : "…" } : allPlaces}
        onChange={set("root")}
      />
    </div>
  );
}

function Depths({ map }: { map: AccessMap }) {
  const [{ depth, open, closed }, setAddress] = useAddress();
  const isWhole = map.rows.filter((row) => row.scope.kind === "object").length === map.folder_count;
  const shown = depth ?? (isWhole ? ALL_LEVELS : undefined);
  const depths = { 1: t("Top"), 2: t("2 deep"), [ALL_LEVELS]: t("All") };
  return (
    <div className="seg" role="group" aria-label={t("How far the tree is open")}>
      {Object.entries(depths).map(([value, name]) => (
        <button
          key={value}
          aria-pressed={value === shown && !open && !closed}
          onClick={() => setAddress({ depth: value, open: undefined, closed: undefined })}
        >
          {name}
        </button>
      ))}
    </div>
  );
}

function ColumnPages({ map }: { map: AccessMap }) {
  const [parameters, setAddress] = useAddress();
  const from = Number(parameters.from ?? 0);
  const to = from + map.columns.length;
  const turn = (first: number) => setAddress({ from: first > 0 ? String(first) : undefined, cell: undefined });
  return (
    map.column_count > map.columns.length && (
      <p className="actions actions--start small">
        {t("Columns {from} to {to} of {total}", { from: from + 1, to, total: map.column_count })}
        <button className="btn" disabled={from === 0} onClick={() => turn(from - COLUMNS_A_PAGE)}>
          {t("Earlier columns")}
        </button>
        <button className="btn" disabled={to >= map.column_count} onClick={() => turn(to)}>
          {t("Further columns")}
        </button>
      </p>
    )
  );
}

function titleOf(map: AccessMap | undefined, subject: string | undefined): string {
  const column = map?.columns.at(-1)?.subject;
  if (!map || (subject && !column)) return t("Map");
  if (subject && column) return t("What {name} can reach", { name: subjectName(column) });
  const groups = map.columns.filter((it) => it.subject.group).length;
  const folders = t("{count} folder|{count} folders", { count: map.folder_count });
  if (map.columns.length < map.column_count || map.gaps.includes("columns"))
    return t("Who has access in {folders}", { folders });
  return t("Grants to {groups} and {people}, in {folders}", {
    groups: t("{count} group|{count} groups", { count: groups }),
    people: t("{count} person|{count} people", { count: map.columns.length - groups }),
    folders,
  });
}

function Picture({ map }: { map: AccessMap }) {
  const [{ subject, permission, open, closed, cell }, setAddress] = useAddress();
  const { permissions } = usePermissions();
  // The grid draws all cells again when this changes.
  const names = JSON.stringify(permissions.map((it) => [it.key, it.description]));
  const describe = useMemo(() => {
    const byKey = new Map(JSON.parse(names) as [string, string][]);
    return (key: string) => byKey.get(key) ?? key;
  }, [names]);
  const [scope, column] = listOf(cell);
  const position = {
    row: map.rows.findIndex((row) => scopeReference(row.scope) === scope),
    column: map.columns.findIndex((it) => subjectReference(it.subject) === column),
  };
  const chosen = position.row >= 0 && position.column >= 0 ? position : undefined;
  const choose = (next: Position | undefined) => {
    const row = next && map.rows[next.row];
    const named = next && map.columns[next.column];
    setAddress({ cell: row && named && `${scopeReference(row.scope)} ${subjectReference(named.subject)}` });
  };
  const close = () => {
    document.querySelector<HTMLElement>(".map .decides")?.focus();
    choose(undefined);
  };
  const toggle = (row: MapRow) => {
    if (row.scope.kind !== "object") return;
    const { id } = row.scope.object;
    const listed = (text: string | undefined, hasIt: boolean) =>
      [...listOf(text).filter((other) => other !== id), ...(hasIt ? [id] : [])].join(" ");
    setAddress({ open: listed(open, !row.open), closed: listed(closed, row.open) });
  };
  if (map.rows.length === 0) return <Note>{t("There is no folder where you may check other users' access.")}</Note>;
  if (subject && map.columns.length === 0) return <Note>{t("They have no access that you may see.")}</Note>;
  return (
    <div
      onKeyDown={(event) => {
        if (event.key !== "Escape" || !chosen) return;
        event.preventDefault();
        close();
      }}
    >
      <ColumnPages map={map} />
      <Grid
        map={map}
        describe={describe}
        isOfPerson={!!subject && !!map.columns.at(-1)?.subject.user}
        corner={<Depths map={map} />}
        chosen={chosen}
        onChoose={choose}
        onToggle={toggle}
      />
      {chosen && <Reason map={map} position={chosen} permission={permission} describe={describe} onClose={close} />}
      <Legend map={map} />
    </div>
  );
}

export function MapPage() {
  const caller = useCaller();
  const [{ subject, permission, root, depth, open, closed, from }, setAddress] = useAddress();
  const body = {
    subject,
    permission,
    root,
    depth: Number(depth) || undefined,
    open: listOf(open),
    closed: listOf(closed),
    columns_from: Number(from) || undefined,
  };
  const query = useRead(post("/map", { body, query: { as_of: useMoment() } }), { keepPrevious: true });
  const map = current(query);
  return (
    <div className="map-page" aria-busy={query.isPlaceholderData}>
      <Heading title={titleOf(map, subject)}>
        {subject && (
          <button
            className="btn"
            onClick={() => setAddress({ subject: undefined, cell: undefined }, { replace: false })}
          >
            {t("Back to everybody")}
          </button>
        )}
      </Heading>
      <MapTabs />
      <QuestionBar map={query.isPlaceholderData ? undefined : map} />
      {caller.can("core.audit.read") && <TimeSlider shownAt={map?.at ?? ""} />}
      {query.error && <Failure error={query.error} />}
      {map && <Gaps map={map} />}
      {map ? <Picture map={map} /> : !query.error && <Loading />}
    </div>
  );
}
