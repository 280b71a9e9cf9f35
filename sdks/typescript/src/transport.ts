// Sends requests: timeouts, retries, idempotency keys, and the policy version that has been seen.

import { apiAddress, headerValue, wholeNumber } from "./arguments.js";
import { badResponse, CharterError, UnavailableError } from "./errors.js";
import { fetchWithHttp1 } from "./http1.js";
import { readProblem } from "./responses.js";
import type { CharterOptions, Method } from "./types.js";

const BODY_BYTES_MAX = 64 * 1024 * 1024;
const FIRST_PAUSE_MS = 100;
const RETRIES_MAX = 100;
const HOUR_MS = 3_600_000;
const ECHO = "Charter-Echo";
const REQUEST_ID = "X-Request-ID";
const NO_CONTENT = 204;
const CONTENT_TOO_LARGE = 413;

export interface Call<Answer> {
  method: Method;
  path: string;
  /** A change gets an idempotency key. The answer to a question must not be stale. Both apply to `either`. */
  kind: "question" | "change" | "either";
  body?: unknown;
  actingFor?: string | undefined;
  /** Whether to send `If-Match: *`. */
  overwrites?: boolean;
  /** Only a request of the feed has this: how long the server may wait for a change. */
  feedWaitSeconds?: number;
  read: (body: unknown) => Answer;
}

export class Transport {
  readonly #address: string;
  readonly #token: string;
  readonly #timeoutMs: number;
  readonly #retries: number;
  readonly #maxWaitMs: number;
  readonly #allowStale: boolean;
  readonly #fetch: typeof fetch;
  #version = 0;

  constructor(options: CharterOptions) {
    this.#address = apiAddress(options.url);
    this.#token = headerValue("token", options.token);
    this.#timeoutMs = wholeNumber("timeoutMs", options.timeoutMs ?? 5000, 1, HOUR_MS);
    this.#retries = wholeNumber("retries", options.retries ?? 3, 0, RETRIES_MAX);
    this.#maxWaitMs = wholeNumber("maxWaitMs", options.maxWaitMs ?? 5000, 0, HOUR_MS);
    this.#allowStale = options.allowStale === true;
    this.#fetch = options.fetch ?? fetchWithHttp1;
  }

  get version(): number {
    return this.#version;
  }

  observe(version: number): void {
    this.#version = Math.max(this.#version, wholeNumber("version", version, 0, Number.MAX_SAFE_INTEGER));
  }

  async send<Answer>(call: Call<Answer>): Promise<Answer> {
    const headers = new Headers({ Authorization: `Bearer ${this.#token}` });
    if (call.body !== undefined) headers.set("Content-Type", "application/json");
    if (call.kind !== "question") headers.set("Idempotency-Key", newIdempotencyKey());
    if (call.actingFor !== undefined) headers.set("Charter-Acting-For", call.actingFor);
    if (call.overwrites) headers.set("If-Match", "*");
    const body = call.body === undefined ? null : JSON.stringify(call.body);

    for (let attempt = 0; ; attempt++) {
      try {
        return await this.#attempt(call, headers, body);
      } catch (error) {
        if (!(error instanceof UnavailableError) || attempt >= this.#retries) throw error;
        // A proxy that finds the request too large would refuse it again.
        if (error.status === CONTENT_TOO_LARGE) throw error;
        const pauseMs = error.retryAfter === undefined ? this.#backoffMs(attempt) : error.retryAfter * 1000;
        if (pauseMs > this.#maxWaitMs) throw error;
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    }
  }

  #backoffMs(attempt: number): number {
    return Math.min(FIRST_PAUSE_MS * 2 ** attempt, this.#maxWaitMs) * (1 - Math.random() / 2);
  }

  async #attempt<Answer>(call: Call<Answer>, headers: Headers, body: string | null): Promise<Answer> {
    // The feed has its cursor instead. After a restore, a version would hide the news that the history was replaced.
    const sendsVersion = this.#version > 0 && call.feedWaitSeconds === undefined;
    if (sendsVersion) headers.set("Policy-Version-Min", String(this.#version));
    const { response, json } = await this.#exchange(call, { method: call.method, headers, body });
    if (!response.ok) throw readProblem(json, response.status, secondsToWait(response));
    if (call.kind !== "change" && response.headers.has("Policy-Stale") && !this.#allowStale) {
      throw new UnavailableError({ code: "stale_answer", detail: "the server has lost its database" });
    }
    const answer = call.read(json);
    this.observe(numberIn(response, "Policy-Version") ?? 0);
    return answer;
  }

  async #exchange(call: Call<unknown>, request: RequestInit): Promise<{ response: Response; json: unknown }> {
    const id = crypto.randomUUID().replaceAll("-", "");
    const headers = new Headers(request.headers);
    headers.set(ECHO, id);
    headers.set(REQUEST_ID, id);
    // A browser's `fetch` refuses to be called as a method of another object.
    const send = this.#fetch;
    const timeout = new AbortController();
    const timeoutMs = this.#timeoutMs + (call.feedWaitSeconds ?? 0) * 1000;
    const timer = setTimeout(() => timeout.abort(), timeoutMs);
    try {
      const response = await send(this.#address + call.path, {
        ...request,
        headers,
        redirect: "manual",
        signal: timeout.signal,
      });
      if (response.headers.get(ECHO) !== id) {
        await response.body?.cancel();
        throw responseToAnotherRequest(response);
      }
      return { response, json: await jsonOf(response) };
    } catch (cause) {
      if (cause instanceof CharterError) throw cause;
      const what = timeout.signal.aborted ? `no response within ${timeoutMs} ms` : "the connection failed";
      throw new UnavailableError({ code: "unreachable", detail: `${this.#address}: ${what}`, cause });
    } finally {
      clearTimeout(timer);
    }
  }
}

function responseToAnotherRequest(response: Response): UnavailableError {
  const detail =
    `the response has the status ${response.status}, but not the request's ${ECHO}: ` +
    "a proxy has responded in Charter's place, or does not pass that header unchanged";
  return badResponse(detail, response.ok ? {} : { status: response.status, retryAfter: secondsToWait(response) });
}

/** Reads `Retry-After`, which is a number of seconds or a date. A date that has passed counts as no header. */
function secondsToWait(response: Response): number | undefined {
  const remainingMs = Date.parse(response.headers.get("Retry-After") ?? "") - Date.now();
  return numberIn(response, "Retry-After") ?? (remainingMs > 0 ? Math.ceil(remainingMs / 1000) : undefined);
}

function numberIn(response: Response, header: string): number | undefined {
  const value = response.headers.get(header) ?? "";
  return /^\d{1,15}$/.test(value) ? Number(value) : undefined;
}

/** Returns null for a response without content, and `undefined` for a body that is no JSON. */
async function jsonOf(response: Response): Promise<unknown> {
  if (response.status === NO_CONTENT) return null;
  const decoder = new TextDecoder();
  const chunks: AsyncIterable<Uint8Array> | Uint8Array[] = response.body ?? [];
  let text = "";
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) throw badResponse("the response has more than 64 MiB");
    text += decoder.decode(chunk, { stream: true });
  }
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Keys that begin with the time are cheaper for Charter's database, which stores them in order. */
function newIdempotencyKey(): string {
  return `${Date.now().toString(16).padStart(12, "0")}-${crypto.randomUUID()}`;
}
