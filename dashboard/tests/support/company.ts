// The data folder of an installation with the made-up company. It is built once, and each test gets a copy.

import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { Installation } from "./installation";
import { built, ROOT } from "./programs";

const KEPT = join(ROOT, "target/dashboard-company");
/** Its requests and some of its grants end, so an older folder would be another company. */
const AGE_MILLISECONDS_MAX = 3_600_000;

/** Returns the folder that the current program has built within the last hour, and builds it if there is none. */
export async function companyData(): Promise<string> {
  await mkdir(KEPT, { recursive: true });
  for (const name of await readdir(KEPT)) {
    const { mtimeMs } = await stat(join(KEPT, name));
    if (Date.now() - mtimeMs > AGE_MILLISECONDS_MAX) await rm(join(KEPT, name), { recursive: true, force: true });
  }
  const folder = join(KEPT, String((await stat(built("charter"))).mtimeMs));
  if (existsSync(folder)) return join(folder, "data");

  const site = new Installation();
  const unfinished = await mkdtemp(`${folder}-`);
  try {
    await site.start({ store: "sqlite", host: "127.0.0.1", prefix: "", withProvider: false, withMail: false });
    await site.setUp();
    await site.addDemo("--company");
    // A search waits for the tables, so the copies start with complete ones.
    await site.api("GET", "/objects?q=lobby&limit=1");
    await site.stopServer();
    await cp(site.data, join(unfinished, "data"), { recursive: true });
    // Another run may have been faster.
    if (!existsSync(folder)) await rename(unfinished, folder);
  } finally {
    await site.close();
    await rm(unfinished, { recursive: true, force: true });
  }
  return join(folder, "data");
}
