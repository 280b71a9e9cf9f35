// Describes requests as plain values, typed by the API document. The same value can be sent, previewed, or be the key
// of a cached response.

import type { paths } from "../../generated/api";

const ROOT = "/api/v1";

type Method = "get" | "post" | "put" | "patch" | "delete";
type Route<M extends Method> = {
  [P in keyof paths]: P extends `${typeof ROOT}${infer Rest}` ? (paths[P][M] extends undefined ? never : Rest) : never;
}[keyof paths];
type Operation<M extends Method, R> = R extends string ? paths[`${typeof ROOT}${R}` & keyof paths][M] : never;

type Input<O> = (O extends { parameters: infer P } ? Pick<P, ("path" | "query") & keyof P> : never) & {
  body?: O extends { requestBody?: { content: infer C } } ? C[keyof C] : never;
  /** The `changed_at` of what is changed, for `If-Match`. */
  version?: number;
};
type Content<R> = R extends { content: infer C } ? C[keyof C] : undefined;
type Output<O> = O extends { responses: infer R } ? Content<R[(200 | 201 | 202 | 204) & keyof R]> : never;

export interface ApiRequest<Response = unknown> {
  method: string;
  path: string;
  query?: Record<string, string | number | undefined>;
  body?: unknown;
  version?: number;
  /** Whether the response is wanted as a `Blob`. */
  isFile?: boolean;
  /** Never set: it carries the type of the response. */
  response?: Response;
}

function describe<M extends Method>(method: M) {
  return <R extends Route<M>>(route: R, input?: Input<Operation<M, R>>): ApiRequest<Output<Operation<M, R>>> => {
    const { path, ...rest } = (input ?? {}) as Pick<ApiRequest, "query" | "body"> & { path?: Record<string, string> };
    const filled = (route as string).replace(/\{(\w+)\}/g, (_, name: string) => encodeSegment(path?.[name] ?? ""));
    return { method: method.toUpperCase(), path: ROOT + filled, ...rest };
  };
}

/** Browsers resolve `..` in a path, also when it is encoded. A name from the address must not lead to another route. */
export function encodeSegment(name: string): string {
  return encodeURIComponent(/^\.{0,2}$/.test(name) ? `${name}?` : name);
}

export const get = describe("get");
export const post = describe("post");
export const put = describe("put");
export const patch = describe("patch");
export const remove = describe("delete");

/** Which lines of a summary are wanted, and how long their lists may be. */
export type SummaryPage = Partial<Record<"lines" | "lines_from" | "names", number>>;

/** Without `rows`, only the summary says who gains and loses. */
export function preview(
  { method, path, body, version }: ApiRequest,
  wanted: SummaryPage & { rows?: number; map?: boolean } = {},
) {
  return post("/commands/preview", { body: { method, path, body, if_match: entityTag(version), rows: 0, ...wanted } });
}

export function entityTag(version: number | undefined): string | undefined {
  return version === undefined ? undefined : `"${version}"`;
}
