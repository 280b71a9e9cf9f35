// Sends each kind of request for one caller: the application itself, or the application acting for a user.

import { type Page, readJson, readResults } from "./responses.js";
import type { Call, Transport } from "./transport.js";
import type { ChangeResult, Method } from "./types.js";

export const PAGE_ROWS = 500;

export interface ApplyOptions {
  dryRun?: boolean | undefined;
  /** The application's own check, which takes the place of Charter's guards. */
  check?: { permission: string; object: string };
}

export class Caller {
  constructor(
    readonly transport: Transport,
    /** The user who is acted for. */
    readonly user?: string,
  ) {}

  asApplication(): Caller {
    return new Caller(this.transport);
  }

  get<Answer>(path: string, read: (body: unknown) => Answer): Promise<Answer> {
    return this.transport.send({ method: "GET", path, kind: "question", actingFor: this.user, read });
  }

  ask<Answer>(path: string, body: unknown, read: (body: unknown) => Answer): Promise<Answer> {
    return this.transport.send({ method: "POST", path, kind: "question", actingFor: this.user, body, read });
  }

  change<Answer>(call: Omit<Call<Answer>, "kind" | "actingFor">): Promise<Answer> {
    return this.transport.send({ ...call, kind: "change", actingFor: this.user });
  }

  /** Calls a route that the SDK doesn't know. A POST may be a question or a change. */
  request(method: Method, path: string, body: unknown): Promise<unknown> {
    const kind = method === "GET" ? "question" : "either";
    const overwrites = method !== "GET" && method !== "PUT";
    return this.transport.send({ method, path, kind, body, overwrites, actingFor: this.user, read: readJson });
  }

  apply(changes: readonly unknown[], options: ApplyOptions = {}): Promise<ChangeResult[]> {
    const body = { check: options.check, changes, dry_run: options.dryRun };
    const count = changes.length;
    return this.change({ method: "POST", path: "changes", body, read: (answer) => readResults(answer, count) });
  }

  async *rows<Row>(
    route: string,
    parameters: Record<string, string>,
    read: (body: unknown) => Page<Row>,
  ): AsyncGenerator<Row, void> {
    const query = new URLSearchParams({ ...parameters, limit: String(PAGE_ROWS) });
    for (;;) {
      const page = await this.get(`${route}?${query.toString()}`, read);
      yield* page.items;
      if (page.next === undefined) return;
      query.set("cursor", page.next);
    }
  }
}
