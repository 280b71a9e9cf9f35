// States to Charter what a container should hold: a request that begins, the pages, and the requests that end.

import { optionalObjectKey } from "./arguments.js";
import type { Caller } from "./caller.js";
import type { CompareOptions, Comparison, Items } from "./comparison-types.js";
import { type ComparedPage, readComparedPage, readCursor, readSurplus, type Surplus } from "./responses.js";
import type { Change } from "./types.js";

const PAGE_ITEMS_MAX = 500;
/** A request's body may have 1 MiB, and a group's item can have many members. */
const PAGE_BYTES_MAX = 512 * 1024;

export async function compare(application: Caller, read: () => Items, options: CompareOptions): Promise<Comparison> {
  // Each request can be repeated safely, so it needs no idempotency key.
  const send = <Answer>(body: unknown, readAnswer: (body: unknown) => Answer) =>
    application.ask("comparisons", body, readAnswer);

  const beginning = {
    container: optionalObjectKey("container", options.container),
    types: options.types,
    kinds: options.kinds,
    dry_run: options.repair !== true,
    allow_empty: options.allowEmpty === true,
  };
  // The statement begins before the database is read, so that Charter can leave alone what changes meanwhile.
  let cursor: string | undefined = await send(beginning, readCursor);

  const found: Comparison = { differences: [], warnings: [] };
  const receipts: string[] = [];
  for await (const changes of pagesOf(read())) {
    const page: ComparedPage = await send({ cursor, changes }, (body) => readComparedPage(body, changes));
    found.differences.push(...page.differences);
    receipts.push(page.receipt);
    cursor = page.cursor;
  }

  while (cursor !== undefined) {
    const surplus: Surplus = await send({ cursor, receipts }, readSurplus);
    found.differences.push(...surplus.differences);
    found.warnings.push(...surplus.warnings.filter((warning) => !found.warnings.includes(warning)));
    cursor = surplus.cursor;
  }
  return found;
}

async function* pagesOf(items: Items): AsyncGenerator<Change[], void> {
  const encoder = new TextEncoder();
  let page: Change[] = [];
  let pageBytes = 0;
  for await (const item of await items) {
    const itemBytes = encoder.encode(JSON.stringify(item)).length;
    const isFull = page.length === PAGE_ITEMS_MAX || pageBytes + itemBytes > PAGE_BYTES_MAX;
    if (isFull && page.length > 0) {
      yield page;
      page = [];
      pageBytes = 0;
    }
    page.push(item);
    pageBytes += itemBytes;
  }
  if (page.length > 0) yield page;
}
