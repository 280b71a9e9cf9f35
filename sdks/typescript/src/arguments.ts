// Checks of arguments. They take `unknown`, because JavaScript passes `undefined` where a type says `string`, and
// Charter takes a question without a user as one about the application itself.

import { invalidArgument } from "./errors.js";

const FILE_NAME = /^.*\.(?:yaml|yml|json)$/;

export function nonEmpty(field: string, value: unknown): string {
  if (typeof value !== "string" || value === "") throw invalidArgument(field, "must be a string that is not empty");
  return value;
}

export function headerValue(field: string, value: unknown): string {
  const text = nonEmpty(field, value);
  if (!/^[ -~]+$/.test(text) || text.trim() !== text) {
    throw invalidArgument(field, "must be printable ASCII, without a space at either end");
  }
  return text;
}

export function wholeNumber(field: string, value: number, least: number, most: number): number {
  if (!Number.isInteger(value) || value < least || value > most) {
    throw invalidArgument(field, `must be a whole number from ${least} to ${most}`);
  }
  return value;
}

export function oneOf(field: string, value: unknown, choices: readonly string[]): string {
  const choice = choices.find((it) => it === value);
  if (choice === undefined) throw invalidArgument(field, `must be one of ${choices.join(", ")}`);
  return choice;
}

export function splitObject(field: string, value: unknown): { type: string; id: string } {
  const text = nonEmpty(field, value);
  const colon = text.indexOf(":");
  if (colon < 1 || colon === text.length - 1) throw invalidArgument(field, "must be `type:id`, such as `doc:42`");
  return { type: text.slice(0, colon), id: text.slice(colon + 1) };
}

export function objectKey(field: string, value: unknown): string {
  const { type, id } = splitObject(field, value);
  return `${type}:${id}`;
}

export function optionalObjectKey(field: string, value: unknown): string | undefined {
  return value === undefined ? undefined : objectKey(field, value);
}

/** Returns the name of a container in a path, a feed or the slug of a group. A folder has no type there. */
export function containerName(container: string): string {
  return container.replace(/^folder:/, "");
}

export function fileText(field: string, file: unknown): string {
  if (typeof file === "string" && FILE_NAME.test(file)) {
    throw invalidArgument(field, "looks like the name of a file: pass the file's content");
  }
  if (typeof file === "string") return file;
  if (!ArrayBuffer.isView(file)) return JSON.stringify(file);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(file as Uint8Array);
  } catch {
    throw invalidArgument(field, "must be saved as UTF-8");
  }
}

export function pathSegment(field: string, value: unknown): string {
  const text = nonEmpty(field, value);
  // A URL resolves these even if they are encoded, and the request would reach another route.
  if (text === "." || text === "..") throw invalidArgument(field, "can't be `.` or `..`");
  if (/\p{Surrogate}/u.test(text)) throw invalidArgument(field, "must be valid Unicode");
  return encodeURIComponent(text);
}

/** Returns the path of a route below the API's address, without a slash in front. It may have a query. */
export function routePath(field: string, value: unknown): string {
  const path = nonEmpty(field, value).replace(/^\//, "");
  // A URL drops tabs and line breaks, and reads a backslash as a slash, so these could hide a `..`.
  if (!/^[!-~]+$/.test(path) || /[\\#]/.test(path)) {
    throw invalidArgument(field, "must be printable ASCII without a space, `\\` or `#`: encode other characters");
  }
  const segments = path.replace(/\?.*/, "").split("/");
  if (segments.some((segment) => /^(?:\.|%2e){0,2}$/i.test(segment))) {
    throw invalidArgument(field, "must be a path below /api/v1, without a part that is empty, `.` or `..`");
  }
  return path;
}

export function timestamp(field: string, value: unknown): string {
  if (!(value instanceof Date) || Number.isNaN(value.getTime())) throw invalidArgument(field, "must be a valid Date");
  return value.toISOString();
}

/** Returns the address of the API, with a slash at its end. */
export function apiAddress(value: unknown): string {
  const text = nonEmpty("url", value);
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !["http:", "https:"].includes(url.protocol) || url.username || url.password || url.search || url.hash) {
    throw invalidArgument("url", "must begin with http:// or https://, and have no password, query or fragment");
  }
  return `${url.origin}${url.pathname.replace(/\/$/, "")}/api/v1/`;
}
