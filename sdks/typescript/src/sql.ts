import { nonEmpty, wholeNumber } from "./arguments.js";
import { conditionOf, type Dialect } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";

const NAME = String.raw`(?:[A-Za-z_][A-Za-z0-9_]*|"[^"\0]+")`;
const COLUMN = new RegExp(String.raw`^${NAME}(?:\.${NAME}){0,2}$`);
const POSTGRESQL_PARAMETERS_MAX = 65_535;

/** Where a filter is used. */
export interface SqlOptions {
  dialect: Dialect;
  /** The column with the object's id, such as `id` or `docs."Id"`. */
  id: string;
  /** The column with the id of its folder. */
  folder: string;
  /** For PostgreSQL: the number of the first of the three parameters. The default is 1. */
  firstParameter?: number;
}

/** Returns a filter as a condition in parentheses, and the values of its three parameters. */
export function sqlFilter(filter: Filter, options: SqlOptions): { text: string; values: string[] } {
  const columns = { id: columnName("id", options.id), folder: columnName("folder", options.folder) };
  const first = wholeNumber("firstParameter", options.firstParameter ?? 1, 1, POSTGRESQL_PARAMETERS_MAX);
  const values: string[] = [];
  let text = "";
  for (const piece of conditionOf(filter, options.dialect)) {
    if (typeof piece === "string") {
      text += piece;
    } else if ("column" in piece) {
      text += columns[piece.column];
    } else {
      text += options.dialect === "postgresql" ? `$${first + values.length}` : "?";
      values.push(piece.parameter);
    }
  }
  return { text, values };
}

function columnName(field: string, name: string): string {
  if (!COLUMN.test(nonEmpty(field, name))) throw invalidArgument(field, "must name a column, such as `docs.id`");
  return name;
}
