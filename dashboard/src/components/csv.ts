// Writes CSV files in which text stays text.

export type Cell = string | number | null | undefined;

/** Where a spreadsheet would see a formula. Some spreadsheets also start a cell after a semicolon or a tab. */
const FORMULA = /(?<=^|[;\t])(?=['"\s]*[=+\-@\t\r])/g;
/** Spreadsheets would turn these into numbers and dates, such as `007` and `1-2`. */
const NUMBER = /^(?=\s*\d[\d\s.,:/%eE+-]*$)/;

/** Returns a CSV file that spreadsheets read as UTF-8. */
export function toCsv(rows: Cell[][]): string {
  const quoted = (text: string) => `"${text.replace(FORMULA, "'").replace(NUMBER, "'").replaceAll('"', '""')}"`;
  const cell = (value: Cell) => (typeof value === "number" ? String(value) : quoted(value ?? ""));
  return `\uFEFF${rows.map((row) => row.map(cell).join(",") + "\r\n").join("")}`;
}
