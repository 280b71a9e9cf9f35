import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { folderWithExample, readmeBlocks, SDK_FOLDER } from "./world.js";

// They are taken from the checkout, so that the test needs no registry.
const OTHER_PACKAGES = ["express", "drizzle-orm", "@libsql", "typescript", "@types", ".bin"];

async function shell(folder: string, script: string): Promise<string> {
  // With that variable, an inner `node --test` runs nothing.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, PATH: `${folder}/bin:${process.env.PATH ?? ""}` };
  const { stdout } = await promisify(execFile)("bash", ["-euc", script], { cwd: folder, env });
  return stdout;
}

test("the package installs alone outside the checkout, and runs the README's example", async (t) => {
  const folder = await folderWithExample();
  t.after(() => rm(folder, { recursive: true }));
  await promisify(execFile)(join(SDK_FOLDER, "check.sh"), ["package", folder]);
  await writeFile(join(folder, "package.json"), '{"type": "module"}');
  await shell(folder, "npm install --offline --no-audit --no-fund --cache cache ./charter-sdk-0.5.0.tgz");

  const installed = await readdir(join(folder, "node_modules"));
  assert.deepEqual(installed.sort(), [".package-lock.json", "charter-sdk"]);
  await shell(folder, `node -e 'import("charter-sdk"); import("charter-sdk/express"); import("charter-sdk/testing")'`);

  for (const name of OTHER_PACKAGES) {
    await symlink(join(SDK_FOLDER, "node_modules", name), join(folder, "node_modules", name));
  }
  await mkdir(join(folder, "bin"));
  if (process.env.CHARTER_PROGRAM) await symlink(process.env.CHARTER_PROGRAM, join(folder, "bin/charter"));
  const commands = (await readmeBlocks()).find((block) => block.includes("node --test"));
  assert.ok(commands);
  assert.match(await shell(folder, commands), /pass 1\n/);
});

test("`npm pack` builds the package in a fresh copy of the folder", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "charter-sdk-"));
  t.after(() => rm(folder, { recursive: true }));
  const isCommitted = (path: string) => !["build", "node_modules"].includes(basename(path));
  await cp(SDK_FOLDER, folder, { recursive: true, filter: isCommitted });

  // The cache of the checkout has the compiler, so that the test needs no registry.
  const cache = join(SDK_FOLDER, "../../target/tools/npm");
  const files = await shell(
    folder,
    `npm pack --silent --prefer-offline --cache "${cache}" && tar -tf charter-sdk-*.tgz`,
  );

  assert.match(files, /^package\/build\/src\/index\.js$/m);
});
