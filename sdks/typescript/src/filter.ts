import { invalidArgument } from "./errors.js";
import { printedForms } from "./spellings.js";

/** A key of a row. It is compared as text. */
export type RowKey = string | number | bigint;

/** The objects on which a user has a permission, as a condition on a row's id and folder. Ask for each page. */
export class Filter {
  /** Whether every row is selected. */
  readonly all: boolean;
  /** Whether the rows in no folder are selected, except those in `deny`. */
  readonly top: boolean;
  /** The folders whose direct children are selected, except those in `deny`. */
  readonly parents: readonly string[];
  /** The further rows that are selected. */
  readonly allow: readonly string[];
  /** The exceptions from `parents` and `top`. */
  readonly deny: readonly string[];
  /** `false` if the user may use further objects, which the application may not ask about. */
  readonly complete: boolean;
  /** The version that all of it was evaluated at. */
  readonly policyVersion: number;
  /** The next start or end of one of the user's grants. The filter must not be used from then on. */
  readonly validUntil: Date | undefined;
  #sets: Record<"parents" | "allow" | "deny", Set<string>> | undefined;

  constructor(members: Omit<Filter, "selects">) {
    this.all = members.all;
    this.top = members.top;
    this.parents = members.parents;
    this.allow = members.allow;
    this.deny = members.deny;
    this.complete = members.complete;
    this.policyVersion = members.policyVersion;
    this.validUntil = members.validUntil;
  }

  /**
   * Whether the filter selects a row, given its id and that of its folder, or `null` for no folder. It can't know the
   * column's type, so an exception such as `007` also hides the row `7`.
   */
  selects(id: RowKey, folder: RowKey | null): boolean {
    this.#sets ??= {
      parents: new Set(this.parents),
      allow: new Set(this.allow),
      deny: new Set(this.deny.flatMap((key) => [key, ...printedForms(key)])),
    };
    const key = textOf("id", id);
    const folderAllows = folder === null ? this.top : this.#sets.parents.has(textOf("folder", folder));
    return this.all || this.#sets.allow.has(key) || (folderAllows && !this.#sets.deny.has(key));
  }
}

// An id that is `undefined` is in no list of exceptions, so its row would be selected with its folder.
function textOf(field: string, key: unknown): string {
  if (typeof key === "string" || typeof key === "number" || typeof key === "bigint") return String(key);
  throw invalidArgument(field, "must be a string or a number");
}
