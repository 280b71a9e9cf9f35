// Files that the user saves. An export is evidence: it says which moment and version it shows, and what it lacks.

import { readDated, type Receipt } from "../api/client";
import type { ApiRequest } from "../api/requests";
import { hiddenRows } from "./hiddenRows";
import { t } from "../i18n/texts";

/** The most pages that one export reads. */
const PAGES_MAX = 200;
const NAME_CHARS_MAX = 80;

export function download(name: string, content: string | Blob) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

export type Cell = string | number | null | undefined;

/** Spreadsheets would run these as formulas, or turn them into numbers and dates, such as `007` and `1-2`. */
const REINTERPRETED = /^(?=\s*[=+\-@]|[\t\r]|\s*\d[\d\s.,:/%eE+-]*$)/;

/** Returns a CSV file that spreadsheets read as UTF-8, and in which text stays text. */
export function toCsv(rows: Cell[][]): string {
  const quoted = (text: string) => `"${text.replace(REINTERPRETED, "'").replaceAll('"', '""')}"`;
  const cell = (value: Cell) => (typeof value === "number" ? String(value) : quoted(value ?? ""));
  return `\uFEFF${rows.map((row) => row.map(cell).join(",") + "\r\n").join("")}`;
}

/** Which state an export shows. A `Receipt` is one. */
export interface Stamp extends Pick<Receipt<unknown>, "version" | "time"> {
  /** What the rows lack, in sentences. */
  gaps?: string[];
}

export interface Export extends Stamp {
  /** The beginning of the file's name. */
  name: string;
  /** The names of the columns. They are not translated, because programs read them. */
  head: string[];
  rows: Cell[][];
  /** The parameters that selected the rows. */
  filter?: Record<string, string | number | undefined>;
}

/** Returns the name and the text of an export. Each row has the stamp, so that it survives sorting and copying. */
export function exportFile({ name, head, rows, version, time, gaps = [], filter = {} }: Export) {
  const moment = new Date(time).toISOString();
  const line = (cells: Cell[], note = "") => [...head.map((_, index) => cells[index]), moment, version, note];
  const terms = Object.entries(filter).flatMap(([term, value]) => (value ? [`${term}=${value}`] : []));
  const notes = [
    ...gaps,
    ...(terms.length > 0 ? [t("Filter: {terms}", { terms: terms.join(", ") })] : []),
    ...(gaps.length === 0 && rows.length === 0 ? [t("The list is empty.")] : []),
  ];
  const table = [
    [...head, "as_of", "policy_version", "note"],
    ...notes.map((note) => line([], note)),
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

/**
 * Reads all pages of a list for an export. `isStable` is for lists whose later pages can't change, such as the history.
 * Any other list is read again if the policy changes meanwhile, and says so if that keeps happening.
 */
export async function readPages<Page extends { next?: string | null; complete?: boolean }>(
  request: (cursor: string | undefined) => ApiRequest<Page>,
  { isStable = false, attempts = 3 } = {},
): Promise<Stamp & { pages: Page[]; gaps: string[] }> {
  const first = await readDated(request(undefined));
  const pages = [first.response];
  let last = first;
  while (last.response.next && pages.length < PAGES_MAX) {
    last = await readDated(request(last.response.next));
    pages.push(last.response);
    if (!isStable && last.version !== first.version && attempts > 1) {
      return readPages(request, { attempts: attempts - 1 });
    }
  }
  const gaps = hiddenRows(pages);
  if (last.response.next) gaps.push(t("The list is longer than this file. Narrow it, or use the command line."));
  if (!isStable && last.version !== first.version) {
    gaps.push(t("The list changed while it was read, up to version {version}.", { version: String(last.version) }));
  }
  return { pages, version: first.version, time: first.time, gaps };
}
