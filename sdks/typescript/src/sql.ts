import { nonEmpty, wholeNumber } from "./arguments.js";
import { conditionOf, type Dialect } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import { type Columns, tableFilter } from "./table.js";

const NAME = String.raw`(?:[A-Za-z_][A-Za-z0-9_]*|"[^"\0]+")`;
const COLUMN = new RegExp(String.raw`^${NAME}(?:\.${NAME}){0,2}$`);
const POSTGRESQL_PARAMETERS_MAX = 65_535;

/** Where a filter is used. A column is written as `id` or `docs."Id"`. */
export interface SqlOptions extends Columns<string> {
  dialect: Dialect;
  /** For PostgreSQL: the number of the first parameter. The default is 1. */
  firstParameter?: number;
}

/** Returns a filter as a condition in parentheses. It has two parameters, and one more for each parent's column. */
export function sqlFilter(filter: Filter, options: SqlOptions): { text: string; values: string[] } {
  const table = tableFilter(filter, options);
  requireColumnName("id", options.id);
  for (const { noun, column } of table.parents) requireColumnName(noun, column);
  const first = wholeNumber("firstParameter", options.firstParameter ?? 1, 1, POSTGRESQL_PARAMETERS_MAX);
  const values: string[] = [];
  let text = "";
  for (const piece of conditionOf(table, options.dialect)) {
    if (typeof piece === "string") {
      text += piece;
    } else if ("column" in piece) {
      text += piece.column;
    } else {
      text += options.dialect === "postgresql" ? `$${first + values.length}` : "?";
      values.push(piece.parameter);
    }
  }
  return { text, values };
}

function requireColumnName(field: string, name: string): void {
  if (!COLUMN.test(nonEmpty(field, name))) throw invalidArgument(field, "must name a column, such as `docs.id`");
}
