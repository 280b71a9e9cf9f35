// The history as a file: one row for each event, with names for people and ids for programs.

import { get } from "../../api/requests";
import { type Export, readPages } from "../../components/files";
import { tableOf } from "../../components/reportColumns";
import { t } from "../../i18n/texts";
import { periodText } from "./span";
import { unknownText } from "./unknownText";

export interface AuditFilter extends Partial<
  Record<"actor" | "subject" | "object" | "type" | "from" | "to" | "q", string>
> {
  inherited?: "true";
}

/** `phrases` say the filters with names, such as "by Ada". */
export async function auditExport(filter: AuditFilter, phrases: string[]): Promise<Export> {
  const request = (cursor?: string) => get("/audit", { query: { ...filter, cursor, limit: 500 } });
  const { pages, ...stamp } = await readPages(request, { isStable: true });
  // The tables may be ahead of the version that the first page names.
  const entries = pages.flatMap((page) => page.items).filter((entry) => entry.offset <= stamp.version);
  return {
    ...stamp,
    gaps: [...stamp.gaps, ...(pages[0].unknown ?? []).map(unknownText)],
    name: "history",
    question: t("What is recorded? {changes}.", { changes: [t("All changes"), ...phrases].join(" ") }),
    period: periodText(filter.from, filter.to ?? new Date(stamp.time).toISOString()),
    omissions: [
      t("Sign-ins and decisions."),
      ...(filter.object && !filter.inherited ? [t("Changes on the object's folders, groups and roles.")] : []),
    ],
    filter: { ...filter },
    ...tableOf({ report: "history" }, entries),
  };
}
