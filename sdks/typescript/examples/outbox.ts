// An application whose PostgreSQL has the members and their roles. The outbox brings each commit to Charter.

import type { Pool } from "pg";
import type { Change, OutboxKey, OutboxOptions } from "../src/index.js";

export const TABLES = `
  CREATE TABLE charter_outbox (id bigserial PRIMARY KEY, key text NOT NULL);
  CREATE INDEX ON charter_outbox (key);
  CREATE TABLE users (id text PRIMARY KEY);
  CREATE TABLE organisations (id integer PRIMARY KEY);
  CREATE TABLE members (
    organisation integer REFERENCES organisations ON DELETE CASCADE,
    "user" text REFERENCES users ON DELETE CASCADE,
    role text NOT NULL,
    PRIMARY KEY (organisation, "user")
  )`;

/** Pass the result to `new Outbox(charter, …)`. */
export function outboxOptions(pool: Pool): OutboxOptions {
  function read(key: OutboxKey): Promise<Change[]> {
    const id = key.slice(key.indexOf(":") + 1);
    return key.startsWith("user:") ? readUser(pool, id) : readOrganisation(pool, id);
  }
  return { pool, read, kinds: ["member", "grant"] };
}

async function readUser(pool: Pool, id: string): Promise<Change[]> {
  const { rowCount } = await pool.query("SELECT FROM users WHERE id = $1", [id]);
  if (rowCount === 0) return [{ user: { external_id: id, erase: true }, remove: true }];
  return [{ user: { external_id: id } }];
}

async function readOrganisation(pool: Pool, id: string): Promise<Change[]> {
  const customer = { type: "organisation", external_id: id };
  const { rowCount } = await pool.query("SELECT FROM organisations WHERE id = $1", [id]);
  if (rowCount === 0) return [{ customer, remove: true }];

  const home = `organisation:${id}` as const;
  const items: Change[] = [{ customer: { ...customer, parent: "folder:tracker" } }];
  const query = 'SELECT "user", role FROM members WHERE organisation = $1';
  for (const { user, role } of (await pool.query<{ user: string; role: string }>(query, [id])).rows) {
    items.push({ member: { customer: home, user } }, { grant: { subject: `user:${user}`, scope: home, role } });
  }
  return items;
}
