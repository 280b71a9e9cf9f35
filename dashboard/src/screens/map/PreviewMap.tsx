// The part of the map that a change would alter, before and after.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { scopeReference } from "../../api/references";
import { type ApiRequest, preview } from "../../api/requests";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { type AccessMap, type Describe, drawColumn, type MapRow } from "./cells";
import { CellMarks, classNames, ColumnHead, Gaps, Place } from "./parts";

function BeforeAndAfter({ map, describe }: { map: AccessMap; describe: Describe }) {
  const cellOf = (row: MapRow, column: number) => row.cells.find((cell) => cell.column === column);
  const earlier = (row: MapRow, column: number) => {
    const cell = cellOf(row, column);
    return cell?.change ? { ...cell, access: cell.change.before } : cell;
  };
  const halves = [earlier, cellOf].map((find) =>
    map.columns.map((_, column) => drawColumn(map, (row) => find(row, column), describe)),
  );
  const count = map.column_count - map.columns.length;
  return (
    <>
      <Gaps map={map} />
      {count > 0 && (
        <p className="small">{t("{count} more column changes.|{count} more columns change.", { count })}</p>
      )}
      <div className="map-scroll" role="group" tabIndex={0} aria-label={t("The map before and after")}>
        <table className="map map--small">
          <thead>
            <tr className="halves">
              <td />
              {[t("Before"), t("After")].map((name) => (
                <th key={name} scope="colgroup" colSpan={map.columns.length}>
                  {name}
                </th>
              ))}
              <td />
            </tr>
            <tr>
              <th scope="col" className="map-place">
                {t("Place")}
              </th>
              {halves.flatMap((_, half) =>
                map.columns.map((column, at) => <ColumnHead key={`${half} ${at}`} column={column} />),
              )}
              <td className="pad" />
            </tr>
          </thead>
          <tbody>
            {map.rows.map((row, index) => (
              <tr key={scopeReference(row.scope)} className={row.inherits ? undefined : "sealed"}>
                <th scope="row">
                  <Place map={map} index={index} />
                </th>
                {halves.flatMap((columns, half) =>
                  columns.map((cells, column) => {
                    const isChanged = half === 1 && cellOf(row, column)?.change !== undefined;
                    return (
                      <td
                        key={`${half} ${column}`}
                        className={classNames(
                          ...(cells[index]?.classes ?? []),
                          column === 0 && "sep",
                          isChanged && "diff",
                        )}
                        title={cells[index]?.label}
                      >
                        <span className="vh">{cells[index]?.label ?? t("Not set")}</span>
                        <CellMarks cell={cells[index]} />
                      </td>
                    );
                  }),
                )}
                <td className="pad sep" />
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}

export function PreviewMap({ request, describe }: { request: ApiRequest; describe: Describe }) {
  const [isOpen, setIsOpen] = useState(false);
  const query = useRead(isOpen && preview(request, { lines: 0, map: true }));
  return (
    <details className="small preview-map" onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>{t("Show it on the map")}</summary>
      {isOpen && (
        <Loaded query={query}>
          {({ map }) =>
            map && map.rows.length > 0 ? (
              <BeforeAndAfter map={map} describe={describe} />
            ) : (
              <>
                {map && <Gaps map={map} />}
                <p>{t("No cell of the map changes. The map shows only folders, not other objects.")}</p>
              </>
            )
          }
        </Loaded>
      )}
    </details>
  );
}
