// What the map and its small form in previews are made of.

import { subjectReference } from "../../api/references";
import type { Schema } from "../../api/types";
import { Icon, Mark } from "../../components/Icon";
import { objectName, subjectName } from "../../components/names";
import { formatNumber, t } from "../../i18n/texts";
import type { AccessMap, DrawnCell, MapRow } from "./cells";

export const classNames = (...names: (string | false | undefined)[]) => names.filter(Boolean).join(" ") || undefined;

/** A folder at the top may lie in others, which have no row. */
export function rowName({ scope, level }: MapRow): string {
  if (scope.kind !== "object") return t("Platform");
  return level === 0 ? objectName(scope.object) : scope.object.name;
}

export function ColumnHead({ column, className }: { column: Schema<"MapColumn">; className?: string }) {
  const name = subjectName(column.subject);
  return (
    <th scope="col" className={classNames("slant", className)} title={name} key={subjectReference(column.subject)}>
      <span>{name}</span>
      <small>
        {column.members === undefined ? (
          <Icon name={column.subject.user ? "user" : "group"} />
        ) : (
          formatNumber(column.members)
        )}
      </small>
    </th>
  );
}

export function CellMarks({ cell }: { cell: DrawnCell | undefined }) {
  return (
    <>
      {cell?.mark && (
        <b className={classNames("mk", ...cell.mark.classes)} aria-hidden="true" data-text={cell.mark.text} />
      )}
      {cell?.inside && (
        <u
          className={cell.inside.hasDeny ? "no" : undefined}
          aria-hidden="true"
          data-text={cell.inside.count > 99 ? "99+" : cell.inside.count}
        />
      )}
    </>
  );
}

/** Returns, for each level above a row, whether a later row has that level before one has a lower. */
function openLevels(rows: MapRow[], index: number): boolean[] {
  const level = rows[index]?.level ?? 0;
  const open = Array.from({ length: level }, () => false);
  let lowest = level;
  for (let at = index + 1; at < rows.length && lowest > 0; at++) {
    const next = rows[at]?.level ?? 0;
    if (next > lowest) continue;
    if (next > 0) open[next - 1] = true;
    lowest = next - 1;
  }
  return open;
}

/** The name of a row, with the lines of the tree before it. */
export function Place({ map, index, onToggle }: { map: AccessMap; index: number; onToggle?: () => void }) {
  const row = map.rows[index];
  if (!row) return null;
  const name = rowName(row);
  const hasOwn = row.cells.some(({ access }) => access.allowed_here ?? access.denied_here);
  return (
    <div className="place-name">
      {openLevels(map.rows, index).map((continues, level) => (
        <i key={level} className={classNames(continues && "on", level === row.level - 1 && "turn")} />
      ))}
      <Mark name={hasOwn ? "own" : "pass"} />
      <span title={name}>{name}</span>
      {onToggle && row.folders > 0 && row.scope.kind === "object" && (
        <button
          type="button"
          tabIndex={-1}
          className={row.open ? "opener" : "opener opener--closed"}
          aria-label={row.open ? t("Close {name}", { name }) : t("Open {name}", { name })}
          onClick={onToggle}
        >
          <Icon name="down" />
        </button>
      )}
      {!row.inherits && (
        <em>
          <Icon name="lock" />
          {t("inheritance off")}
        </em>
      )}
      {row.ceilings && (
        <em>
          <Icon name="ceiling" />
          {t("{count} ceiling|{count} ceilings", { count: row.ceilings.length })}
        </em>
      )}
      {row.more_folders > 0 && <em>{t("{count} more not shown", { count: row.more_folders })}</em>}
    </div>
  );
}

/** Says what a map leaves out. */
export function Gaps({ map }: { map: AccessMap }) {
  const texts = {
    hidden_folders: t("The map shows only folders where you may check other users' access."),
    hidden_denies: t("An empty cell may hide a deny that you may not see."),
    rows: t("Not all folders have a row."),
    columns: t("People and groups with grants may be missing."),
    counts: t("Some numbers are missing or too low: there is too much to count."),
  };
  return map.gaps.length > 0 && <p className="small map-gaps">{map.gaps.map((gap) => texts[gap]).join(" ")}</p>;
}
