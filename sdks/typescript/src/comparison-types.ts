import type { Change, ObjectKey } from "./types.js";

/** What a statement can have all of, besides the objects of some types. */
export type ItemKind = "user" | "group" | "member" | "role" | "grant" | "ceiling" | "customer";

/** The items that should hold, each after the items that it names. An array or a generator, which may be async. */
export type Items<Permission extends string = string, Type extends string = string> =
  | Iterable<Change<Permission, Type>>
  | AsyncIterable<Change<Permission, Type>>
  | Promise<Iterable<Change<Permission, Type>>>;

/** The options of `compare`. */
export interface CompareOptions<Type extends string = string> {
  /** The types of object of which the statement has all. Any other object of these types is a difference. */
  types?: readonly (Type | "folder")[] | undefined;
  /** The same for the other kinds of item. */
  kinds?: readonly ItemKind[] | undefined;
  /** What the statement is about. The default is the application's folder. */
  container?: ObjectKey<Type | "folder"> | undefined;
  /** Whether Charter also repairs each difference. The default is false. */
  repair?: boolean | undefined;
  /** Whether a statement without any item may remove things. The default is false. */
  allowEmpty?: boolean | undefined;
  /**
   * For how long a transaction may stay open after it has changed Charter, from 0 to 300. The default is 10. If a
   * repair would give access by undoing so recent a change, it waits out that time, and calls `read` once more.
   */
  spareSeconds?: number | undefined;
}

/** Something that Charter does not have as it was stated. */
export interface Difference<Permission extends string = string, Type extends string = string> {
  /** What a repair does. */
  outcome: "created" | "changed" | "removed";
  /** The stated item, or an item with `remove` for what only Charter has. */
  change: Change<Permission, Type>;
  /** The members that differ. */
  changed: string[];
  /** Why the difference stays. The code is `stale` if the thing changed in Charter after the begin, or just before. */
  notRepaired: { code: string; detail: string } | undefined;
}

/** What a comparison has found. */
export interface Comparison<Permission extends string = string, Type extends string = string> {
  differences: Difference<Permission, Type>[];
  /** What Charter says about the comparison, as text for people. */
  warnings: string[];
}
