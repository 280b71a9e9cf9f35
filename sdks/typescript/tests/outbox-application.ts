// The application of examples/outbox.ts, on a schema and a Charter of its own, with its transactions.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { TestContext } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { and, eq } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { bigserial, integer, pgTable, text } from "drizzle-orm/pg-core";
import pg from "pg";
import { outboxOptions, TABLES } from "../examples/outbox.js";
import { Charter, Outbox, type OutboxKey } from "../src/index.js";
import type { DevServer } from "../src/testing.js";
import { startTracker } from "./world.js";

export const READ = "tracker.organisation.read";
export const ADMINISTER = "core.grant.manage";

const POLLS_MAX = 3000;
const OUTBOX_LOCKS = "FROM pg_locks WHERE locktype = 'advisory' AND objid = 'charter_outbox'::regclass::oid";

const charterOutbox = pgTable("charter_outbox", { id: bigserial({ mode: "number" }), key: text().notNull() });
const users = pgTable("users", { id: text() });
const organisations = pgTable("organisations", { id: integer() });
const members = pgTable("members", { organisation: integer(), user: text(), role: text() });

type Library = "pg" | "drizzle";

interface Transaction {
  /** Adds a user to an organisation, which is created if need be. */
  signUp(user: string, organisation: number, role: string): Promise<void>;
  setRole(user: string, organisation: number, role: string): Promise<void>;
  removeMember(user: string, organisation: number): Promise<void>;
}

function withPg(client: pg.PoolClient): Transaction {
  const mark = (key: string) => client.query("INSERT INTO charter_outbox (key) VALUES ($1)", [key]);
  return {
    async signUp(user, organisation, role) {
      await client.query("INSERT INTO users VALUES ($1)", [user]);
      await client.query("INSERT INTO organisations VALUES ($1) ON CONFLICT DO NOTHING", [organisation]);
      await client.query("INSERT INTO members VALUES ($1, $2, $3)", [organisation, user, role]);
      await mark(`organisation:${organisation}`);
      await mark(`user:${user}`);
    },
    async setRole(user, organisation, role) {
      const update = 'UPDATE members SET role = $3 WHERE organisation = $1 AND "user" = $2';
      await client.query(update, [organisation, user, role]);
      await mark(`organisation:${organisation}`);
    },
    async removeMember(user, organisation) {
      await client.query('DELETE FROM members WHERE organisation = $1 AND "user" = $2', [organisation, user]);
      await mark(`organisation:${organisation}`);
    },
  };
}

function withDrizzle(tx: Pick<NodePgDatabase, "insert" | "update" | "delete">): Transaction {
  const mark = (key: string) => tx.insert(charterOutbox).values({ key });
  const isMember = (user: string, organisation: number) =>
    and(eq(members.organisation, organisation), eq(members.user, user));
  return {
    async signUp(user, organisation, role) {
      await tx.insert(users).values({ id: user });
      await tx.insert(organisations).values({ id: organisation }).onConflictDoNothing();
      await tx.insert(members).values({ organisation, user, role });
      await mark(`organisation:${organisation}`);
      await mark(`user:${user}`);
    },
    async setRole(user, organisation, role) {
      await tx.update(members).set({ role }).where(isMember(user, organisation));
      await mark(`organisation:${organisation}`);
    },
    async removeMember(user, organisation) {
      await tx.delete(members).where(isMember(user, organisation));
      await mark(`organisation:${organisation}`);
    },
  };
}

/** Holds up each caller that reaches it, until the test opens it. */
export class Gate {
  open: () => void = () => undefined;
  #reach: () => void = () => undefined;
  readonly #opened = new Promise<void>((resolve) => (this.open = resolve));
  readonly reached = new Promise<void>((resolve) => (this.#reach = resolve));

  pass(): Promise<void> {
    this.#reach();
    return this.#opened;
  }
}

class Application {
  readonly charter: Charter;
  readonly gates: Gate[] = [];
  isCharterDown = false;

  constructor(
    server: DevServer,
    readonly pool: pg.Pool,
    readonly library: Library,
  ) {
    const send: typeof fetch = (url, request) =>
      this.isCharterDown ? Promise.reject(new TypeError("fetch failed")) : fetch(url, request);
    this.charter = new Charter({ ...server, maxWaitMs: 0, fetch: send });
  }

  /** Returns an outbox that shares only the database with the others. It passes the gate after each `read`. */
  newOutbox(afterRead?: Gate): Outbox {
    if (afterRead) this.gates.push(afterRead);
    const options = outboxOptions(this.pool);
    async function* read(key: OutboxKey) {
      yield* await options.read(key);
      await afterRead?.pass();
    }
    return new Outbox(this.charter, { ...options, read });
  }

  async transaction(work: (tx: Transaction) => Promise<void>): Promise<void> {
    if (this.library === "drizzle") return drizzle(this.pool).transaction((tx) => work(withDrizzle(tx)));
    const client = await this.pool.connect();
    try {
      await client.query("BEGIN");
      await work(withPg(client));
      await client.query("COMMIT");
    } catch (error) {
      await client.query("ROLLBACK");
      throw error;
    } finally {
      client.release();
    }
  }

  async marks(): Promise<string[]> {
    const { rows } = await this.pool.query<{ key: string }>("SELECT key FROM charter_outbox ORDER BY key");
    return rows.map((row) => row.key);
  }

  async untilWaitingForLock(): Promise<void> {
    for (let poll = 0; poll < POLLS_MAX; poll++) {
      const { rowCount } = await this.pool.query(`SELECT ${OUTBOX_LOCKS} AND NOT granted`);
      if (rowCount === 1) return;
      await pause(10);
    }
    assert.fail("no deliverer waits for the lock");
  }

  async disconnectHolderOfLock(): Promise<void> {
    const { rowCount } = await this.pool.query(`SELECT pg_terminate_backend(pid) ${OUTBOX_LOCKS} AND granted`);
    assert.equal(rowCount, 1);
  }
}

export async function openApplication(t: TestContext, library: Library): Promise<Application> {
  const connectionString = process.env.CHARTER_TEST_POSTGRES_URL;
  assert.ok(connectionString, "CHARTER_TEST_POSTGRES_URL names no PostgreSQL");
  const schema = `outbox_${randomUUID().replaceAll("-", "")}`;
  const pool = new pg.Pool({ connectionString, options: `-c search_path=${schema}`, max: 4 });
  const { server } = await startTracker(t);
  const application = new Application(server, pool, library);
  t.after(async () => {
    // After a failed assertion, a deliverer may still wait with its connection.
    for (const gate of application.gates) gate.open();
    await pool.query(`DROP SCHEMA ${schema} CASCADE`);
    await pool.end();
  });
  await pool.query(`CREATE SCHEMA ${schema}; ${TABLES}`);
  return application;
}
