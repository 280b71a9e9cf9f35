import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { folderWithExample, PEERS_FOLDER, readmeBlocks, SDK_FOLDER } from "./world.js";

// They are taken from the checkout, so that the test needs no registry.
const OTHER_PACKAGES = ["express", "drizzle-orm", "@libsql", "typescript", "@types", ".bin"];

async function shell(folder: string, script: string): Promise<string> {
  // With that variable, an inner `node --test` runs nothing.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, PATH: `${folder}/bin:${process.env.PATH ?? ""}` };
  const { stdout } = await promisify(execFile)("bash", ["-euc", script], { cwd: folder, env });
  return stdout;
}

const packages = await mkdtemp(join(tmpdir(), "charter-sdk-"));
after(() => rm(packages, { recursive: true }));
await promisify(execFile)(join(SDK_FOLDER, "check.sh"), ["package", packages]);

const INSTALL = `npm install --offline --no-audit --no-fund --cache cache "${packages}/charter-sdk-0.7.0.tgz"`;
const COMPILE = `"${SDK_FOLDER}/node_modules/.bin/tsc" --strict --skipLibCheck --lib es2022 --target es2022 --types node`;
// Like Jest and earlier versions of Node.js, this can't `require` an ES module.
const NODE_FOR_COMMONJS = "node --no-experimental-require-module";

async function emptyProject(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "charter-sdk-"));
  t.after(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "package.json"), "{}");
  return folder;
}

async function link(folder: string, from: string, names: string[]): Promise<void> {
  for (const name of names) await symlink(join(from, "node_modules", name), join(folder, "node_modules", name));
}

const DRIZZLES = [
  { drizzle: "oldest-drizzle", module: "node16", nodesForCommonJs: [NODE_FOR_COMMONJS, "node"] },
  // This version is only an ES module, so a CommonJS program needs a Node.js that can `require` it.
  { drizzle: "newest-drizzle", module: "nodenext", nodesForCommonJs: ["node"] },
];

for (const { drizzle, module, nodesForCommonJs } of DRIZZLES) {
  test(`the package installs and filters beside the ${drizzle}, as CommonJS and as an ES module`, async (t) => {
    const folder = await emptyProject(t);
    const source = join(PEERS_FOLDER, "node_modules", drizzle);
    const { version } = JSON.parse(await readFile(join(source, "package.json"), "utf8")) as { version: string };
    await writeFile(join(folder, "package.json"), JSON.stringify({ dependencies: { "drizzle-orm": version } }));
    await shell(folder, `mkdir node_modules && cp -R "${source}" node_modules/drizzle-orm && ${INSTALL}`);

    await link(folder, SDK_FOLDER, ["pg", "sql.js", "@types"]);
    for (const name of ["app.cts", "app.mts"]) await cp(join(PEERS_FOLDER, "with-drizzle.ts"), join(folder, name));
    await shell(folder, `${COMPILE} --module ${module} app.cts app.mts >&2`);
    for (const command of [...nodesForCommonJs.map((node) => `${node} app.cjs`), "node app.mjs"]) {
      assert.equal(await shell(folder, command), "[[1,3],[1,3]]\n", command);
    }
  });
}

test("a CommonJS project gets every entry with its types, which fit those of Prisma", async (t) => {
  const folder = await emptyProject(t);
  await shell(folder, INSTALL);
  await link(folder, SDK_FOLDER, ["@types"]);
  await link(folder, PEERS_FOLDER, ["@prisma"]);
  await cp(join(PEERS_FOLDER, "with-prisma.ts"), join(folder, "app.ts"));
  const printed = await shell(folder, `${COMPILE} --module commonjs app.ts >&2 && ${NODE_FOR_COMMONJS} app.js`);
  assert.equal(printed, "Charter,createGuard,prismaFilter,startDevServer\n");
  const comparison = 'import("charter-sdk").then((sdk) => console.log(sdk.Filter === require("charter-sdk").Filter))';
  assert.equal(await shell(folder, `node -e '${comparison}'`), "true\n");
});

test("the package installs alone outside the checkout, and runs the README's example", async (t) => {
  const folder = await folderWithExample();
  t.after(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "package.json"), '{"type": "module"}');
  await shell(folder, INSTALL);

  const installed = await readdir(join(folder, "node_modules"));
  assert.deepEqual(installed.sort(), [".package-lock.json", "charter-sdk"]);
  await shell(folder, `node -e 'import("charter-sdk"); import("charter-sdk/express"); import("charter-sdk/testing")'`);

  await link(folder, SDK_FOLDER, OTHER_PACKAGES);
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
  assert.match(files, /^package\/build\/commonjs\/package\.json$/m);
});
