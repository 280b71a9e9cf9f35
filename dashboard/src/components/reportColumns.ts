// The columns that every file of a report has. The command line reads the same definition, and its
// `output/report_columns.rs` explains the paths in `from`.

import REPORTS from "../../../crates/api/api-types/report-columns.json" with { type: "json" };
import type { Cell } from "./csv";

export type ReportName = keyof typeof REPORTS;

interface Column {
  name: string;
  from?: string;
  otherwise?: string;
}

/** A report, with the cells of its columns that are sentences. */
export interface FileColumns<Item> {
  report: ReportName;
  worded?: Record<string, (item: Item) => Cell>;
}

const member = (value: unknown, name: string): unknown =>
  typeof value === "object" && value !== null ? (value as Record<string, unknown>)[name] : undefined;

function textOf(value: unknown): string {
  if (typeof value === "boolean") return value ? "yes" : "no";
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Returns `undefined` if the value lacks the path. */
function valuesAt(value: unknown, [step, ...rest]: string[]): unknown[] | undefined {
  if (value === undefined || value === null) return undefined;
  const items = Array.isArray(value) ? (value as unknown[]) : undefined;
  if (step === undefined) return items ?? [value];
  if (step === "*") return items?.flatMap((item) => valuesAt(item, rest) ?? []);
  return step
    .split("|")
    .map((name) => valuesAt(member(value, name), rest))
    .find((found) => found);
}

function alternativeOf(row: unknown, alternative: string): Cell {
  const at = (path: string) => valuesAt(row, path.split("/").slice(1));
  const [paths = "", condition] = alternative.split("?").reverse();
  const [path, wanted] = condition?.split("=") ?? [];
  if (path && at(path)?.[0] !== wanted) return undefined;
  const parts = paths.split("+").map(at);
  const [only, ...others] = parts.flat();
  if (parts.includes(undefined)) return undefined;
  if (typeof only === "number" && others.length === 0) return only;
  return parts.map((values) => values?.map(textOf).join(", ")).join(":");
}

export function cellOf(row: unknown, from: string): Cell {
  return from
    .split(" ")
    .map((alternative) => alternativeOf(row, alternative))
    .find((cell) => cell !== undefined);
}

/** Returns the names and the cells of a file. */
export function tableOf<Item>({ report, worded = {} }: FileColumns<Item>, items: Item[]) {
  const columns: Column[] = REPORTS[report];
  const cellIn = (item: Item, { name, from, otherwise }: Column) =>
    (from ? cellOf(item, from) : worded[name]?.(item)) ?? otherwise;
  return {
    head: columns.map((column) => column.name),
    rows: items.map((item) => columns.map((column) => cellIn(item, column))),
  };
}
