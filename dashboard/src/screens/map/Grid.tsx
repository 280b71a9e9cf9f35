// The grid of the map. It is one tab stop: arrows move in it, and Enter opens the reason of a cell.

import { type KeyboardEvent, type ReactNode, useMemo, useRef, useState } from "react";
import { scopeReference, subjectReference } from "../../api/references";
import { formatNumber, t } from "../../i18n/texts";
import { type AccessMap, type Describe, drawColumn, type MapRow } from "./cells";
import { ComesTo, ComesToHeads } from "./ComesTo";
import { CellMarks, classNames, ColumnHead, Place } from "./parts";

/** A cell. The column of the names is -1. */
export interface Position {
  row: number;
  column: number;
}

interface Props {
  map: AccessMap;
  describe: Describe;
  /** Whether the last column is one person, who is described in words too. */
  isOfPerson: boolean;
  /** What stands above the names. */
  corner: ReactNode;
  chosen?: Position;
  onChoose: (position: Position | undefined) => void;
  onToggle: (row: MapRow) => void;
}

const NAMES = -1;

/** Returns where a key leads. Page Up and Page Down lead to the next folder at the top. */
function moved({ rows, columns }: AccessMap, { row, column }: Position, key: string): Position | undefined {
  const isTop = (it: MapRow) => it.level <= (rows[0]?.scope.kind === "global" ? 1 : 0);
  const nextTop = rows.findIndex((it, index) => index > row && isTop(it));
  const targets: Partial<Record<string, Position>> = {
    ArrowUp: { row: row - 1, column },
    ArrowDown: { row: row + 1, column },
    ArrowLeft: { row, column: column - 1 },
    ArrowRight: { row, column: column + 1 },
    Home: { row, column: NAMES },
    End: { row, column: columns.length - 1 },
    PageUp: { row: rows.findLastIndex((it, index) => index < row && isTop(it)), column },
    PageDown: { row: nextTop < 0 ? rows.length - 1 : nextTop, column },
  };
  return targets[key];
}

const count = (value: number | undefined) => (value === undefined ? "–" : formatNumber(value));

export function Grid({ map, describe, isOfPerson, corner, chosen, onChoose, onToggle }: Props) {
  const { rows, columns } = map;
  const table = useRef<HTMLTableElement>(null);
  const [focused, setFocused] = useState<Position>(chosen ?? { row: 0, column: NAMES });
  const within = ({ row, column }: Position) => ({
    row: Math.max(0, Math.min(row, rows.length - 1)),
    column: Math.max(NAMES, Math.min(column, columns.length - 1)),
  });
  const current = within(focused);
  const drawn = useMemo(
    () =>
      map.columns.map((_, column) =>
        drawColumn(map, (row) => row.cells.find((cell) => cell.column === column), describe),
      ),
    [map, describe],
  );
  const firstUser = columns.findIndex((column) => column.subject.user);

  const onKeyDown = (event: KeyboardEvent) => {
    const row = rows[current.row];
    if (!row || !(event.target instanceof HTMLElement) || !event.target.closest("tbody")) return;
    const canToggle = current.column === NAMES && row.folders > 0 && row.scope.kind === "object";
    const target = moved(map, current, event.key);
    if (canToggle && ["Enter", row.open ? "ArrowLeft" : "ArrowRight"].includes(event.key)) onToggle(row);
    else if (event.key === "Enter" && current.column !== NAMES) onChoose(current);
    else if (target) {
      const next = within(target);
      table.current?.querySelector<HTMLElement>(`[data-at="${next.row} ${next.column}"]`)?.focus();
      if (chosen && next.column !== NAMES) onChoose(next);
    } else return;
    event.preventDefault();
  };
  const stop = (row: number, column: number) => ({
    "data-at": `${row} ${column}`,
    tabIndex: row === current.row && column === current.column ? 0 : -1,
    onFocus: () => setFocused({ row, column }),
  });

  return (
    <div className="map-wrap">
      <div className="map-corner">{corner}</div>
      <table
        ref={table}
        className={classNames("map", isOfPerson && "map--as")}
        role="treegrid"
        aria-label={t("Map of access: folders down, groups and people across")}
        onKeyDown={onKeyDown}
      >
        <thead>
          <tr>
            <th scope="col" className="map-place">
              {t("Place")}
            </th>
            <th scope="col" className="n">
              {t("Objects")}
            </th>
            {!isOfPerson && (
              <th scope="col" className="n">
                {t("People")}
              </th>
            )}
            {columns.map((column, at) => (
              <ColumnHead
                key={subjectReference(column.subject)}
                column={column}
                className={at === chosen?.column ? "on" : undefined}
              />
            ))}
            {isOfPerson ? <ComesToHeads /> : <td className="pad" role="presentation" />}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr
              key={scopeReference(row.scope)}
              aria-level={row.level + 1}
              aria-expanded={row.folders > 0 ? row.open : undefined}
              className={classNames(!row.inherits && "sealed", row.level === 1 && row.folders > 0 && "top")}
            >
              <th scope="row" {...stop(index, NAMES)}>
                <Place map={map} index={index} onToggle={() => onToggle(row)} />
              </th>
              <td className="n">{count(row.objects)}</td>
              {!isOfPerson && <td className="n">{count(row.users)}</td>}
              {drawn.map((cells, column) => {
                const cell = cells[index];
                const isChosen = chosen?.row === index && chosen.column === column;
                const startsPart = column === 0 || (column === firstUser && !isOfPerson);
                return (
                  <td
                    key={column}
                    {...stop(index, column)}
                    className={classNames(...(cell?.classes ?? []), startsPart && "sep", isChosen && "decides")}
                    aria-label={cell?.label ?? t("Not set")}
                    title={cell?.label}
                    onClick={() => onChoose({ row: index, column })}
                  >
                    <CellMarks cell={cell} />
                  </td>
                );
              })}
              {isOfPerson ? (
                <ComesTo map={map} row={row} describe={describe} />
              ) : (
                <td className="pad" role="presentation" />
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
