// The export of a list that has one row for each of its items.

import type { ApiRequest } from "../api/requests";
import { ExportButton } from "./ExportButton";
import { type Export, readPages } from "./files";
import { type FileColumns, tableOf } from "./reportColumns";

interface Props<Item> extends Pick<Export, "name" | "question" | "period" | "omissions" | "filter" | "gaps"> {
  request: (page: { cursor?: string; limit: number }) => ApiRequest<{ items: Item[]; next?: string | null }>;
  label?: string;
  columns: FileColumns<Item>;
  keep?: (item: Item) => boolean;
}

export function ListExport<Item>({ label, gaps = [], request, columns, keep = () => true, ...heading }: Props<Item>) {
  const read = async (): Promise<Export> => {
    const { pages, ...stamp } = await readPages((cursor) => request({ cursor, limit: 500 }));
    const items = pages.flatMap((page) => page.items).filter(keep);
    return { ...stamp, gaps: [...gaps, ...stamp.gaps], ...heading, ...tableOf(columns, items) };
  };
  return <ExportButton label={label} read={read} />;
}
