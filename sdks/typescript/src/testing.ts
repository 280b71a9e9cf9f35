import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { FolderKey } from "./types.js";

const START_MS_MAX = 60_000;
const RESET_MS_MAX = 60_000;
const STOP_MS_MAX = 10_000;
const ERROR_CHARS_MAX = 4096;

/** What to start. */
export interface DevServerOptions {
  /** The path of the catalog file. */
  catalog: string;
  /** The program. The default is the variable `CHARTER_PROGRAM`, or else `charter` on the `PATH`. */
  program?: string;
  /** Further flags of `charter serve`. */
  flags?: readonly string[];
}

/** A real server with an integration and no other data. Pass it to `new Charter(…)`. */
export interface DevServer {
  url: string;
  token: string;
  /** The integration's folder, such as `folder:docs`. */
  folder: FolderKey;
  /** The session of an administrator, for what an integration may not do. */
  adminToken: string;
  /** Empties the application for the next test. Its catalog, its token and your clients keep working. */
  reset: () => Promise<void>;
  /** Ends the server, which deletes its data. */
  stop: () => Promise<void>;
}

interface Announcement {
  url: string;
  token: string;
  folder: FolderKey;
  admin_token: string;
}

/** Starts `charter serve --dev` on a free port, and waits until it is ready. */
export async function startDevServer(options: DevServerOptions): Promise<DevServer> {
  const program = options.program ?? process.env.CHARTER_PROGRAM ?? "charter";
  const child = spawn(program, ["serve", "--dev", `--catalog=${options.catalog}`, ...(options.flags ?? [])]);
  const closed = new Promise((resolve) => child.once("close", resolve));
  const terminate = () => child.kill();
  process.once("exit", terminate);

  const stop = async () => {
    process.off("exit", terminate);
    terminate();
    const timer = setTimeout(() => child.kill("SIGKILL"), STOP_MS_MAX);
    await closed;
    clearTimeout(timer);
  };

  try {
    const { url, token, folder, admin_token } = JSON.parse(await firstLine(child)) as Announcement;
    return { url, token, folder, adminToken: admin_token, reset: () => reset(url, token), stop };
  } catch (cause) {
    await stop();
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new Error(`\`${program} serve --dev\` did not start: ${reason}`, { cause });
  }
}

async function reset(url: string, token: string): Promise<void> {
  const headers = { Authorization: `Bearer ${token}` };
  const response = await fetch(`${url}/dev/reset`, {
    method: "POST",
    headers,
    signal: AbortSignal.timeout(RESET_MS_MAX),
  });
  if (response.status !== 204) {
    throw new Error(`Charter did not reset the application: ${response.status} ${await response.text()}`);
  }
}

async function firstLine(child: ChildProcessWithoutNullStreams): Promise<string> {
  let errors = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (errors = (errors + text).slice(-ERROR_CHARS_MAX)));
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Error(`it was not ready within ${START_MS_MAX} ms`)), START_MS_MAX);
      createInterface(child.stdout).once("line", resolve);
      child.once("error", (cause) =>
        reject(new Error(`${cause.message}. Install it, or set CHARTER_PROGRAM`, { cause })),
      );
      child.once("close", () => reject(new Error(errors.trim() || "it ended")));
    });
  } finally {
    clearTimeout(timer);
  }
}
