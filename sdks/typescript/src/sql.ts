import { nonEmpty, wholeNumber } from "./arguments.js";
import { conditionOf } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import type { Dialect } from "./parameters.js";
import { type Columns, keyTypeOf, type StatedTypes, tableFilter } from "./table.js";

// A name is plain, in double quotes, or in the backticks of MySQL.
const NAME = String.raw`(?:[A-Za-z_][A-Za-z0-9_]*|"[^"\0]+"|\x60[^\x60\0]+\x60)`;
const COLUMN = new RegExp(String.raw`^${NAME}(?:\.${NAME}){0,2}$`);
const POSTGRESQL_PARAMETERS_MAX = 65_535;

/** Where a filter is used. A column is written as `id` or `docs."Id"`, and each column with keys needs its type. */
export type SqlOptions = Columns<string> &
  Types & {
    dialect: Dialect;
    /** For PostgreSQL: the number of the first parameter. The default is 1. */
    firstParameter?: number;
  };

type Types = Required<StatedTypes> | (Required<Pick<StatedTypes, "idType">> & { folder?: never; parents?: never });

/**
 * Returns a filter as a condition in parentheses. On PostgreSQL it has two parameters, and one more for each parent's
 * column. On the other databases their number depends on the filter.
 */
export function sqlFilter(filter: Filter, options: SqlOptions): { text: string; values: string[] } {
  const table = tableFilter(filter, options);
  requireColumnName("id", options.id);
  for (const { noun, column } of table.parents) requireColumnName(noun, column);
  if (table.private !== undefined) requireColumnName("private", table.private);
  const first = wholeNumber("firstParameter", options.firstParameter ?? 1, 1, POSTGRESQL_PARAMETERS_MAX);

  const values: string[] = [];
  let text = "";
  for (const piece of conditionOf(table, options.dialect, (list) => keyTypeOf(table, list, options))) {
    if (typeof piece === "string") {
      text += piece;
    } else if ("column" in piece) {
      text += piece.column;
    } else if (options.dialect === "postgresql") {
      text += `$${first + piece.place}`;
      values[piece.place] = piece.parameter;
    } else {
      text += "?";
      values.push(piece.parameter);
    }
  }
  return { text, values };
}

function requireColumnName(field: string, name: string): void {
  if (!COLUMN.test(nonEmpty(field, name))) throw invalidArgument(field, "must name a column, such as `docs.id`");
}
