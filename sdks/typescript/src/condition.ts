// The text of a filter's condition, which the adapters for plain SQL and Drizzle fill in. All SDKs write the same text,
// which sdks/cases/conditions.json holds.
//
// A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a
// filter with few keys also gets a narrowing part, which compares the bare columns with the same keys and so finds the
// user's rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.
//
// A column may not have its stated type. The exact part fails the query at such a row, so the narrowing part must find
// that row too.

import { invalidArgument } from "./errors.js";
import { type Dialect, parameter, soughtForms } from "./parameters.js";
import { isInt64, type KeyType, numbersAmong } from "./spellings.js";
import * as syntax from "./syntax.js";
import { exceptionsOf, type List, requireUsualSpelling, type TableFilter } from "./table.js";

// With more keys, a page is found sooner by reading the table in its order, and planning the query takes too long.
const NARROWING_KEYS_MAX = 1000;

/** A piece of SQL: text, a column of the application, or a parameter with the place of its list. */
export type Piece<Column> = string | { column: Column } | { parameter: string; place: number };

/** A list with the type of its column. */
interface TypedList<Column> {
  /** `allow` has the place 0. The parents follow, and then `deny`. */
  place: number;
  column: Column;
  type: KeyType;
  keys: readonly string[];
}

/** Returns the condition. `typeOf` gives the type of a list's column. */
export function conditionOf<Column>(
  table: TableFilter<Column>,
  dialect: Dialect,
  typeOf: (list: List<Column>) => KeyType,
): Piece<Column>[] {
  if (!Object.hasOwn(syntax.ROWS, dialect)) {
    throw invalidArgument("dialect", "must be `postgresql`, `sqlite` or `mysql`");
  }
  return new Writer(table, dialect, typeOf).condition();
}

class Writer<Column> {
  readonly #table: TableFilter<Column>;
  readonly #dialect: Dialect;
  readonly #allow: TypedList<Column>;
  readonly #parents: TypedList<Column>[];
  readonly #deny: TypedList<Column>;

  constructor(table: TableFilter<Column>, dialect: Dialect, typeOf: (list: List<Column>) => KeyType) {
    this.#table = table;
    this.#dialect = dialect;
    this.#allow = { ...table.allow, place: 0, type: typeOf(table.allow) };
    this.#parents = table.parents.map((list, index) => ({ ...list, place: 1 + index, type: typeOf(list) }));
    this.#deny = { ...this.#allow, place: 1 + table.parents.length, keys: exceptionsOf(table, this.#allow.type) };
    for (const { keys, type } of [this.#allow, ...this.#parents]) requireUsualSpelling(keys, type);
  }

  condition(): Piece<Column>[] {
    const { all, top } = this.#table;
    const selectsAnyRow = all || (top && this.#parents.length === 0);
    const keyCount = [this.#allow, ...this.#parents].reduce((sum, list) => sum + list.keys.length, 0);
    if (selectsAnyRow || keyCount > NARROWING_KEYS_MAX) return this.#exact();
    return ["(", ...this.#narrowing(), " AND ", ...this.#exact(), ")"];
  }

  #narrowing(): Piece<Column>[] {
    const withoutParents = (count: number) =>
      this.#parents.slice(0, count).map((it) => around("{} IS NULL", it.column));
    const lists = [this.#allow, ...this.#parents].filter((list) => list.keys.length > 0);
    const alternatives: Piece<Column>[][] = [];
    for (const list of lists) {
      alternatives.push(joined(" AND ", [...withoutParents(Math.max(list.place - 1, 0)), this.#isFound(list)]));
      if (this.#dialect === "sqlite") alternatives.push(around(syntax.SQLITE_OTHER_TYPES[list.type], list.column));
    }
    if (this.#table.top) alternatives.push(joined(" AND ", withoutParents(this.#parents.length)));
    const hasTexts = lists.some((list) => list.type !== "bigint");
    if (this.#dialect === "mysql" && hasTexts) alternatives.push([syntax.MYSQL_PADS]);
    if (alternatives.length === 0) alternatives.push([truth(false)]);
    return ["(", ...joined(" OR ", alternatives), ")"];
  }

  #isFound(list: TypedList<Column>): Piece<Column>[] {
    const { place, column, type, keys } = list;
    if (this.#dialect === "mysql") {
      // MySQL uses an index only for keys that stand in the query one by one.
      const each = type === "bigint" ? syntax.MYSQL_DECIMAL : "{}";
      const values = soughtForms(keys, type, "mysql").map((form) => filled<Column>(each, [{ parameter: form, place }]));
      // Without NULL, MySQL would put a single key in the place of the column in the exact part.
      return [{ column }, " IN (", ...joined(", ", [...values, ["NULL"]]), ")"];
    }
    const bound = this.#parameter(list, true);
    if (this.#dialect === "sqlite") return [{ column }, " IN ", ...filled(syntax.ROWS.sqlite, bound)];
    // PostgreSQL drops a cast to the type that the column has. Some libraries keep a UUID as 32 characters.
    const value = around(type === "bigint" ? "{}" : `CAST({} AS ${type})`, column);
    const needsNumeric = type === "bigint" && !numbersAmong(keys).every(isInt64);
    return [...value, " = ANY(", ...postgresqlArray(bound, needsNumeric ? "numeric" : type), ")"];
  }

  // This part is never NULL, because NULL would hide a row from the negation too.
  #exact(): Piece<Column>[] {
    const alternatives: Piece<Column>[][] = this.#table.all ? [[truth(true)]] : [];
    alternatives.push(...this.#refusals(), this.#comparison(this.#allow, "IN"), this.#inherits());
    return ["(", ...joined(" OR ", alternatives), ")"];
  }

  /** Returns alternatives that are false, or fail the query at a row with a value of the wrong type. */
  #refusals(): Piece<Column>[][] {
    const refusal = syntax.REFUSALS[this.#dialect];
    const faults = [this.#allow, ...this.#parents].flatMap(({ column, type }) => {
      const wrongKey = syntax.WRONG_KEYS[this.#dialect][type];
      return wrongKey === undefined ? [] : [around(wrongKey, column)];
    });
    const refusals = faults.length > 0 ? [filled(refusal(syntax.WRONG_KEY), joined(" OR ", faults))] : [];
    const wrongFlag = syntax.WRONG_FLAGS[this.#dialect];
    if (this.#table.private !== undefined && wrongFlag !== undefined) {
      refusals.push(filled(refusal(syntax.WRONG_FLAG), around(wrongFlag, this.#table.private)));
    }
    return refusals;
  }

  #inherits(): Piece<Column>[] {
    const flag = this.#table.private;
    const isNotPrivate = flag === undefined ? [] : [around<Column>("{} IS NOT TRUE", flag)];
    const parts = [...isNotPrivate, this.#parentAllows(), this.#comparison(this.#deny, "NOT IN")];
    return ["(", ...joined(" AND ", parts), ")"];
  }

  #parentAllows(): Piece<Column>[] {
    const top = truth(this.#table.top);
    if (this.#parents.length === 0) return [top];
    const cases = this.#parents.flatMap((list) => [
      ...around(" WHEN {} IS NOT NULL THEN ", list.column),
      ...this.#comparison(list, "IN"),
    ]);
    return ["CASE", ...cases, ` ELSE ${top} END`];
  }

  #comparison(list: TypedList<Column>, operator: "IN" | "NOT IN"): Piece<Column>[] {
    const value = around(syntax.EXACT_FORMS[this.#dialect][list.type], list.column);
    const bound = this.#parameter(list, false);
    const keys =
      this.#dialect === "postgresql" ? postgresqlArray(bound, list.type === "uuid" ? "uuid" : "text") : bound;
    return [...value, ` ${operator} `, ...filled(syntax.ROWS[this.#dialect], keys)];
  }

  #parameter({ place, type, keys }: TypedList<Column>, isNarrowing: boolean): Piece<Column>[] {
    return [{ parameter: parameter(keys, type, this.#dialect, isNarrowing), place }];
  }
}

function postgresqlArray<Column>(bound: Piece<Column>[], element: KeyType | "numeric"): Piece<Column>[] {
  return filled(
    element === "text" ? syntax.POSTGRESQL_TEXTS : `CAST(${syntax.POSTGRESQL_TEXTS} AS ${element}[])`,
    bound,
  );
}

function truth(value: boolean): string {
  return value ? "1 = 1" : "1 = 0";
}

function around<Column>(template: string, column: Column): Piece<Column>[] {
  return filled(template, [{ column }]);
}

/** Puts pieces in the place of each `{}`. */
function filled<Column>(template: string, pieces: Piece<Column>[]): Piece<Column>[] {
  return template.split("{}").flatMap((text, index) => (index === 0 ? [text] : [...pieces, text]));
}

function joined<Column>(separator: string, parts: Piece<Column>[][]): Piece<Column>[] {
  return parts.flatMap((part, index) => (index === 0 ? part : [separator, ...part]));
}
