// A column of UUIDs or integers doesn't keep the spelling of a key: `007` comes back as `7`.

const UUID_DIGITS = /^([0-9a-f]{8})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{12})$/;
const PREFIXED_INTEGER = /^[a-z][a-z_:-]*[0-9]+$/i;
const PREFIXED_UUID = /^[a-z][a-z_:-]*[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}$/i;

/** Returns the key as a database prints it if it is a UUID, and if it is an integer. */
export function printedForms(key: string): string[] {
  return [asUuid(key), asInteger(key)].filter((form) => form !== undefined);
}

/** The type of a column with keys. `bigint` stands for every type of integer. */
export type KeyType = "text" | "bigint" | "uuid";

/** Returns the key as a column of this type prints it, or `undefined` if the key is no value of the type. */
export function printedAs(key: string, type: KeyType): string | undefined {
  if (type === "text") return key;
  if (type === "uuid") return asUuid(key);
  const integer = asInteger(key);
  return integer !== undefined && BigInt.asIntN(64, BigInt(integer)) === BigInt(integer) ? integer : undefined;
}

/** Whether the key is a value of this type with a word in front, such as `doc-7`. */
export function isPrefixedValue(key: string, type: KeyType): boolean {
  return (type === "uuid" ? PREFIXED_UUID : PREFIXED_INTEGER).test(key);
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
