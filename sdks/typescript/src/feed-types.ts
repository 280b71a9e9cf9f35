import type { UnavailableError } from "./errors.js";
import type { ObjectKey } from "./types.js";

export interface FeedOptions<Type extends string = string> {
  type?: Type | undefined;
  within?: ObjectKey<Type | "folder"> | undefined;
  /** Where the feed begins without a cursor: with the present state, which is the default, or with the next change. */
  start?: "state" | "now" | undefined;
  /** The cursor of the last page that you stored. */
  cursor?: string | null | undefined;
}

/** A user and an object. The ids are Charter's. A row about platform-wide access has no object. */
export interface FeedRow {
  userId: string;
  /** Your key of the user. It is absent for a user whom you may not name. */
  user: string | undefined;
  objectId: string | undefined;
  type: string | undefined;
  /** Your key of the object. */
  object: string | undefined;
  /** Present if only a name has changed: the row is lost and then gained again, and the access continues. */
  renamed?: true;
}

/** Why access changed. */
export interface FeedCause {
  /** `state`, `command`, `time` or `outside`. */
  kind: string;
  event: string | undefined;
  actorId: string | undefined;
  actor: string | undefined;
  reason: string | undefined;
  /** The ids of the grants that began. */
  began: string[];
  /** The ids of the grants that ended. */
  ended: string[];
}

/** A change of access. Apply `lost` before `gained`. */
export interface FeedChange {
  version: number;
  at: Date;
  cause: FeedCause;
  lost: FeedRow[];
  gained: FeedRow[];
  /** Whether the next page may have more rows of this change. */
  continues: boolean;
}

export interface FeedPage {
  /** Whether the present state begins here, so that you must delete all your rows first. */
  reset: boolean;
  changes: FeedChange[];
  /** Store the cursor in one transaction with the changes. */
  cursor: string;
  caughtUp: boolean;
  /** Why Charter did not answer. Such a page has no changes, and the feed tries again. */
  outage?: UnavailableError;
}
