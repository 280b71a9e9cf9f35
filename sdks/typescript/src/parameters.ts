// How the keys of a filter become the parameters of its condition.

import { invalidArgument } from "./errors.js";
import { fitting, isInt64, type KeyType, numbersAmong } from "./spellings.js";

/** The databases that a filter can be written for. `mysql` also stands for MariaDB. */
export type Dialect = "postgresql" | "sqlite" | "mysql";

/** Returns the keys as the text for one placeholder: a line for each key on PostgreSQL, and otherwise JSON. */
export function parameter(keys: readonly string[], type: KeyType, dialect: Dialect, isNarrowing: boolean): string {
  // On PostgreSQL, both parts of a condition share a parameter.
  const isSought = isNarrowing || dialect === "postgresql";
  const forms = isSought ? soughtForms(keys, type, dialect) : exactForms(keys, type, dialect);
  if (dialect !== "sqlite") refusePadding(forms);
  if (dialect === "postgresql") {
    if (forms.some((form) => form.includes("\n"))) throw invalidArgument("filter", "has a key with a line break");
    return forms.join("\n");
  }
  const hasIntegers = dialect === "sqlite" && type === "bigint";
  return `[${forms.map((form) => (hasIntegers && isInt64(form) ? form : JSON.stringify(form))).join(",")}]`;
}

/** Returns what the narrowing part looks for. That includes keys which only a column of another type could hold. */
export function soughtForms(keys: readonly string[], type: KeyType, dialect: Dialect): readonly string[] {
  if (type === "text") return keys;
  if (type === "bigint") return numbersAmong(keys);
  const uuids = fitting(keys, type);
  if (dialect === "postgresql") return uuids;
  // A column of text may have a UUID without hyphens, or in upper case.
  const digits = asDigits(uuids);
  return [...keys, ...digits, ...[...uuids, ...digits].map((form) => form.toUpperCase())];
}

export function refusePadding(keys: readonly string[]): void {
  const padded = keys.find((key) => key.endsWith(" "));
  if (padded === undefined) return;
  throw invalidArgument(
    "filter",
    `has the key \`${padded}\`, which ends with a space and so would miss its row in a column of the type char(n). ` +
      "Tell Charter each id without spaces at its end",
  );
}

function exactForms(keys: readonly string[], type: KeyType, dialect: Dialect): string[] {
  const forms = fitting(keys, type);
  if (type !== "uuid") return forms;
  return dialect === "mysql" ? asDigits(forms) : [...forms, ...asDigits(forms)];
}

function asDigits(uuids: readonly string[]): string[] {
  return uuids.map((uuid) => uuid.replaceAll("-", ""));
}
