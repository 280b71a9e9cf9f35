// The tree of objects. It loads a folder when it is opened and a page when it is reached, and draws only what is seen.

import { useQuery } from "@tanstack/react-query";
import { type KeyboardEvent, useEffect, useEffectEvent, useId, useMemo, useRef, useState } from "react";
import { containerTypes, isContainer } from "../../api/containers";
import { queryOf } from "../../api/queries";
import { get } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { Icon, Mark } from "../../components/Icon";
import { objectPath, userName } from "../../components/names";
import { current, Failure, Note } from "../../components/states";
import { locale, t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { useStates } from "../modules/Overviews";
import { StateName } from "../modules/values";
import { findRow, layOut, type Page, type PageAddress, pageKey, type Row, rowAt } from "./treeLayout";

const ROW_PIXELS = 32;
/** The rows that are drawn above and below the visible ones. */
const MARGIN_ROWS = 10;
/** How far ahead of the visible rows pages are loaded. */
const AHEAD_ROWS = 200;
/** Deeper levels would leave no room for the name. */
const INDENTS_MAX = 7;

interface TreeProps {
  /** With a search, the matches are listed without their folders. */
  search?: string;
  /** The selected object and its folders, nearest first. */
  path: CharterObject[];
  onSelect: (object: CharterObject) => void;
}

const foldersFirst = (one: CharterObject, other: CharterObject) =>
  Number(isContainer(other)) - Number(isContainer(one)) || one.name.localeCompare(other.name, locale);

/** Keeps one page current while it is in sight. */
function PageLoader({
  address,
  search,
  onLoad,
}: {
  address: PageAddress;
  search?: string;
  onLoad: (key: string, page: Page) => void;
}) {
  const caller = useCaller();
  const as_of = useMoment();
  // A caller who can't see all folders may have objects in hidden ones. Those are at the top for them.
  const seesAllContainers = containerTypes(caller.object_types).every((type) => caller.canRead(type.read));
  const needsOrphans = !address.parent && !search && !seesAllContainers;
  const parent = address.parent
    ? `${address.parentType ?? ""}:${address.parent}`
    : search || needsOrphans
      ? undefined
      : "none";
  const sort = parent && "folders_first";
  const request = get("/objects", {
    query: { parent, sort, words: search, cursor: address.cursor, limit: 500, as_of },
  });
  // The tree keeps what it needs of each page. In a long list, whole responses would fill the memory.
  const query = useQuery({ ...queryOf(request), ...(address.cursor && { gcTime: 0 }) });
  const list = current(query);
  const key = pageKey(address);
  const report = useEffectEvent(onLoad);
  useEffect(() => {
    if (!list) return;
    const items = list.items
      .filter((item) => !needsOrphans || !item.parent)
      .map((item) => ({ ...item, permissions: [] }));
    // The server finds these by the caller's grants, in the order of their creation.
    if (needsOrphans) items.sort(foldersFirst);
    const folders = search ? [] : items.flatMap((item, index) => (isContainer(item) ? index : []));
    report(key, { items, folders, next: list.next ?? undefined, total: list.total ?? undefined });
  }, [list, key, needsOrphans, search]);
  return query.error && !address.parent ? <Failure error={query.error} /> : null;
}

function grantsText({ grant_count, owner, inherits }: CharterObject): string {
  const count = (grant_count ?? 0) - (owner ? 1 : 0);
  return [!inherits && t("inheritance off"), count > 0 && t("{count} grant|{count} grants", { count })]
    .filter(Boolean)
    .join(", ");
}

function Lines({ row: { lines, isLast, object } }: { row: Row }) {
  const joint = object?.inherits === false ? (isLast ? "x" : "x v") : isLast ? "e" : "t";
  return (
    <>
      {lines.slice(-INDENTS_MAX).map((passes, index) => (
        <i key={index} className={passes ? "v" : undefined} />
      ))}
      <i className={joint} />
    </>
  );
}

export function Tree({ search, path, onSelect }: TreeProps) {
  const [pages, setPages] = useState<ReadonlyMap<string, Page>>(new Map());
  const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [view, setView] = useState({ first: 0, count: Math.ceil(innerHeight / ROW_PIXELS) });
  const [cursor, setCursor] = useState<number>();
  const id = useId();
  const selected = path[0];
  const element = useRef<HTMLDivElement>(null);

  // The folders around the selection open by themselves, and stay open afterwards.
  const unopened = path.filter((object) => isContainer(object) && !toggled.has(object.id));
  if (unopened.length > 0) setToggled(new Map([...toggled, ...unopened.map((folder) => [folder.id, true] as const)]));
  const open = useMemo(() => new Set([...toggled].flatMap(([folder, isOpen]) => (isOpen ? folder : []))), [toggled]);
  const layout = useMemo(() => layOut(pages, open), [pages, open]);
  const selectedRow = useMemo(() => selected && findRow(layout, selected), [layout, selected]);
  const active = Math.min(cursor ?? selectedRow ?? 0, layout.rowCount - 1);

  const reveal = (row: number) => {
    const box = element.current;
    if (box)
      box.scrollTop = Math.max(Math.min(box.scrollTop, row * ROW_PIXELS), (row + 1) * ROW_PIXELS - box.clientHeight);
  };
  const revealSelected = useEffectEvent(() => reveal(selectedRow ?? 0));
  const foundId = selectedRow === undefined ? undefined : selected?.id;
  useEffect(() => {
    if (foundId) revealSelected();
  }, [foundId]);

  const rowsIn = (first: number, end: number) =>
    Array.from(
      { length: Math.max(0, Math.min(end, layout.rowCount) - first) },
      (_, index) => rowAt(layout, first + index) ?? [],
    ).flat();
  const first = Math.max(0, view.first - MARGIN_ROWS);
  const nearby = rowsIn(first, view.first + view.count + AHEAD_ROWS);
  const drawn = nearby.slice(0, view.count + 2 * MARGIN_ROWS);
  // The active row stays, because screen readers find it by its id.
  if (active >= 0 && !drawn.some(({ row }) => row === active)) drawn.push(...rowsIn(active, active + 1));
  const needed = new Map(
    [...nearby.map((row) => row.address), ...layout.emptyPages].map((address) => [pageKey(address), address]),
  );

  const canOpen = (object: CharterObject | undefined): object is CharterObject =>
    !search && !!object && isContainer(object);
  const toggle = (folder: CharterObject, isOpen: boolean) => setToggled(new Map(toggled).set(folder.id, isOpen));
  const onKeyDown = (event: KeyboardEvent) => {
    const { object, parentRow = -1 } = rowAt(layout, active) ?? {};
    const isOpen = canOpen(object) && open.has(object.id);
    const move = (row: number) => {
      const within = Math.max(0, Math.min(row, layout.rowCount - 1));
      setCursor(within);
      reveal(within);
    };
    const actions: Partial<Record<string, () => unknown>> = {
      ArrowDown: () => move(active + 1),
      ArrowUp: () => move(active - 1),
      PageDown: () => move(active + view.count),
      PageUp: () => move(active - view.count),
      Home: () => move(0),
      End: () => move(layout.rowCount),
      ArrowRight: () => (isOpen ? move(active + 1) : canOpen(object) && toggle(object, true)),
      ArrowLeft: () => (isOpen ? toggle(object, false) : parentRow >= 0 && move(parentRow)),
      Enter: () => object && onSelect(object),
    };
    if (!actions[event.key] || event.altKey) return;
    event.preventDefault();
    actions[event.key]?.();
  };

  const noObject = useCaller().administrator ? t("Nothing here yet.") : t("There is no object that you may see.");
  const matches = search ? pages.get(pageKey({}))?.total : undefined;

  const stateOf = useStates(drawn.map((row) => row.object));
  const draw = (row: Row) => {
    const { object } = row;
    const grants = object ? grantsText(object) : "";
    const state = stateOf(object);
    return (
      <div
        key={object ? `${row.address.parent ?? ""} ${object.id}` : pageKey(row.address)}
        id={`${id}-${row.row}`}
        role="treeitem"
        className={row.row === active ? "node node--active" : "node"}
        style={{ top: row.row * ROW_PIXELS, height: ROW_PIXELS }}
        aria-label={object ? object.name : t("Loading")}
        aria-description={
          object && [object.type, state?.word, search && objectPath(object), grants].filter(Boolean).join(", ")
        }
        aria-level={row.lines.length + 1}
        aria-posinset={row.position}
        aria-setsize={-1}
        aria-selected={object !== undefined && object.id === selected?.id}
        aria-expanded={canOpen(object) ? open.has(object.id) : undefined}
        onClick={() => {
          setCursor(row.row);
          if (object) onSelect(object);
        }}
      >
        {!search && <Lines row={row} />}
        <Mark name={object && (object.grant_count ?? 0) > (object.owner ? 1 : 0) ? "own" : "pass"} />
        <span className="node-name" title={object?.name}>
          {object?.name ?? "…"}
        </span>
        {canOpen(object) && (
          <span
            className="node-fold"
            onClick={(event) => {
              event.stopPropagation();
              toggle(object, !open.has(object.id));
            }}
          >
            <Icon name="down" />
          </span>
        )}
        <span className="node-type">{state ? <StateName {...state} /> : object?.type}</span>
        {search ? (
          <span className="node-path" title={object && objectPath(object)}>
            {object && objectPath(object)}
          </span>
        ) : (
          <>
            <span className="node-owner">{object?.owner && userName(object.owner)}</span>
            <span className="node-grants" title={grants}>
              {grants}
            </span>
          </>
        )}
      </div>
    );
  };

  return (
    <>
      {[...needed].map(([key, address]) => (
        <PageLoader
          key={key}
          address={address}
          search={search}
          onLoad={(key, page) => setPages((before) => new Map(before).set(key, page))}
        />
      ))}
      {layout.rowCount === 0 ? (
        <Note>{search ? t("Nothing that you may see matches.") : noObject}</Note>
      ) : (
        <div
          ref={element}
          className="tree"
          role="tree"
          tabIndex={0}
          aria-label={t("Folders and objects")}
          aria-activedescendant={`${id}-${active}`}
          onKeyDown={onKeyDown}
          onScroll={({ currentTarget: box }) =>
            setView({ first: Math.floor(box.scrollTop / ROW_PIXELS), count: Math.ceil(box.clientHeight / ROW_PIXELS) })
          }
        >
          <div style={{ height: layout.rowCount * ROW_PIXELS }}>{drawn.map(draw)}</div>
        </div>
      )}
      {!!matches && <p className="small">{t("{count} match|{count} matches", { count: matches })}</p>}
    </>
  );
}
