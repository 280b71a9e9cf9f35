// States to Charter what a container should hold: a request that begins, the pages, and the requests that end.

import { optionalObjectKey, wholeNumber } from "./arguments.js";
import type { Caller } from "./caller.js";
import type { CompareOptions, Comparison, Items } from "./comparison-types.js";
import { type ComparedPage, type Found, readComparedPage, readCursor, readSurplus, type Surplus } from "./responses.js";
import type { Change } from "./types.js";

const PAGE_ITEMS_MAX = 500;
/** A request's body may have 1 MiB, and a group's item can have many members. */
const PAGE_BYTES_MAX = 512 * 1024;
const SPARE_SECONDS = 10;
const SPARE_SECONDS_MAX = 300;
/** What only Charter has comes after all stated items. */
const AFTER_ALL_ITEMS = Number.MAX_SAFE_INTEGER;

/** What one read of the database has led to. */
interface Round {
  itemCount: number;
  found: Found[];
  warnings: string[];
  /** It has a time for each response in which Charter has spared a transaction that may still be open. */
  waitsMs: number[];
}

export async function compare(application: Caller, read: () => Items, options: CompareOptions): Promise<Comparison> {
  const spareSeconds = wholeNumber("spareSeconds", options.spareSeconds ?? SPARE_SECONDS, 0, SPARE_SECONDS_MAX);
  const repairs = options.repair === true;
  const beginning = {
    container: optionalObjectKey("container", options.container),
    types: options.types,
    kinds: options.kinds,
    dry_run: !repairs,
    allow_empty: options.allowEmpty === true,
    spare_seconds: repairs && spareSeconds > 0 ? spareSeconds : undefined,
  };
  const first = await state(application, beginning, read);
  if (first.waitsMs.length === 0) return resultOf(first.found, first.warnings);

  await new Promise((resolve) => setTimeout(resolve, Math.max(...first.waitsMs)));
  // If `read` is used up by now, the second statement must remove nothing.
  const allowsEmpty = beginning.allow_empty && first.itemCount === 0;
  const second = await state(application, { ...beginning, allow_empty: allowsEmpty }, read);
  return resultOf(joined(first.found, second.found), [...first.warnings, ...second.warnings]);
}

async function state(application: Caller, beginning: unknown, read: () => Items): Promise<Round> {
  // Each request can be repeated safely, so it needs no idempotency key.
  const send = <Answer>(body: unknown, readAnswer: (body: unknown) => Answer) =>
    application.ask("comparisons", body, readAnswer);

  // The statement begins before the database is read, so that Charter can leave alone what changes meanwhile.
  let cursor: string | undefined = await send(beginning, readCursor);

  const round: Round = { itemCount: 0, found: [], warnings: [], waitsMs: [] };
  const receipts: string[] = [];
  for await (const changes of pagesOf(read())) {
    const page: ComparedPage = await send({ cursor, changes }, (body) => readComparedPage(body, changes));
    round.found.push(...page.found.map(({ place, difference }) => ({ place: round.itemCount + place, difference })));
    round.itemCount += changes.length;
    if (page.readAgainInMs !== undefined) round.waitsMs.push(page.readAgainInMs);
    receipts.push(page.receipt);
    cursor = page.cursor;
  }

  while (cursor !== undefined) {
    const surplus: Surplus = await send({ cursor, receipts }, readSurplus);
    round.found.push(...surplus.differences.map((difference) => ({ place: AFTER_ALL_ITEMS, difference })));
    round.warnings.push(...surplus.warnings);
    if (surplus.readAgainInMs !== undefined) round.waitsMs.push(surplus.readAgainInMs);
    cursor = surplus.cursor;
  }
  return round;
}

/** Returns what the first round has repaired and all that the second round has found, in the order of the items. */
function joined(first: Found[], second: Found[]): Found[] {
  const itemOf = ({ difference }: Found) => JSON.stringify(difference.change);
  const foundAgain = new Set(second.map(itemOf));
  const repaired = first.filter(({ difference }) => difference.notRepaired === undefined);
  const onlyInFirst = repaired.filter((found) => !foundAgain.has(itemOf(found)));
  return [...onlyInFirst, ...second].sort((left, right) => left.place - right.place);
}

function resultOf(found: Found[], warnings: string[]): Comparison {
  return { differences: found.map(({ difference }) => difference), warnings: [...new Set(warnings)] };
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
