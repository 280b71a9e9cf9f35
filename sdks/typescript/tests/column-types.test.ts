// Whatever types the columns have, a list has exactly the right rows or fails.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { after, test } from "node:test";
import * as mysqlCore from "drizzle-orm/mysql-core";
import * as pgCore from "drizzle-orm/pg-core";
import * as sqliteCore from "drizzle-orm/sqlite-core";
import { drizzleFilter } from "../src/drizzle.js";
import { type Dialect, Filter, type KeyType, sqlFilter } from "../src/index.js";
import { openServers, type Server } from "./servers.js";
import { SDK_FOLDER } from "./world.js";

interface Table {
  name: string;
  id_type: KeyType;
  folder_type: KeyType;
  works: boolean;
  before: string[];
  after: string[];
  lists: { top: boolean; parents: string[]; allow: string[]; deny: string[]; selected: number[]; others: number[] }[];
}

type Adapter = (filter: Filter, table: Table, dialect: Dialect) => { text: string; values: string[] };

const printed = execFileSync("python3", [join(SDK_FOLDER, "../cases/columns.py")], { maxBuffer: 2 ** 24 });
const CASES = JSON.parse(printed.toString()) as Record<string, { before: string[]; tables: Table[] }>;
const servers = await openServers();
after(async () => {
  for (const server of servers) await server.close();
});

const plainSql: Adapter = (filter, table, dialect) => {
  const types = { idType: table.id_type, keyTypes: { folder: table.folder_type } };
  return sqlFilter(filter, { dialect, id: "id", folder: "folder_id", private: "is_private", ...types });
};

const drizzle: Adapter = (filter, table, dialect) => {
  const typed = (type: string) => ({ dataType: () => type });
  const { id_type: idType, folder_type: folderType } = table;
  const { columns, compiler } = {
    postgresql: {
      columns: pgCore.pgTable("unusual", {
        id: pgCore.customType(typed(idType))(),
        folder: pgCore.customType(typed(folderType))("folder_id"),
        private: pgCore.boolean("is_private"),
      }),
      compiler: new pgCore.PgDialect(),
    },
    sqlite: {
      columns: sqliteCore.sqliteTable("unusual", {
        id: sqliteCore.customType(typed(idType))(),
        folder: sqliteCore.customType(typed(folderType))("folder_id"),
        private: sqliteCore.integer("is_private", { mode: "boolean" }),
      }),
      compiler: new sqliteCore.SQLiteSyncDialect(),
    },
    mysql: {
      columns: mysqlCore.mysqlTable("unusual", {
        id: mysqlCore.customType(typed(idType))(),
        folder: mysqlCore.customType(typed(folderType))("folder_id"),
        private: mysqlCore.boolean("is_private"),
      }),
      compiler: new mysqlCore.MySqlDialect(),
    },
  }[dialect];
  const query = compiler.sqlToQuery(drizzleFilter(filter, columns));
  return { text: query.sql, values: query.params.map(String) };
};

async function checkLists(server: Server, table: Table, adapter: Adapter): Promise<void> {
  for (const list of table.lists) {
    const filter = new Filter({ ...list, all: false, complete: true, policyVersion: 1, validUntil: undefined });
    for (const [operator, expected] of Object.entries({ "": list.selected, NOT: list.others })) {
      let rows;
      try {
        const { text, values } = adapter(filter, table, server.dialect);
        // The comment keeps the driver from reusing a statement that it has prepared for a table with other types.
        const query = `SELECT n AS id FROM unusual WHERE ${operator} ${text} ORDER BY n /* ${table.name} */`;
        rows = await server.query(query, values);
      } catch (failure) {
        if (table.works) throw new Error(table.name, { cause: failure });
        continue;
      }
      assert.deepEqual(
        rows.map((row) => row.id),
        expected,
        `${table.name}: ${JSON.stringify(list)}`,
      );
    }
  }
}

for (const server of servers) {
  test(`each list is exact or fails on ${server.name}`, async () => {
    const cases = CASES[server.name.toLowerCase()];
    assert.ok(cases);
    for (const statement of cases.before) await server.query(statement);
    for (const table of cases.tables) {
      for (const statement of table.before) await server.query(statement);
      await checkLists(server, table, plainSql);
      await checkLists(server, table, drizzle);
      for (const statement of table.after) await server.query(statement);
    }
  });
}
