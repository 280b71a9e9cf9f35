// The export of a list that has one row for each of its items.

import type { ApiRequest } from "../api/requests";
import { ExportButton } from "./ExportButton";
import { type Cell, type Export, readPages } from "./files";

/** The cell of an item, by the name of its column. */
export type ExportColumns<Item> = Record<string, (item: Item) => Cell>;

interface Props<Item> extends Pick<Export, "name" | "question" | "period" | "omissions" | "filter" | "gaps"> {
  request: (page: { cursor?: string; limit: number }) => ApiRequest<{ items: Item[]; next?: string | null }>;
  label?: string;
  columns: ExportColumns<Item>;
  keep?: (item: Item) => boolean;
}

export function ListExport<Item>({ label, gaps = [], request, columns, keep = () => true, ...heading }: Props<Item>) {
  const read = async (): Promise<Export> => {
    const { pages, ...stamp } = await readPages((cursor) => request({ cursor, limit: 500 }));
    const items = pages.flatMap((page) => page.items).filter(keep);
    const rows = items.map((item) => Object.values(columns).map((cell) => cell(item)));
    return { ...stamp, gaps: [...gaps, ...stamp.gaps], ...heading, head: Object.keys(columns), rows };
  };
  return <ExportButton label={label} read={read} />;
}
