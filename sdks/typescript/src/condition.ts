// The text of a filter's condition, which the adapters for plain SQL and Drizzle fill in. All SDKs write the same text,
// which sdks/cases/conditions.json holds.
//
// A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a
// filter with few keys also gets a narrowing part, which compares the bare columns with the same keys and so finds the
// user's rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.

import { invalidArgument } from "./errors.js";
import { type ColumnType, type Database, parameter, storedForms, withPrefixes } from "./parameters.js";
import { type Comparison, COMPARISONS, type Inspection, INSPECTIONS } from "./syntax.js";
import { firstMisfit, type List, MISFIT_REMEDY, requireExceptionsFit, storedKeys, type TableFilter } from "./table.js";

// With more keys, a page is found sooner by reading the table in its order, and planning the query takes too long.
const NARROWING_KEYS_MAX = 1000;
const WRONG_TYPE = "'the id column of a Charter filter must be text, an integer or a UUID, and not '";
const MISFIT = "'a Charter filter denies an id that does not fit its column of the type '";

/** A piece of SQL: text, a column of the application, or a parameter with the place of its list. */
export type Piece<Column> = string | { column: Column } | { parameter: string; place: number };

/** A list with only the keys that its column can hold. */
interface TypedList<Column> {
  /** `allow` has the place 0. The parents follow, and then `deny`. */
  place: number;
  column: Column;
  type: ColumnType;
  keys: readonly string[];
  comparison: Comparison;
}

/** Returns the condition. `typeOf` gives the type of a list's column. */
export function conditionOf<Column>(
  table: TableFilter<Column>,
  dialect: Database,
  typeOf: (list: List<Column>) => ColumnType,
): Piece<Column>[] {
  if (!Object.hasOwn(COMPARISONS, dialect)) {
    throw invalidArgument("dialect", "must be `postgresql`, `sqlite` or `mysql`");
  }
  return new Writer(table, dialect, typeOf).condition();
}

class Writer<Column> {
  readonly #table: TableFilter<Column>;
  readonly #dialect: Database;
  readonly #allow: TypedList<Column>;
  readonly #parents: TypedList<Column>[];
  readonly #deny: TypedList<Column>;

  constructor(table: TableFilter<Column>, dialect: Database, typeOf: (list: List<Column>) => ColumnType) {
    this.#table = table;
    this.#dialect = dialect;
    this.#allow = typedList(table.allow, 0, typeOf(table.allow), dialect);
    this.#parents = table.parents.map((list, index) => typedList(list, 1 + index, typeOf(list), dialect));
    this.#deny = typedList(table.deny, 1 + table.parents.length, this.#allow.type, dialect);
    if (this.#deny.type !== "unstated") requireExceptionsFit(table, this.#deny.type);
  }

  condition(): Piece<Column>[] {
    const { all, top } = this.#table;
    const selectsAnyRow = all || (top && this.#parents.length === 0);
    const keyCount = [this.#allow, ...this.#parents].reduce((sum, list) => sum + list.keys.length, 0);
    // Such a filter selects no row, but the exact part must still get to refuse an exception that doesn't fit.
    const hasOnlyExceptions = keyCount === 0 && !top && this.#deny.keys.length > 0;
    if (selectsAnyRow || hasOnlyExceptions || keyCount > NARROWING_KEYS_MAX) return this.#exact();
    return ["(", ...this.#narrowing(), " AND ", ...this.#exact(), ")"];
  }

  #narrowing(): Piece<Column>[] {
    const alternatives = this.#allow.keys.length > 0 ? [this.#isFound(this.#allow)] : [];
    const nearerAreNull: Piece<Column>[][] = [];
    for (const list of this.#parents) {
      if (list.keys.length > 0) alternatives.push(joined(" AND ", [...nearerAreNull, this.#isFound(list)]));
      nearerAreNull.push(around("{} IS NULL", list.column));
    }
    if (this.#table.top) alternatives.push(joined(" AND ", nearerAreNull));
    if (alternatives.length === 0) alternatives.push([truth(false)]);
    return ["(", ...joined(" OR ", alternatives), ")"];
  }

  #isFound({ place, column, type, keys, comparison }: TypedList<Column>): Piece<Column>[] {
    // MySQL uses an index only for keys that stand in the query one by one.
    const values = this.#dialect === "mysql" ? storedForms(keys, type) : [parameter(keys, type, this.#dialect, true)];
    const parameters = values.map((value): Piece<Column>[] => [{ parameter: value, place }]);
    return [...around(comparison.indexed, column), " ", ...filled(comparison.isFound, joined(", ", parameters))];
  }

  // This part is never NULL, because NULL would hide a row from the negation too.
  #exact(): Piece<Column>[] {
    const alternatives: Piece<Column>[][] = this.#table.all ? [[truth(true)]] : [];
    alternatives.push(...this.#refusalOfMisfits(), this.#isListed(this.#allow), this.#inherits());
    return ["(", ...joined(" OR ", alternatives), ")"];
  }

  #inherits(): Piece<Column>[] {
    const parts: Piece<Column>[][] = [];
    if (this.#table.private !== undefined) {
      // A column of SQLite may hold a text such as `true`, which `IS TRUE` takes for false.
      const isNotPrivate = this.#dialect === "sqlite" ? "COALESCE({}, 0) = 0" : "{} IS NOT TRUE";
      parts.push(around(isNotPrivate, this.#table.private));
    }
    const { hasItsType } = this.#deny.comparison;
    if (hasItsType !== undefined) parts.push(around(hasItsType, this.#deny.column));
    parts.push(this.#parentAllows(), this.#isNoException());
    return ["(", ...joined(" AND ", parts), ")"];
  }

  #parentAllows(): Piece<Column>[] {
    const top = truth(this.#table.top);
    if (this.#parents.length === 0) return [top];
    const cases = this.#parents.flatMap((list) => [
      ...around(" WHEN {} IS NOT NULL THEN ", list.column),
      ...this.#isListed(list),
    ]);
    return ["CASE", ...cases, ` ELSE ${top} END`];
  }

  #isListed(list: TypedList<Column>): Piece<Column>[] {
    return [...around(list.comparison.exact, list.column), " IN ", ...this.#rows(list)];
  }

  #isNoException(): Piece<Column>[] {
    const { column, type, keys, comparison } = this.#deny;
    const id = around(comparison.denied ?? comparison.exact, column);
    const inspection = INSPECTIONS[this.#dialect];
    if (type !== "unstated" || inspection === undefined) return [...id, " NOT IN ", ...this.#rows(this.#deny)];
    const rows = this.#rows({ ...this.#deny, keys: withPrefixes(keys) });
    return ["(", ...around(prefixOfId(inspection), column), " || ", ...id, ") NOT IN ", ...rows];
  }

  #rows({ place, type, keys, comparison }: TypedList<Column>): Piece<Column>[] {
    return filled(comparison.rows, [{ parameter: parameter(keys, type, this.#dialect, false), place }]);
  }

  /** Returns an alternative that is false or fails, if an exception could miss its row under the id's type. */
  #refusalOfMisfits(): Piece<Column>[][] {
    const { column, type } = this.#deny;
    const inspection = INSPECTIONS[this.#dialect];
    const mayHaveAnotherType = type === "unstated" || (type === "text" && this.#dialect === "sqlite");
    if (inspection === undefined || !mayHaveAnotherType) return [];
    const unfit = inspection.valueTypes.filter(({ keyType }) => firstMisfit(this.#table, keyType) !== undefined);
    if (unfit.length === 0) return [];
    const names = unfit.flatMap((valueType) => valueType.names).join("', '");
    const failure = inspection.failure.replace("{}", `${MISFIT} || ${inspection.typeOf} || '. ${MISFIT_REMEDY}'`);
    return [around(`CASE WHEN ${inspection.typeOf} IN ('${names}') THEN ${failure} END IS NOT NULL`, column)];
  }
}

function typedList<Column>(list: List<Column>, place: number, type: ColumnType, dialect: Database): TypedList<Column> {
  const comparison = COMPARISONS[dialect][type];
  if (comparison === undefined) {
    throw invalidArgument("dialect", `\`${dialect}\` needs the type of each column, in \`idType\` and \`keyTypes\``);
  }
  const keys = type === "unstated" ? list.keys : storedKeys(list, type);
  return { place, column: list.column, type, keys, comparison };
}

// With any other type, such as bytes, an exception could miss its row.
function prefixOfId({ typeOf, textTypes, valueTypes, failure }: Inspection): string {
  const texts = textTypes.map((name) => `WHEN '${name}' THEN 'text:'`);
  const values = valueTypes.flatMap((type) => type.names).map((name) => `WHEN '${name}' THEN 'value:'`);
  const otherwise = failure.replace("{}", `${WRONG_TYPE} || ${typeOf}`);
  return `CASE ${typeOf} ${[...texts, ...values].join(" ")} ELSE ${otherwise} END`;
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
