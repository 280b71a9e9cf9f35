// Reads the responses of modules. No document types them, so they may have any shape.

/** Returns what a response has under a name such as `settings.motd`. */
export function memberOf(response: unknown, member: string): unknown {
  let value = response;
  for (const name of member.split(".")) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return undefined;
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}

/** Returns a member as text, which is empty for a missing one. */
export function textOf(response: unknown, member: string): string {
  const value = memberOf(response, member) ?? "";
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Returns nothing if the member is no list. That must not look like an empty one. */
export function rowsOf(response: unknown, member = "items"): unknown[] | undefined {
  const value = memberOf(response, member);
  return Array.isArray(value) ? value : undefined;
}
