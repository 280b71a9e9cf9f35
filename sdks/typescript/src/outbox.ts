// Makes changes transactional with the application's PostgreSQL. A transaction marks what it has changed in the table
// `charter_outbox`. The outbox later reads the committed state of each marked thing, and lets Charter compare it.

import type { Charter } from "./client.js";
import type { Completeness, Difference, Items } from "./comparison-types.js";
import { ConflictError, NotFoundError, UnauthenticatedError, UnavailableError } from "./errors.js";
import type { ObjectKey } from "./types.js";

// Users go first, because a container's items name them.
const MARKED_KEYS = "SELECT key FROM charter_outbox GROUP BY key ORDER BY key NOT LIKE 'user:%', min(id)";
const LOCK = "SELECT pg_advisory_xact_lock('charter_outbox'::regclass::oid::bigint)";
const TAKE_MARKS = "DELETE FROM charter_outbox WHERE key = $1";
const MARK = "INSERT INTO charter_outbox (key) VALUES ($1)";

interface Queryable {
  query(text: string, values?: string[]): Promise<{ rows: unknown[]; rowCount: number | null }>;
}

interface Connection extends Queryable {
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
  release(destroy?: boolean): void;
}

/** What a transaction has changed: a user such as `user:ann`, or a container such as `organisation:1`. */
export type OutboxKey<Type extends string = string> = ObjectKey<Type | "folder" | "user">;

/** The options of an outbox. `types` and `kinds` say of which things `read` gives all that a container holds. */
export interface OutboxOptions<
  Permission extends string = string,
  Type extends string = string,
> extends Completeness<Type> {
  /** A pool of `pg` with at least two connections. The outbox holds one connection while `read` runs. */
  pool: Queryable & { connect(): Promise<Connection> };
  /** Queries the primary database for the items of a user or container, or gives its item with `remove`. */
  read: (key: OutboxKey<Type>) => Items<Permission, Type>;
}

/** Why Charter still differs from the database for a key. */
export interface OutboxFailure {
  key: string;
  /** The differences that Charter did not repair. It has repaired the others. */
  refused: Difference[];
  /** What ended the comparison early, such as an error of `read`. Then Charter may not have revoked anything. */
  error: unknown;
}

/** Some keys could not be delivered whole. They stay marked, and the other keys were delivered. */
export class OutboxError extends Error {
  override readonly name = "OutboxError";

  constructor(readonly failures: readonly OutboxFailure[]) {
    super(`Charter still differs from the database for ${failures.length} of the outbox's keys: see \`failures\``);
  }
}

/** Brings Charter up to date with what committed transactions have marked. Make one outbox, and share it. */
export class Outbox<Permission extends string = string, Type extends string = string> {
  readonly #charter: Charter<Permission, Type>;
  readonly #options: OutboxOptions<Permission, Type>;
  #lastSending: Promise<unknown> = Promise.resolve();

  constructor(charter: Charter<Permission, Type>, options: OutboxOptions<Permission, Type>) {
    this.#charter = charter;
    this.#options = options;
  }

  /**
   * Delivers all that was marked before this call. It rejects with an `OutboxError` if differences remain. An outage
   * rejects at once, and leaves the rest for the next call.
   */
  send(): Promise<void> {
    // Calls take turns, because calls that wait for the lock would use up the connections that `read` needs.
    const sendMarked = () => this.#sendMarked();
    const sending = this.#lastSending.then(sendMarked, sendMarked);
    this.#lastSending = sending;
    return sending;
  }

  async #sendMarked(): Promise<void> {
    const { rows } = await this.#options.pool.query(MARKED_KEYS);
    const failures: OutboxFailure[] = [];
    for (const { key } of rows as { key: OutboxKey<Type> }[]) {
      const failure = await this.#deliver(key);
      const error = failure?.error;
      if (error instanceof UnavailableError || error instanceof UnauthenticatedError) throw error;
      if (failure) failures.push(failure);
    }
    if (failures.length > 0) throw new OutboxError(failures);
  }

  async #deliver(key: OutboxKey<Type>): Promise<OutboxFailure | undefined> {
    const { pool } = this.#options;
    const connection = await pool.connect();
    // Without a listener, a broken connection would end the process. The next query rejects instead.
    const leaveToNextQuery = () => undefined;
    connection.on("error", leaveToNextQuery);
    try {
      const failure = await this.#deliverUnderLock(connection, key);
      connection.off("error", leaveToNextQuery);
      connection.release();
      return failure;
    } catch (error) {
      connection.release(true);
      // The lock ended with the connection. So another process may have sent a newer state, which this call overwrote.
      await pool.query(MARK, [key]);
      throw error;
    }
  }

  /** The lock lets one process at a time read and send, so an older state never follows a newer state. */
  async #deliverUnderLock(connection: Connection, key: OutboxKey<Type>): Promise<OutboxFailure | undefined> {
    await connection.query("BEGIN ISOLATION LEVEL READ COMMITTED");
    await connection.query(LOCK);
    // The marks are taken before `read` runs, so a transaction that commits later keeps its mark.
    const { rowCount } = await connection.query(TAKE_MARKS, [key]);
    const failure = rowCount === 0 ? undefined : await this.#failureOfRepair(key);
    // A new mark puts the key behind the others, so that a key that always times out holds up no other.
    if (failure) await connection.query(MARK, [key]);
    await connection.query("COMMIT");
    return failure;
  }

  async #failureOfRepair(key: OutboxKey<Type>): Promise<OutboxFailure | undefined> {
    try {
      const differences = await this.#repair(key).catch((error: unknown) => {
        // Charter asks to begin again, for example because the repair has deleted the container itself.
        if (error instanceof ConflictError && error.code === "stale") return this.#repair(key);
        throw error;
      });
      const refused = differences.filter((difference) => difference.notRepaired !== undefined);
      return refused.length === 0 ? undefined : { key, refused, error: undefined };
    } catch (error) {
      return { key, refused: [], error };
    }
  }

  async #repair(key: OutboxKey<Type>): Promise<Difference[]> {
    const { types, kinds } = this.#options;
    const read = () => this.#options.read(key);
    // A transaction commits before the outbox tells Charter, so there is no open transaction to spare.
    const atOnce = { repair: true, spareSeconds: 0 };
    if (!key.startsWith("user:")) {
      try {
        const container = key as ObjectKey<Type>;
        return (await this.#charter.compare(read, { container, types, kinds, ...atOnce })).differences;
      } catch (error) {
        if (!(error instanceof NotFoundError && error.field === "container")) throw error;
      }
    }
    // A user, or a container that Charter doesn't have, holds nothing that could be one too many.
    return (await this.#charter.compare(read, atOnce)).differences;
  }
}
