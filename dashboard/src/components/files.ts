// Files that the user saves.

export function download(name: string, text: string) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Returns a CSV file that spreadsheets read as UTF-8, and in which they find no formula. */
export function toCsv(rows: string[][]): string {
  const cell = (text: string) => `"${text.replace(/^(?=\s*[=+\-@])/, "'").replaceAll('"', '""')}"`;
  return `\uFEFF${rows.map((row) => row.map(cell).join(",") + "\r\n").join("")}`;
}
