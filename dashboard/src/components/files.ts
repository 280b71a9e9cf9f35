// Files that the user saves. An export is evidence: it says its question, its moment and version, and what it lacks.

import { readDated, type Receipt } from "../api/client";
import type { ApiRequest } from "../api/requests";
import { type Cell, toCsv } from "./csv";
import type { NonEmpty } from "./grouped";
import { hiddenRows } from "./hiddenRows";
import { t } from "../i18n/texts";

const NAME_CHARS_MAX = 80;

export function download(name: string, content: string | Blob) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

export type { Cell };

/** Which state an export shows. A `Receipt` is one. */
export interface Stamp extends Pick<Receipt<unknown>, "version" | "time"> {
  /** What the rows lack, in sentences. */
  gaps?: string[];
}

export interface Export extends Stamp {
  /** The beginning of the file's name. */
  name: string;
  /** The question that the rows answer. */
  question: string;
  /** The span of time that the rows are about. Without it, they are about the moment of the stamp. */
  period?: string;
  /** A sentence about the part of the log that gives the same rows. */
  source?: string;
  /** What reports of this kind never contain. Unlike a gap, an omission does not make the file incomplete. */
  omissions?: string[];
  /** The names of the columns. They are not translated, because programs read them. */
  head: string[];
  rows: Cell[][];
  /** The parameters that selected the rows. */
  filter?: Record<string, string | number | undefined>;
}

/** Returns the heading of an export. It is one row, which a file without other rows has too. */
function headingOf({ question, period, source, omissions = [], gaps = [], filter = {}, rows, time }: Export): string {
  const terms = Object.entries(filter).flatMap(([term, value]) => (value ? [`${term}=${value}`] : []));
  const sentences = [
    `${t("Question")}: ${question}`,
    period ? `${t("Period")}: ${period}.` : `${t("Moment")}: ${new Date(time).toISOString()}.`,
    terms.length > 0 && `${t("Filter: {terms}", { terms: terms.join(", ") })}.`,
    omissions.length > 0 && `${t("Not included")}: ${omissions.join(" ")}`,
    gaps.length === 0 && rows.length === 0 && t("The list is empty."),
    source,
  ];
  return sentences.filter(Boolean).join(" ");
}

/** Returns the name and the text of an export. Each row has the stamp, so that it survives sorting and copying. */
export function exportFile(content: Export) {
  const { name, head, rows, version, time, gaps = [] } = content;
  const moment = new Date(time).toISOString();
  const line = (cells: Cell[], note = "") => [...head.map((_, index) => cells[index]), moment, version, note];
  const table = [
    [...head, "as_of", "policy_version", "note"],
    ...[...gaps, headingOf(content)].map((note) => line([], note)),
    ...rows.map((row) => line(row)),
  ];
  const words = Array.from(name.replace(/[^\p{L}\p{M}\p{N}._]+/gu, "-"))
    .slice(0, NAME_CHARS_MAX)
    .join("");
  const parts = [words, moment.replace(/:|\.\d+/g, ""), `v${version}`, ...(gaps.length > 0 ? ["incomplete"] : [])];
  return { name: `${parts.join("_")}.csv`, text: toCsv(table) };
}

export function saveExport(content: Export) {
  const file = exportFile(content);
  download(file.name, file.text);
}

interface ReadOptions<Page> {
  isStable?: boolean;
  attempts?: number;
  signal?: AbortSignal;
  /** Is told each page that is not the last. */
  onPage?: (page: Page) => void;
}

/**
 * Reads all pages of a list for an export. `isStable` is for lists whose later pages can't change, such as the history.
 * Any other list is read again if the policy changes meanwhile, and says so if that keeps happening.
 */
export async function readPages<Page extends { next?: string | null; complete?: boolean }>(
  request: (cursor: string | undefined) => ApiRequest<Page>,
  { isStable = false, attempts = 3, signal, onPage }: ReadOptions<Page> = {},
): Promise<Stamp & { pages: NonEmpty<Page>; gaps: string[] }> {
  const first = await readDated(request(undefined), signal);
  const pages: NonEmpty<Page> = [first.response];
  let last = first;
  while (last.response.next) {
    onPage?.(last.response);
    last = await readDated(request(last.response.next), signal);
    pages.push(last.response);
    if (!isStable && last.version !== first.version && attempts > 1) {
      return readPages(request, { attempts: attempts - 1, signal });
    }
  }
  const gaps = hiddenRows(pages);
  if (!isStable && last.version !== first.version) {
    gaps.push(t("The list changed while it was read, up to version {version}.", { version: String(last.version) }));
  }
  return { pages, version: first.version, time: first.time, gaps };
}
