// A column of UUIDs or integers doesn't keep the spelling of a key: `007` comes back as `7`.

const UUID_DIGITS = /^([0-9a-f]{8})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{12})$/;
// A numeric column may print a value like this, such as `7`, `00007` or `7.50`.
const NUMBER = /^-?[0-9]+(\.[0-9]+)?$/;

/** Returns the key as a database prints it if it is a UUID, and if it is an integer. */
export function printedForms(key: string): string[] {
  return [asUuid(key), asInteger(key)].filter((form) => form !== undefined);
}

/** The type of a column with keys. `bigint` stands for every type of integer. */
export type KeyType = "text" | "bigint" | "uuid";

/** Returns the key as a column of this type prints it, or `undefined` if the key is no value of the type. */
export function printedAs(key: string, type: KeyType): string | undefined {
  if (type === "text") return key;
  return type === "uuid" ? asUuid(key) : asInteger(key);
}

/** Leaves out the keys that no row can have, such as the folder `acme` beside a column of integers. */
export function fitting(keys: readonly string[], type: KeyType): string[] {
  return keys.filter((key) => printedAs(key, type) === key);
}

export function numbersAmong(keys: readonly string[]): string[] {
  return keys.filter((key) => NUMBER.test(key));
}

/** Whether the key is a signed integer of 64 bits, spelled as a database prints it. */
export function isInt64(key: string): boolean {
  return asInteger(key) === key && BigInt.asIntN(64, BigInt(key)) === BigInt(key);
}

function asUuid(key: string): string | undefined {
  const digits = key.toLowerCase().replace(/^urn:uuid:|[{} -]/g, "");
  return UUID_DIGITS.exec(digits)?.slice(1).join("-");
}

// PostgreSQL also reads `0x1F` and `1_000`, and SQLite `7.0` and `1e3`.
function asInteger(key: string): string | undefined {
  const text = key.trim().replaceAll("_", "");
  const [, sign, digits] = /^([+-]?)(\d+|0x[0-9a-f]+|0o[0-7]+|0b[01]+)$/i.exec(text) ?? [];
  if (digits !== undefined) return String(sign === "-" ? -BigInt(digits) : BigInt(digits));
  const number = Number.parseFloat(text);
  return Number.isInteger(number) && number === Number(text) ? String(BigInt(number)) : undefined;
}
