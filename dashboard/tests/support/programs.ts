// The programs that the tests run, and their processes.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { delimiter, join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { expect } from "@playwright/test";

export const ROOT = resolve(import.meta.dirname, "../../..");

/** Returns the path of a program that `make programs` has built. */
export const built = (name: string) => resolve(ROOT, process.env.CARGO_TARGET_DIR ?? "target", "debug", name);

function findOnPath(names: string[]): string | undefined {
  const folders = (process.env.PATH ?? "").split(delimiter);
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

export const findChromium = () =>
  process.env.CHARTER_TEST_CHROMIUM ?? findOnPath(["chromium", "chromium-browser", "google-chrome"]);

export const findFirefox = () => process.env.CHARTER_TEST_FIREFOX ?? findOnPath(["firefox-esr"]);

/** Returns the variables with which libfaketime shifts the clock of a program. */
export function clockAhead(minutes: number): Record<string, string> {
  const unpacked = join(ROOT, "target/tools/faketime/libfaketimeMT.so.1");
  const library = existsSync(unpacked)
    ? unpacked
    : execFileSync("faketime", ["-m", "now", "printenv", "LD_PRELOAD"], { encoding: "utf8" }).trim();
  return { LD_PRELOAD: library, FAKETIME: `+${minutes}m`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
}

export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

const PORTS_OF_WORKER = 500;
let triedPorts = Math.floor(Math.random() * PORTS_OF_WORKER);

/**
 * Returns a port that stays free until its server starts. Each worker has a range of its own, below those in which
 * `charter-services` and the system choose, and takes its ports in turn. Browsers refuse some ports up to 10080.
 */
export async function freePort(): Promise<number> {
  const first = 11_000 + Number(process.env.TEST_PARALLEL_INDEX ?? 0) * PORTS_OF_WORKER;
  for (;;) {
    const port = first + (triedPorts++ % PORTS_OF_WORKER);
    const server = createServer();
    const isFree = await new Promise((resolve) =>
      server.once("error", () => resolve(false)).listen(port, "127.0.0.1", () => resolve(true)),
    );
    if (!isFree) continue;
    await once(server.close(), "close");
    return port;
  }
}

export class Process {
  output = "";
  private hasEnded = false;
  private readonly child: ChildProcess;
  private readonly ended: Promise<unknown>;

  constructor([program = "", ...args]: string[], env: Record<string, string> = {}, input = "") {
    this.child = spawn(program, args, { env: { ...process.env, ...env }, cwd: ROOT, detached: true });
    for (const stream of [this.child.stdout, this.child.stderr])
      stream?.on("data", (chunk) => (this.output += String(chunk)));
    this.ended = once(this.child, "close").then(() => (this.hasEnded = true));
    this.child.stdin?.end(input || undefined);
  }

  /** Waits for a text. Fails as soon as the process has ended without it. */
  async printed(text: string) {
    const isSettled = () => this.hasEnded || this.output.includes(text);
    const deadline = Date.now() + 90_000;
    while (!isSettled() && Date.now() < deadline) await setTimeout(50);
    if (this.output.includes(text)) return;
    throw new Error(`The process ${this.hasEnded ? "ended" : "hangs"} without printing "${text}":\n${this.output}`);
  }

  async succeeded(): Promise<string> {
    await this.ended;
    expect(this.child.exitCode, this.output).toBe(0);
    return this.output;
  }

  /** Lets the process run for only a fifth of the time, until `steps` are done. */
  async slowedDuring(steps: () => Promise<void>) {
    const done = new AbortController();
    const slowing = async () => {
      while (!done.signal.aborted) {
        this.child.kill("SIGSTOP");
        await setTimeout(80);
        this.child.kill("SIGCONT");
        await setTimeout(20);
      }
    };
    await Promise.all([slowing(), steps().finally(() => done.abort())]);
  }

  /** Ends the process with its children. */
  async stop() {
    if (this.child.pid && this.child.exitCode === null && this.child.signalCode === null)
      process.kill(-this.child.pid, "SIGTERM");
    await this.ended;
  }
}
