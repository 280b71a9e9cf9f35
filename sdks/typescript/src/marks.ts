// Waits until `charter application sync` has put the application's own commits into effect on every server.

const LOOK_EVERY_MS = 10;
/** The command puts this before a mark whose comparison has failed. */
const FAILED = "!";

/** Charter may not have the caller's commit yet. The commit itself has succeeded. */
export class NotInEffectError extends Error {
  override name = "NotInEffectError";
}

/** Runs one statement on the primary database, outside any transaction, and returns its rows as objects. */
export type MarksQuery = (statement: string) => PromiseLike<readonly unknown[]> | readonly unknown[];

/** Where the marks are, and how long to wait for them. */
export interface MarksOptions {
  /** The default is `charter_marks`. */
  table?: string;
  /** The default is 5,000. */
  timeoutMs?: number;
}

/** MySQL stores a mark as bytes. */
interface Mark {
  changed: string | Uint8Array | null;
}

/** The table of marks in the application's database. */
export class Marks {
  /** How many waits of a middleware have failed. */
  failures = 0;
  readonly #query: MarksQuery;
  readonly #table: string;
  readonly #timeoutMs: number;

  constructor(query: MarksQuery, options: MarksOptions = {}) {
    this.#query = query;
    this.#table = options.table ?? "charter_marks";
    this.#timeoutMs = options.timeoutMs ?? 5000;
  }

  /** Returns the id of the newest mark. Call this before the transaction, and give the result to `wait`. */
  async newest(): Promise<bigint> {
    const [row] = await this.#query(`SELECT COALESCE(MAX(id), 0) AS id FROM ${this.#table}`);
    return BigInt((row as { id: string | number | bigint }).id);
  }

  /**
   * Returns when the marks after `since` are in effect. Call this after the commit. Other transactions may have left
   * marks in the same moment. With `only`, such as `["team:7"]`, the marks of other users and containers don't count.
   */
  async wait(since: bigint, only?: readonly string[]): Promise<void> {
    const deadline = Date.now() + this.#timeoutMs;
    const range = `id > ${since.toString()} AND id <= ${(await this.newest()).toString()}`;
    for (;;) {
      const rows = (await this.#query(`SELECT DISTINCT changed FROM ${this.#table} WHERE ${range}`)) as Mark[];
      const waiting = rows.map(textOf).filter((mark) => counts(mark, only));
      if (waiting.length === 0) return;
      if (waiting.every((mark) => mark.startsWith(FAILED))) {
        throw new NotInEffectError("`charter application sync` could not apply the change: its log says why");
      }
      if (Date.now() >= deadline) {
        throw new NotInEffectError(`\`charter application sync\` has not applied the change in ${this.#timeoutMs} ms`);
      }
      await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
    }
  }
}

function textOf({ changed }: Mark): string {
  return typeof changed === "string" ? changed : new TextDecoder().decode(changed ?? undefined);
}

function counts(mark: string, only: readonly string[] | undefined): boolean {
  const name = mark.startsWith(FAILED) ? mark.slice(FAILED.length) : mark;
  return only === undefined || ["", "*", ...only].includes(name);
}
