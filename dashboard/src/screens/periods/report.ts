// Reads all periods that answer a question, and writes them as a file.

import { scopeReference } from "../../api/references";
import { get } from "../../api/requests";
import type { AuditCommand } from "../../components/commands";
import { type Cell, type Export, readPages, type Stamp } from "../../components/files";
import { scopeName, userName } from "../../components/names";
import { actorName } from "../../components/origins";
import { periodText } from "../history/span";
import { unknownText } from "../history/unknownText";
import { clamp, type Interval, type Period } from "./rows";
import { originsOf, sourcesOf } from "./words";

export interface Question extends Partial<Record<"user" | "object" | "permission" | "to", string>> {
  from: string;
  contents?: "true";
}

export interface Report {
  /** Whether the question starts from a user, so that the rows are scopes. */
  isOfUser: boolean;
  span: Interval;
  /** The span in words. */
  period: string;
  unknown: Interval[];
  periods: Period[];
  /** The commands that began and ended periods, by their first offset. */
  commands: Map<number, AuditCommand>;
  stamp: Required<Stamp>;
}

export async function readReport(question: Question, signal: AbortSignal): Promise<Report> {
  const request = (cursor?: string) => get("/history/periods", { query: { ...question, commands: "true", cursor } });
  const { pages, ...stamp } = await readPages(request, { isStable: true, signal });
  const { from, to, unknown } = pages[0];
  const span = { start: Date.parse(from.at), end: Date.parse(to.at) };
  const names = new Intl.Collator();
  const nameOf = (period: Period) => (question.user ? scopeName(period.scope) : userName(period.user));
  return {
    isOfUser: !!question.user,
    span,
    period: periodText(from.at, to.at),
    unknown: unknown.map((it) => ({ start: clamp(it.from, span), end: clamp(it.to, span) })),
    periods: pages.flatMap((page) => page.items).toSorted((a, b) => names.compare(nameOf(a), nameOf(b))),
    commands: new Map(pages.flatMap((page) => page.commands ?? []).map((command) => [command.first, command])),
    stamp: { ...stamp, gaps: [...stamp.gaps, ...unknown.map(unknownText)] },
  };
}

type Columns = Record<string, (period: Period) => Cell>;

function causeColumns(end: "began" | "ended"): Columns {
  return {
    [end]: (it) => it[end]?.at,
    [`${end}_version`]: (it) => it[end]?.policy_version,
    [`${end}_cause`]: (it) => it[end] && (it[end].command?.type ?? "time"),
    [`${end}_by`]: (it) => it[end]?.command && actorName(it[end].command.actor),
    [`${end}_reason`]: (it) => it[end]?.reason,
  };
}

const COLUMNS: Columns = {
  username: (it) => it.user.username,
  name: (it) => userName(it.user),
  user_id: (it) => it.user.id,
  scope: (it) => scopeName(it.scope),
  scope_id: (it) => scopeReference(it.scope),
  permissions: (it) => it.permissions.join(" "),
  ...causeColumns("began"),
  ...causeColumns("ended"),
  through: (it) => sourcesOf(it).join("; "),
  partial: (it) => String(it.partial),
  clock_corrected: (it) => String(it.clock_corrected),
  given_by: (it) => originsOf(it).join("; "),
};

export function exportOf(
  { periods, period, stamp }: Report,
  heading: Pick<Export, "question" | "omissions" | "filter">,
): Export {
  const rows = periods.map((it) => Object.values(COLUMNS).map((cell) => cell(it)));
  return { ...stamp, ...heading, period, name: "periods", head: Object.keys(COLUMNS), rows };
}
