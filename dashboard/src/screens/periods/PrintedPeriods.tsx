// Every period in words, with every name. On paper, this table follows the picture.

import { useEffect, useState } from "react";
import { flushSync } from "react-dom";
import { Section, Table } from "../../components/layout";
import { scopeName, userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { Cause } from "./Cause";
import type { Drawing } from "./drawing";
import type { Row } from "./rows";
import { originsOf, permissionsOf, remarksOf, sourcesOf } from "./words";

/** The table may have thousands of rows, so it exists only from the moment that the browser prints. */
function useWasPrinted(): boolean {
  const [wasPrinted, setPrinted] = useState(false);
  useEffect(() => {
    const prepare = () => flushSync(() => setPrinted(true));
    addEventListener("beforeprint", prepare);
    return () => removeEventListener("beforeprint", prepare);
  }, []);
  return wasPrinted;
}

export function PrintedPeriods({ rows, drawing }: { rows: Row[]; drawing: Drawing }) {
  if (!useWasPrinted()) return null;
  const title = t("Every known period");
  const periods = rows.flatMap((row) => row.members ?? row).flatMap((row) => row.periods);
  return (
    <div className="print-only report-table printed-periods">
      <Section title={title}>
        <Table
          label={title}
          rows={periods.map((period, index) => ({ ...period, index }))}
          rowKey={(it) => it.index}
          empty={null}
          columns={[
            drawing.isOfUser
              ? {
                  head: t("Where"),
                  cell: (it) => (
                    <>
                      {scopeName(it.scope)}
                      <small>{permissionsOf(it, drawing.describe)}</small>
                    </>
                  ),
                }
              : {
                  head: t("Person"),
                  cell: (it) => (
                    <>
                      {userName(it.user)}
                      <small>{it.user.username}</small>
                      {drawing.isOfSeveral && <small>{permissionsOf(it, drawing.describe)}</small>}
                    </>
                  ),
                },
            { head: t("Began"), cell: (it) => <Cause isPrinted period={it} end="began" drawing={drawing} /> },
            { head: t("Ended"), cell: (it) => <Cause isPrinted period={it} end="ended" drawing={drawing} /> },
            {
              head: t("Through"),
              cell: (it) => (
                <>
                  {sourcesOf(it).join("; ")}
                  <small>{[originsOf(it).join("; "), ...remarksOf(it)].join(" ")}</small>
                </>
              ),
            },
          ]}
        />
      </Section>
    </div>
  );
}
