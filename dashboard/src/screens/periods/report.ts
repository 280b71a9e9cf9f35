// Reads all periods that answer a question, and writes them as a file.

import { get } from "../../api/requests";
import type { AuditCommand } from "../../components/commands";
import { type Cell, type Export, readPages, type Stamp } from "../../components/files";
import { scopeName, userName } from "../../components/names";
import { actorName } from "../../components/origins";
import { type FileColumns, tableOf } from "../../components/reportColumns";
import { t } from "../../i18n/texts";
import { periodText } from "../history/span";
import { unknownText } from "../history/unknownText";
import { clamp, type Interval, type Period } from "./rows";
import { originsOf, sourcesOf } from "./words";

export interface Question extends Partial<Record<"user" | "object" | "permission" | "to", string>> {
  from: string;
  contents?: "true";
}

/** Stands for the permission in the question who was privileged. */
export const PRIVILEGED = "privileged";

export interface Report {
  /** Whether the question is about several permissions, so that a user may have several periods at once. */
  isOfSeveral: boolean;
  /** The hash of the event at the end of the span. */
  hash: string;
  /** The offset of that event. */
  lastOffset: number;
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

/** `onProgress` is told which fraction of a long log the server has read. */
export async function readReport(
  question: Question,
  signal: AbortSignal,
  onProgress: (fraction: number) => void,
): Promise<Report> {
  const request = (cursor?: string) => get("/history/periods", { query: { ...question, commands: "true", cursor } });
  const { pages, ...stamp } = await readPages(request, {
    isStable: true,
    signal,
    onPage: ({ read_to, to }) => read_to && onProgress(read_to / to.policy_version),
  });
  const { from, to, unknown, hash } = pages[0];
  const span = { start: Date.parse(from.at), end: Date.parse(to.at) };
  const names = new Intl.Collator();
  const nameOf = (period: Period) => (question.user ? scopeName(period.scope) : userName(period.user));
  return {
    isOfUser: !!question.user,
    isOfSeveral: !question.permission || question.permission === PRIVILEGED || question.permission.endsWith("*"),
    hash: hash ?? "",
    lastOffset: to.policy_version,
    span,
    period: periodText(from.at, to.at),
    unknown: unknown.map((it) => ({ start: clamp(it.from, span), end: clamp(it.to, span) })),
    periods: pages.flatMap((page) => page.items).toSorted((a, b) => names.compare(nameOf(a), nameOf(b))),
    commands: new Map(pages.flatMap((page) => page.commands ?? []).map((command) => [command.first, command])),
    stamp: { ...stamp, gaps: [...stamp.gaps, ...unknown.map(unknownText)] },
  };
}

function causeCells(end: "began" | "ended"): Record<string, (period: Period) => Cell> {
  return {
    [`${end}_cause`]: (it) => it[end] && (it[end].command?.type ?? "time"),
    [`${end}_by`]: (it) => it[end]?.command && actorName(it[end].command.actor),
  };
}

const COLUMNS: FileColumns<Period> = {
  report: "periods",
  worded: {
    ...causeCells("began"),
    ...causeCells("ended"),
    through: (it) => sourcesOf(it).join("; "),
    given_by: (it) => originsOf(it).join("; "),
  },
};

export function exportOf(
  { periods, period, stamp, hash, lastOffset }: Report,
  heading: Pick<Export, "question" | "omissions" | "filter">,
): Export {
  const source = t("Made from the history up to offset {offset}, with the hash {hash}.", {
    offset: String(lastOffset),
    hash,
  });
  return { ...stamp, ...heading, period, source, name: "periods", ...tableOf(COLUMNS, periods) };
}
