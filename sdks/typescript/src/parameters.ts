// How the keys of a filter become the parameters of its condition.

import { invalidArgument } from "./errors.js";
import { type KeyType, printedAs, printedForms } from "./spellings.js";

/** The databases that a filter can be written for. `mysql` also stands for MariaDB. */
export type Database = "postgresql" | "sqlite" | "mysql";

/** The type of a column, or `unstated` if only the database knows it. */
export type ColumnType = KeyType | "unstated";

/** Returns the keys as the text for one placeholder: a line for each key on PostgreSQL, and otherwise JSON. */
export function parameter(keys: readonly string[], type: ColumnType, dialect: Database, isNarrowing: boolean): string {
  if (dialect === "postgresql") {
    if (keys.some((key) => key.includes("\n"))) throw invalidArgument("filter", "has a key with a line break");
    return keys.join("\n");
  }
  if (dialect === "mysql") return JSON.stringify(type === "uuid" ? asDigits(keys) : keys);
  if (type === "uuid") return JSON.stringify(isNarrowing ? storedForms(keys, type) : [...keys, ...asDigits(keys)]);
  // A column without a type may hold a text key as an integer, and then doesn't convert a text.
  const integers = keys.filter((key) => printedAs(key, "bigint") === key);
  const texts = type === "bigint" ? [] : keys.map((key) => JSON.stringify(key));
  return `[${[...texts, ...integers].join(",")}]`;
}

/** Returns what a column of text may have for the keys. Some libraries store a UUID without hyphens. */
export function storedForms(keys: readonly string[], type: ColumnType): readonly string[] {
  if (type !== "uuid") return keys;
  const lowerCase = [...keys, ...asDigits(keys)];
  return [...lowerCase, ...lowerCase.map((form) => form.toUpperCase())];
}

/**
 * Returns the exceptions for an id of an unstated type. `007` hides the row 7 only in a column of integers. So each key
 * is sent once for text and once as a value, and the database picks by a prefix.
 */
export function withPrefixes(keys: readonly string[]): string[] {
  return keys.flatMap((key) => [`text:${key}`, ...printedForms(key).map((form) => `value:${form}`)]);
}

function asDigits(uuids: readonly string[]): string[] {
  return uuids.map((uuid) => uuid.replaceAll("-", ""));
}
