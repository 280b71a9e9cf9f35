// Follows the changes of access: waits for more, and goes on after an outage or a replaced history.

import { containerName, objectKey, oneOf } from "./arguments.js";
import { CharterError, UnavailableError } from "./errors.js";
import type { FeedOptions, FeedPage } from "./feed-types.js";
import { readFeedPage } from "./responses.js";
import type { Transport } from "./transport.js";

const WAIT_SECONDS = 20;
const OUTAGE_PAUSE_SECONDS = 1;

export async function* follow(
  transport: Transport,
  permission: string,
  options: FeedOptions,
): AsyncGenerator<FeedPage, void> {
  const query = queryOf(permission, options);
  let page: FeedPage | undefined;
  for (;;) {
    if (page?.outage) await pauseAfter(page.outage);
    // The server waits only after the consumer was told that it has caught up, so that this news is not delayed.
    const feedWaitSeconds = page?.caughtUp ? WAIT_SECONDS : 0;
    query.set("wait", String(feedWaitSeconds));
    const path = `access-changes?${query.toString()}`;
    try {
      page = await transport.send({ method: "GET", path, kind: "question", feedWaitSeconds, read: readFeedPage });
      query.set("cursor", page.cursor);
    } catch (error) {
      const isReplaced = error instanceof CharterError && error.code === "history_replaced";
      if (isReplaced && query.has("cursor") && options.start !== "now") {
        query.delete("cursor");
        continue;
      }
      // Before the first page, the address may simply be wrong.
      if (!(error instanceof UnavailableError) || page === undefined) throw error;
      page = { reset: false, changes: [], cursor: page.cursor, caughtUp: false, outage: error };
    }
    yield page;
  }
}

function queryOf(permission: string, options: FeedOptions): URLSearchParams {
  const start = oneOf("start", options.start ?? "state", ["state", "now"]);
  const query = new URLSearchParams({ permission, start });
  if (options.type !== undefined) query.set("type", options.type);
  if (options.within !== undefined) query.set("folder", containerName(objectKey("within", options.within)));
  if (options.cursor) query.set("cursor", options.cursor);
  return query;
}

function pauseAfter(outage: UnavailableError): Promise<void> {
  const seconds = Math.max(outage.retryAfter ?? 0, OUTAGE_PAUSE_SECONDS);
  return new Promise((resolve) => setTimeout(resolve, seconds * 1000));
}
