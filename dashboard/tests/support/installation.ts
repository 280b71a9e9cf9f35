// A real server for one test, with what it is connected to: a database, NATS, a proxy, a provider and a mail server.

import { randomBytes } from "node:crypto";
import { chmod, cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer as createHttpServer, request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { built, clockAhead, freePort, listen, Process, ROOT } from "./programs";

export const PASSWORD = "correct horse battery staple";

export interface Settings {
  store: "sqlite" | "postgres";
  /** The host of the public URL. */
  host: "127.0.0.1" | "localhost";
  /** The path below which a proxy offers the server. Without it, the browser connects directly. */
  prefix: string;
  withProvider: boolean;
  withMail: boolean;
}

export class Installation {
  /** The address of the dashboard, with a slash at its end. */
  url = "";
  issuer = "";
  agentAddress = "";
  setupCode = "";
  folder = "";
  /** The text of each e-mail that the server sent. */
  readonly mails: string[] = [];
  private port = 0;
  private minutesAhead = 0;
  private command: string[] = [];
  private readonly env: Record<string, string> = {};
  private server?: Process;
  private session = "";
  private readonly cleanups: (() => unknown)[] = [];

  get log() {
    return this.server?.output ?? "";
  }

  /** The time of the server's clock. */
  get now() {
    return Date.now() + this.minutesAhead * 60_000;
  }

  get data() {
    return join(this.folder, "data");
  }

  async start({ store, host, prefix, withProvider, withMail }: Settings) {
    this.folder = await mkdtemp(join(tmpdir(), "charter-dashboard-"));
    this.cleanups.push(() => rm(this.folder, { recursive: true }));
    this.port = await freePort();
    this.url = `http://${host}:${prefix ? await this.startProxy(prefix) : this.port}${prefix}/`;
    this.agentAddress = `127.0.0.1:${await freePort()}`;
    Object.assign(this.env, {
      CHARTER_DATA: this.data,
      CHARTER_BACKUPS: join(this.folder, "backups"),
      CHARTER_WRAPPING_KEY_FILE: "none",
      // A scheduled backup would append an event at a moment that a test can't foresee.
      CHARTER_BACKUP_EVERY: "none",
      CHARTER_LISTEN: `127.0.0.1:${this.port}`,
      CHARTER_AGENT_LISTEN: this.agentAddress,
      CHARTER_PUBLIC_URL: this.url,
    });
    if (withProvider) await this.startProvider();
    if (withMail) await this.startMailServer();
    // PostgreSQL is that of the whole run. Each test has a NATS, because the stream's name is always the same.
    const database = ["--shared-database", `dashboard_${randomBytes(8).toString("hex")}`];
    const services = [built("charter-services"), "--folder", join(this.folder, "services"), ...database, "run", "--"];
    this.command =
      store === "sqlite"
        ? [built("charter"), "serve"]
        : [...services, "sh", "-c", '"$0" system migrate && exec "$0" serve', built("charter")];
    this.cleanups.push(() => this.stopServer());
    await this.startServer();
    this.setupCode = /setup code: +(\S+)/.exec(this.log)?.[1] ?? "";
  }

  /** The server keeps further options for later starts. */
  async startServer(options: Record<string, string> = {}) {
    this.server = new Process(this.command, Object.assign(this.env, options));
    await this.server.printed("listening on");
  }

  async stopServer() {
    await this.server?.stop();
  }

  /** Keeps long work running while `steps` look at it, even on a fast machine. */
  async withSlowServer(steps: () => Promise<void>) {
    if (!this.server) throw new Error("No server runs.");
    await this.server.slowedDuring(steps);
  }

  /** Starts a server on SQLite again, as if some minutes had passed. */
  async restartLater(minutes: number, options: Record<string, string> = {}) {
    await this.stopServer();
    this.minutesAhead += minutes;
    await this.startServer({ ...options, ...clockAhead(this.minutesAhead) });
  }

  /** Starts the server again, with the decision log on. */
  async recordDecisions() {
    await this.stopServer();
    await this.startServer({ CHARTER_DECISION_DAYS: "90" });
  }

  /** Waits until the decision log has so many requests. */
  async hasRecorded(requests: number) {
    const recorded = async () => {
      const { items } = await this.api<{ items: { count: number }[] }>("GET", "/decisions");
      return items.reduce((sum, it) => sum + it.count, 0);
    };
    await expect.poll(recorded, { timeout: 90_000 }).toBe(requests);
  }

  /** Continues with a copy of the data folder of another installation on SQLite, whose administrator is `ada`. */
  async useCopyOf(data: string) {
    await this.stopServer();
    await rm(this.data, { recursive: true });
    await cp(data, this.data, { recursive: true });
    await chmod(this.data, 0o700);
    await this.startServer();
    await this.useAdministrator();
  }

  async close() {
    for (const cleanup of this.cleanups.reverse()) await cleanup();
  }

  /** Starts a program that ends with the test. */
  run(...args: ConstructorParameters<typeof Process>): Process {
    const process = new Process(...args);
    this.cleanups.push(() => process.stop());
    return process;
  }

  private startProxy(prefix: string): Promise<number> {
    const proxy = createHttpServer((incoming, outgoing) => {
      const { url = "", method, headers } = incoming;
      if (!url.startsWith(`${prefix}/`)) return void outgoing.writeHead(404).end();
      const forwarded = request(
        { host: "127.0.0.1", port: this.port, path: url.slice(prefix.length), method, headers, agent: false },
        (response) => {
          outgoing.writeHead(response.statusCode ?? 502, response.headers).flushHeaders();
          response.on("error", () => outgoing.destroy()).pipe(outgoing);
        },
      );
      forwarded.on("error", () =>
        outgoing.headersSent ? outgoing.destroy() : outgoing.writeHead(502).end("Bad Gateway"),
      );
      outgoing.on("close", () => forwarded.destroy());
      incoming.pipe(forwarded);
    });
    this.cleanups.push(() => proxy.close().closeAllConnections());
    return listen(proxy);
  }

  private async startProvider() {
    const port = await freePort();
    const file = join(this.folder, "client-secret");
    await writeFile(file, "a secret of the tests", { mode: 0o600 });
    const command = [
      "node",
      join(ROOT, "tests/tools/oidc_provider.mjs"),
      String(port),
      `${this.url}api/v1/session/oidc/callback`,
    ];
    await this.run(command, { CLIENT_SECRET: await readFile(file, "utf8") }).printed("ready");
    this.issuer = `http://127.0.0.1:${port}`;
    Object.assign(this.env, {
      CHARTER_OIDC_ISSUER: this.issuer,
      CHARTER_OIDC_CLIENT_ID: "charter",
      CHARTER_OIDC_CLIENT_SECRET_FILE: file,
      CHARTER_OIDC_NAME: "Example",
    });
  }

  private async startMailServer() {
    const server = createServer((socket) => {
      let message: string | undefined;
      socket.on("error", () => socket.destroy()).write("220 ready\r\n");
      socket.on("data", (chunk) => {
        if (message === undefined) {
          if (String(chunk).startsWith("DATA")) message = "";
          socket.write(message === "" ? "354 go on\r\n" : "250 ok\r\n");
        } else if ((message += String(chunk)).endsWith("\r\n.\r\n")) {
          this.mails.push(message.replaceAll("=\r\n", ""));
          message = undefined;
          socket.write("250 ok\r\n");
        }
      });
    });
    this.cleanups.push(() => server.close());
    Object.assign(this.env, {
      CHARTER_SMTP_URL: `smtp://127.0.0.1:${await listen(server)}`,
      CHARTER_MAIL_FROM: "charter@example.org",
    });
  }

  /** Runs the command line as the administrator, and returns what it prints. */
  commandLine(args: string[], input: string): Promise<string> {
    const env = { CHARTER_SERVER: `http://127.0.0.1:${this.port}`, CHARTER_TOKEN: this.session };
    return new Process([built("charter"), ...args], { ...env, HOME: this.folder }, input).succeeded();
  }

  /** Sends a request that has to succeed, by default as the administrator. It bypasses the browser. */
  async api<Response = { id: string }>(
    method: string,
    path: string,
    body?: unknown,
    session = this.session,
    further: Record<string, string> = {},
  ): Promise<Response> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const headers = {
      ...further,
      "if-match": "*",
      ...(body ? { "content-type": type } : {}),
      ...(session ? { authorization: `Bearer ${session}` } : {}),
    };
    const response = await fetch(`http://127.0.0.1:${this.port}/api/v1${path}`, {
      method,
      headers,
      body: JSON.stringify(body),
    });
    const text = await response.text();
    expect(response.ok, `${method} ${path}: ${text}`).toBe(true);
    return JSON.parse(text || "{}") as Response;
  }

  async signIn(username: string): Promise<string> {
    return (await this.api<{ secret: string }>("POST", "/session", { username, password: PASSWORD }, "")).secret;
  }

  /** Makes `ada` the administrator. */
  async setUp() {
    await this.api("POST", "/setup", {
      code: this.setupCode,
      username: "ada",
      display_name: "Ada",
      password: PASSWORD,
    });
    await this.useAdministrator();
  }

  async useAdministrator() {
    this.session = await this.signIn("ada");
  }

  /** Adds the example of `charter demo`. */
  async addDemo(...flags: string[]) {
    const env = {
      CHARTER_SERVER: `http://127.0.0.1:${this.port}`,
      CHARTER_TOKEN: this.session,
      CHARTER_CONFIG: join(this.folder, "cli.toml"),
    };
    await new Process([built("charter"), "demo", ...flags], env).succeeded();
  }

  /** Lets a user choose the password of the tests. */
  async givePassword(username: string) {
    const { secret } = await this.api<{ secret: string }>("POST", `/users/${username}/reset-link`);
    await this.api("POST", "/password/reset", { secret, password: PASSWORD }, "");
  }

  async allows(user: string, permission: string, object?: string): Promise<boolean> {
    return (await this.api<{ allowed: boolean }>("POST", "/check", { user, permission, object })).allowed;
  }
}
