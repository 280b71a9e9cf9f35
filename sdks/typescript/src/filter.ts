import { splitObject } from "./arguments.js";
import { invalidArgument } from "./errors.js";
import { printedForms } from "./spellings.js";

/** A key of a row. It is compared as text. */
export type RowKey = string | number | bigint;

/** The objects on which a user has a permission, as a condition on a row's id and parent. Ask for each page. */
export class Filter {
  /** Whether every row is selected. */
  readonly all: boolean;
  /** Whether the rows without a parent are selected, except those in `deny`. */
  readonly top: boolean;
  /** The folders whose direct children are selected, except those in `deny`. */
  readonly parents: readonly string[];
  /** The further rows that are selected. */
  readonly allow: readonly string[];
  /** The exceptions from `parents`, `containerParents` and `top`. */
  readonly deny: readonly string[];
  /** `false` if the user may use further objects, which the application may not ask about. */
  readonly complete: boolean;
  /** The version that all of it was evaluated at. */
  readonly policyVersion: number;
  /** The next start or end of one of the user's grants. The filter must not be used from then on. */
  readonly validUntil: Date | undefined;
  /** The same as `parents` for the other containers, by their type. */
  readonly containerParents?: Readonly<Record<string, readonly string[]>> | undefined;
  /** The key of the application's own folder, which no column needs to hold. */
  readonly applicationFolder?: string | undefined;
  /** The option with which the filter was requested. */
  readonly parentTypes?: readonly string[] | undefined;
  #sets: Record<"parents" | "allow" | "deny", Set<string>> | undefined;

  constructor(members: Omit<Filter, "selects" | "selectsIn">) {
    this.all = members.all;
    this.top = members.top;
    this.parents = members.parents;
    this.allow = members.allow;
    this.deny = members.deny;
    this.complete = members.complete;
    this.policyVersion = members.policyVersion;
    this.validUntil = members.validUntil;
    this.containerParents = members.containerParents;
    this.applicationFolder = members.applicationFolder;
    this.parentTypes = members.parentTypes;
  }

  /**
   * Whether the filter selects a row, given its id and that of its folder, or `null` for no folder. It can't know the
   * column's type, so an exception such as `007` also hides the row `7`.
   */
  selects(id: RowKey, folder: RowKey | null): boolean {
    if (Object.keys(this.containerParents ?? {}).length > 0) {
      throw invalidArgument("filter", "names containers that are not folders: call `selectsIn`");
    }
    if (folder === null) return this.#selects(id, null);
    requireParentType(this, "folder");
    return this.#selects(id, `folder:${textOf("folder", folder)}`);
  }

  /** Says the same as `selects` for a row in any container, such as `project:7`. */
  selectsIn(id: RowKey, parent: `${string}:${string}` | null): boolean {
    if (parent !== null) requireParentType(this, splitObject("parent", parent).type);
    return this.#selects(id, parent);
  }

  #selects(id: RowKey, parent: string | null): boolean {
    this.#sets ??= {
      parents: new Set([...parentsByType(this)].flatMap(([type, keys]) => keys.map((key) => `${type}:${key}`))),
      allow: new Set(this.allow),
      deny: new Set(this.deny.flatMap((key) => [key, ...printedForms(key)])),
    };
    const key = textOf("id", id);
    const parentAllows = parent === null ? this.top : this.#sets.parents.has(parent);
    return this.all || this.#sets.allow.has(key) || (parentAllows && !this.#sets.deny.has(key));
  }
}

export function parentsByType(filter: Filter): Map<string, readonly string[]> {
  return new Map(Object.entries({ ...filter.containerParents, folder: filter.parents }));
}

/** Refuses a type that the filter was not requested for, because the unregistered rows there would be missing. */
export function requireParentType(filter: Filter, type: string): void {
  if (filter.parentTypes?.includes(type) === false) {
    throw invalidArgument("filter", `leaves out parents of the type \`${type}\`: add the type to \`parentTypes\``);
  }
}

// An id that is `undefined` is in no list of exceptions, so its row would be selected with its folder.
function textOf(field: string, key: unknown): string {
  if (typeof key === "string" || typeof key === "number" || typeof key === "bigint") return String(key);
  throw invalidArgument(field, "must be a string or a number");
}
