// Which row of the tree is at which position. The work depends on the pages and folders that are loaded, and not on
// the number of rows, so a folder with a million objects costs no more to scroll than a small one.

import type { CharterObject } from "../../api/types";

/** One page of the objects in a folder, or at the top without `parent`. */
export interface PageAddress {
  parent?: string;
  parentType?: string;
  cursor?: string;
}

export interface Page {
  items: CharterObject[];
  /** The indexes of the folders among the items. */
  folders: number[];
  next?: string;
  /** The number of objects on all pages, if the server counted them. */
  total?: number;
}

export const pageKey = ({ parent = "", cursor = "" }: PageAddress) => `${parent} ${cursor}`;

/** Rows in a row of one page. Without the page, it is the one row that stands for it until it is loaded. */
interface Segment {
  firstRow: number;
  address: PageAddress;
  page?: Page;
  firstItem: number;
  /** How many objects of the folder are on earlier pages. */
  before: number;
  /** For each folder above, whether rows of its level follow: the lines that pass this row. */
  lines: boolean[];
  /** The row of the folder, or -1 at the top. */
  parentRow: number;
}

export interface Layout {
  segments: Segment[];
  rowCount: number;
  /** The pages of open folders that are loaded and have no row, so that a new object in them still appears. */
  emptyPages: PageAddress[];
}

const isLastOf = (page: Page, index: number) => index === page.items.length - 1 && !page.next;

export function layOut(pages: ReadonlyMap<string, Page>, open: ReadonlySet<string>): Layout {
  const layout: Layout = { segments: [], rowCount: 0, emptyPages: [] };
  const addFolder = (parent: CharterObject | undefined, lines: boolean[], parentRow: number) => {
    for (let cursor: string | undefined, before = 0; ;) {
      const address = { parent: parent?.id, parentType: parent?.type, cursor };
      const page = pages.get(pageKey(address));
      const add = (firstItem: number, end: number) => {
        if (end > firstItem)
          layout.segments.push({ firstRow: layout.rowCount, address, page, firstItem, before, lines, parentRow });
        layout.rowCount += end - firstItem;
      };
      if (!page) {
        add(0, 1);
        return;
      }
      let firstItem = 0;
      for (const index of page.folders) {
        const folder = page.items[index];
        if (!folder || !open.has(folder.id) || lines.length > DEPTH_MAX) continue;
        add(firstItem, index + 1);
        addFolder(folder, [...lines, !isLastOf(page, index)], layout.rowCount - 1);
        firstItem = index + 1;
      }
      add(firstItem, page.items.length);
      if (page.items.length === 0) layout.emptyPages.push(address);
      if (!page.next) return;
      [cursor, before] = [page.next, before + page.items.length];
    }
  };
  addFolder(undefined, [], -1);
  return layout;
}

/** Pages of different times can show two folders in each other, after a move. Folders nest no deeper than this. */
const DEPTH_MAX = 256;

export function rowAt({ segments }: Layout, row: number) {
  let low = 0;
  let high = segments.length - 1;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if ((segments[middle]?.firstRow ?? 0) <= row) low = middle;
    else high = middle - 1;
  }
  const segment = segments[low];
  if (!segment) return undefined;
  const { address, page, lines, parentRow } = segment;
  const index = segment.firstItem + row - segment.firstRow;
  return {
    row,
    address,
    lines,
    parentRow,
    object: page?.items[index],
    position: segment.before + index + 1,
    isLast: !page || isLastOf(page, index),
  };
}

export type Row = NonNullable<ReturnType<typeof rowAt>>;

/** Returns the row of an object in its folder, if it is loaded. */
export function findRow({ segments, rowCount }: Layout, { id, parent }: CharterObject): number | undefined {
  for (const [number, { address, page, firstItem, firstRow }] of segments.entries()) {
    if (address.parent !== undefined && address.parent !== parent?.id) continue;
    const row = firstRow + (page?.items.findIndex((item) => item.id === id) ?? -1) - firstItem;
    if (page && row >= firstRow && row < (segments[number + 1]?.firstRow ?? rowCount)) return row;
  }
  return undefined;
}
