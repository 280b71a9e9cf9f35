// What the tests share: the README's files, and a server with its catalog.

import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { Charter } from "../src/index.js";
import { type DevServer, startDevServer } from "../src/testing.js";

export const SDK_FOLDER = fileURLToPath(new URL("../..", import.meta.url));
export const PEERS_FOLDER = join(SDK_FOLDER, "tests/peers");

export async function readmeBlocks(): Promise<string[]> {
  const readme = await readFile(join(SDK_FOLDER, "README.md"), "utf8");
  return Array.from(readme.matchAll(/^```\w+\n(.*?)^```$/gms), (match) => match[1] ?? "");
}

/** Writes each block of the README that begins with a file's name into a new folder. */
export async function folderWithExample(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "charter-sdk-"));
  for (const block of await readmeBlocks()) {
    const name = /^(?:\/\/|#) ([\w.]+)\n/.exec(block)?.[1];
    if (name !== undefined) await writeFile(join(folder, name), block);
  }
  return folder;
}

export async function startServer(...flags: string[]): Promise<DevServer> {
  const folder = await folderWithExample();
  try {
    return await startDevServer({ catalog: join(folder, "docs.yaml"), flags });
  } finally {
    await rm(folder, { recursive: true });
  }
}

export async function collect<Row>(rows: AsyncIterable<Row>): Promise<Row[]> {
  const collected = [];
  for await (const row of rows) collected.push(row);
  return collected;
}

/** Starts a server with the catalog and the roles of the example, whose customers are organisations. */
export async function startTracker(t: TestContext): Promise<{ server: DevServer; charter: Charter }> {
  const catalog = join(SDK_FOLDER, "../../examples/customers/catalog.yaml");
  const server = await startDevServer({ catalog });
  t.after(server.stop);
  const charter = new Charter(server).withCustomerType("organisation");
  await charter.applyCatalog(await readFile(catalog));
  return { server, charter };
}
