// Sends requests with the session cookie. The only file that calls `fetch`, besides the event stream.

import { type ApiRequest, entityTag } from "./requests";
import { askForProof, type Demand } from "./stepUp";
import type { Schema } from "./types";

/** How long reads insist on the version of the user's last change. Other servers have it long before. */
const OWN_CHANGE_MILLISECONDS = 10_000;

/** These requests end the session of the cookie, and their response sets the next one. */
const REPLACES_SESSION = /^POST \/api\/v1\/(session\/step-up|session\/device\/token|user\/me\/factors)$/;

/** A refusal of the server, or with status 0 no response at all. */
export class ApiError extends Error {
  constructor(readonly problem: Pick<Schema<"ProblemBody">, "status" | "code"> & Partial<Schema<"ProblemBody">>) {
    super(problem.detail ?? problem.code);
  }
}

export function problemOf(error: unknown): ApiError["problem"] | undefined {
  return error instanceof ApiError ? error.problem : undefined;
}

export function isSessionOver(error: unknown): boolean {
  return ["unauthenticated", "invalid_token"].includes(problemOf(error)?.code ?? "");
}

/** Returns the URL of a route. The page is at the root of the installation, which may be below a path of a proxy. */
export function urlOf({ path, query = {} }: Pick<ApiRequest, "path" | "query">): URL {
  const url = new URL(`.${path}`, document.baseURI);
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== "") url.searchParams.set(name, String(value));
  }
  return url;
}

export interface Receipt<Response> {
  response: Response;
  version: number;
  /** The server's time of what the response shows. */
  time: number;
  requestId: string;
  credentialsEnded: number;
}

let ownChange = { version: 0, until: 0 };

export async function read<Response>(request: ApiRequest<Response>, signal?: AbortSignal): Promise<Response> {
  return (await exchangeInSession(request, new Headers(), signal)).response;
}

/** Reads a response, with the version and the time that it is of. */
export function readDated<Response>(request: ApiRequest<Response>, signal?: AbortSignal): Promise<Receipt<Response>> {
  return exchangeInSession(request, new Headers(), signal);
}

interface SendOptions {
  reason?: string;
  idempotencyKey?: string;
  /** What the route means if it refuses with `insufficient_user_authentication`. */
  demand?: Demand;
}

/** Sends a change. With the same `idempotencyKey`, a repetition after a lost response changes nothing again. */
export async function send<Response>(
  request: ApiRequest<Response>,
  { reason = "", idempotencyKey, demand }: SendOptions = {},
): Promise<Receipt<Response>> {
  const headers = new Headers();
  const line = reason.replace(/[\p{Cc}\s]+/gu, " ").trim();
  // A header is a string of bytes, and the server reads them as UTF-8.
  if (line) headers.set("x-reason", Array.from(new TextEncoder().encode(line), (b) => String.fromCharCode(b)).join(""));
  if (idempotencyKey) headers.set("idempotency-key", idempotencyKey);
  const receipt = await withProof(() => exchangeInSession(request, headers), demand);
  ownChange = { version: receipt.version, until: Date.now() + OWN_CHANGE_MILLISECONDS };
  return receipt;
}

/** Sends a request without the page's session: with the secret of another one, or with none. */
export async function sendAs<Response>(secret: string | undefined, request: ApiRequest<Response>): Promise<Response> {
  const headers = new Headers(secret ? { authorization: `Bearer ${secret}` } : {});
  return (await exchange(request, headers, undefined, "omit")).response;
}

/** If the server demands a proof, the user is asked for it, and the same request is sent again. */
export async function withProof<Result>(attempt: () => Promise<Result>, demand: Demand = "fresh"): Promise<Result> {
  for (let isRepeated = false; ; isRepeated = true) {
    try {
      return await attempt();
    } catch (error) {
      const code = problemOf(error)?.code;
      const needsRecent = code === "recent_sign_in_required";
      if (!needsRecent && code !== "insufficient_user_authentication") throw error;
      if (!(await askForProof(needsRecent ? "recent" : demand, isRepeated))) throw error;
    }
  }
}

let sessionsReplaced = 0;
/** Settles when no request is under way that may replace the session. */
let replacement: Promise<unknown> = Promise.resolve();

/** Makes requests that are refused with the old cookie wait for something that may replace the session. */
export function expectNewSession(attempt: Promise<unknown>) {
  replacement = Promise.allSettled([replacement, attempt.then(() => sessionsReplaced++)]);
}

/** A request that left with a cookie that was replaced meanwhile is sent again, so the user is not signed out. */
async function exchangeInSession<T>(request: ApiRequest<T>, headers: Headers, signal?: AbortSignal) {
  for (;;) {
    const replacedBefore = sessionsReplaced;
    const attempt = exchange(request, headers, signal);
    if (REPLACES_SESSION.test(`${request.method} ${request.path}`)) expectNewSession(attempt);
    try {
      return await attempt;
    } catch (error) {
      if (!isSessionOver(error)) throw error;
      // The refusal may arrive before the new cookie.
      await replacement;
      if (sessionsReplaced === replacedBefore) throw error;
    }
  }
}

async function exchange<T>(
  request: ApiRequest<T>,
  headers: Headers,
  signal?: AbortSignal,
  credentials?: RequestCredentials,
): Promise<Receipt<T>> {
  headers.set("x-charter-request", "dashboard");
  const tag = entityTag(request.version);
  if (tag) headers.set("if-match", tag);
  if (Date.now() < ownChange.until) headers.set("policy-version-min", String(ownChange.version));
  const body = request.body === undefined || request.body instanceof Blob ? request.body : JSON.stringify(request.body);
  const isMergePatch = request.method === "PATCH" && !request.path.includes("/modules/");
  if (typeof body === "string")
    headers.set("content-type", isMergePatch ? "application/merge-patch+json" : "application/json");

  let response: Response, received: string | Blob;
  try {
    response = await fetch(urlOf(request), { method: request.method, headers, body, signal, credentials });
    received = await (request.isFile && response.ok ? response.blob() : response.text());
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new ApiError({ status: 0, code: "unreachable" });
  }
  const text = typeof received === "string" ? received : "";
  const isJson = response.headers.get("content-type")?.includes("json") === true && text !== "";
  const content: unknown = isJson ? JSON.parse(text) : received;
  if (!response.ok) {
    // A proxy sends errors of its own.
    const fallback = { status: response.status, code: response.status >= 500 ? "unreachable" : "refused" };
    throw new ApiError({ ...fallback, ...(isJson ? (content as object) : {}) });
  }
  return {
    response: content as T,
    version: Number(response.headers.get("policy-version")),
    time: Date.parse(response.headers.get("as-of-time") ?? response.headers.get("date") ?? "") || Date.now(),
    requestId: response.headers.get("x-request-id") ?? "",
    credentialsEnded: Number(response.headers.get("credentials-ended")),
  };
}

/** Returns the server's policy version without using the session, which so still ends when it is idle. */
export async function currentVersion(signal: AbortSignal): Promise<number> {
  return (await exchange({ method: "GET", path: "/healthz" }, new Headers(), signal)).version;
}
