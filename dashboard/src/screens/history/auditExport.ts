// The history as a file: one row for each event, with names for people and ids for programs.

import { get } from "../../api/requests";
import type { AuditEntry } from "../../api/types";
import { authorOf, resourceName } from "../../components/auditEntries";
import { type Cell, type Export, readPages } from "../../components/files";
import { userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { periodText } from "./span";
import { unknownText } from "./unknownText";

export interface AuditFilter extends Partial<
  Record<"actor" | "subject" | "object" | "type" | "from" | "to" | "q", string>
> {
  inherited?: "true";
}

const json = (value: unknown) => (value ? JSON.stringify(value) : undefined);

function authorName(entry: AuditEntry): string {
  const author = authorOf(entry);
  return author ? userName(author) : (entry.actor.module ?? entry.actor.kind);
}

const COLUMNS: Record<string, (entry: AuditEntry) => Cell> = {
  offset: (entry) => entry.offset,
  time: (entry) => entry.recorded_at,
  type: (entry) => entry.type,
  author: authorName,
  author_username: (entry) => authorOf(entry)?.username,
  author_id: (entry) => authorOf(entry)?.id,
  user: ({ user }) => user && userName(user),
  username: ({ user }) => user?.username,
  user_id: ({ user }) => user?.id,
  group: ({ group }) => group?.name,
  group_id: ({ group }) => group?.id,
  role: ({ role }) => role?.name,
  role_id: ({ role }) => role?.id,
  scope: ({ object, scope }) => (object ? resourceName(object) : scope),
  object_id: ({ object }) => object?.id,
  before: (entry) => json(entry.old),
  after: (entry) => json(entry.new),
  reason: (entry) => entry.reason,
  command_id: (entry) => entry.command_id,
  through: (entry) => entry.actor.through,
};

/** `phrases` say the filters with names, such as "by Ada". */
export async function auditExport(filter: AuditFilter, phrases: string[]): Promise<Export> {
  const request = (cursor?: string) => get("/audit", { query: { ...filter, cursor, limit: 500 } });
  const { pages, ...stamp } = await readPages(request, { isStable: true });
  // The tables may be ahead of the version that the first page names.
  const entries = pages.flatMap((page) => page.items).filter((entry) => entry.offset <= stamp.version);
  const rows = entries.map((entry) => Object.values(COLUMNS).map((cell) => cell(entry)));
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
    head: Object.keys(COLUMNS),
    rows,
  };
}
