// Groups the items of a list.

export type NonEmpty<Item> = [Item, ...Item[]];

/** Returns the items that share a key, in the order in which the keys first appear. */
export function grouped<Item>(items: Item[], keyOf: (item: Item) => unknown): NonEmpty<Item>[] {
  const groups = new Map<unknown, NonEmpty<Item>>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return [...groups.values()];
}

/** Cuts a list into runs of neighbours. `belongs` says whether an item continues the run before it. */
export function runs<Item>(items: Item[], belongs: (item: Item, run: NonEmpty<Item>) => boolean): NonEmpty<Item>[] {
  const found: NonEmpty<Item>[] = [];
  for (const item of items) {
    const run = found.at(-1);
    if (run && belongs(item, run)) run.push(item);
    else found.push([item]);
  }
  return found;
}
