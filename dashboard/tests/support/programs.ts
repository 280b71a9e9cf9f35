// The programs that the tests run, and their processes.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { delimiter, join, resolve } from "node:path";
import { expect } from "@playwright/test";

export const ROOT = resolve(import.meta.dirname, "../../..");

/** Returns the path of a program that `make test` has built. */
export const built = (name: string) => resolve(ROOT, process.env.CARGO_TARGET_DIR ?? "target", "debug", name);

export function findChromium(): string | undefined {
  const folders = (process.env.PATH ?? "").split(delimiter);
  const candidates = ["chromium", "chromium-browser", "google-chrome"].flatMap((name) =>
    folders.map((folder) => join(folder, name)),
  );
  return process.env.CHARTER_TEST_CHROMIUM ?? candidates.find(existsSync);
}

export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Returns a port below those that the system hands out, so that no connection takes it meanwhile. */
export async function freePort(): Promise<number> {
  for (;;) {
    const [port, server] = [20_000 + Math.floor(Math.random() * 10_000), createServer()];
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
  private readonly child: ChildProcess;
  private readonly ended: Promise<unknown>;

  constructor([program = "", ...args]: string[], env: Record<string, string> = {}, input = "") {
    this.child = spawn(program, args, { env: { ...process.env, ...env }, cwd: ROOT, detached: true });
    for (const stream of [this.child.stdout, this.child.stderr])
      stream?.on("data", (chunk) => (this.output += String(chunk)));
    this.ended = once(this.child, "close");
    this.child.stdin?.end(input || undefined);
  }

  async printed(text: string) {
    await expect.poll(() => this.output, { timeout: 90_000, intervals: [50] }).toContain(text);
  }

  async succeeded(): Promise<string> {
    await this.ended;
    expect(this.child.exitCode, this.output).toBe(0);
    return this.output;
  }

  /** Ends the process with its children. */
  async stop() {
    if (this.child.pid && this.child.exitCode === null && this.child.signalCode === null)
      process.kill(-this.child.pid, "SIGTERM");
    await this.ended;
  }
}
