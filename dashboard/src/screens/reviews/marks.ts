// The items that the user has marked to revoke. A revocation takes effect at once, so they wait for one preview.

import { useState } from "react";
import { flushSync } from "react-dom";
import { useLeaveWarning } from "../../changes/Dock";
import type { Item } from "./review";

/** The most items that one answer has. */
export const MARKS_MAX = 500;

/** The parameters of the address that choose the items on the screen. */
const OF_THE_LIST = ["show", "kind"];

export type Marks = ReturnType<typeof useMarks>;

export function useMarks() {
  const [items, setItems] = useState<Item[]>([]);
  useLeaveWarning(items.length > 0, OF_THE_LIST);
  return {
    items,
    isFull: items.length >= MARKS_MAX,
    has: (item: Item) => items.some((it) => it.number === item.number),
    add: (item: Item) => setItems((before) => [...before, item]),
    remove: (item: Item) => setItems((before) => before.filter((it) => it.number !== item.number)),
    // The warning must be gone when the notice says that the items are revoked.
    clear: () => flushSync(() => setItems([])),
  };
}
