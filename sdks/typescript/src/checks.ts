// Sends checks, with what they say about their rows.

import { objectKey, optionalObjectKey } from "./arguments.js";
import { invalidArgument, InvalidError } from "./errors.js";

/** A check as the API takes it. */
export interface SentCheck {
  permission: string;
  object: string;
  parent: string | undefined;
  private: boolean | undefined;
}

export function sentCheck(permission: string, object: string, row: { parent?: unknown; private?: unknown }): SentCheck {
  const check = { permission, object: objectKey("object", object), parent: optionalObjectKey("parent", row.parent) };
  const describesRow = row.parent !== undefined || row.private !== undefined;
  return { ...check, private: describesRow ? isPrivate(row.private) : undefined };
}

/** SQLite and MySQL return a boolean as 0 or 1. A text such as "N" would read as true. */
function isPrivate(value: unknown): boolean {
  if (value === true || value === 1) return true;
  if (value === false || value === 0 || value === null) return false;
  throw invalidArgument("private", "must be a boolean beside `parent`: pass false if the table has no private rows");
}

/** Sends a request again without `private` if a server of release 0.6.0 has refused that member. */
export async function sendChecks<Answer>(
  send: (adapt: (check: SentCheck) => SentCheck) => Promise<Answer>,
): Promise<Answer> {
  try {
    return await send((check) => check);
  } catch (error) {
    if (error instanceof InvalidError && error.code === "unknown_member") return await send(withoutPrivate);
    throw error;
  }
}

/** A private row names no parent then, so that it is denied until the server knows it. */
function withoutPrivate(check: SentCheck): SentCheck {
  return { ...check, parent: check.private ? undefined : check.parent, private: undefined };
}
