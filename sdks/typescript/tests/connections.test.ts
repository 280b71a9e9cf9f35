// What the global `fetch` does with connections differs between the versions of Node.js.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { Charter } from "../src/index.js";
import { startServer } from "./world.js";

const run = promisify(execFile);

// Node.js reads further authorities only when it starts, so a process of its own asks.
const ASK_TWICE = `
  import { once } from "node:events";
  import { Charter } from ${JSON.stringify(new URL("../src/index.js", import.meta.url))};
  const charter = new Charter({ url: process.env.URL, token: process.env.TOKEN, timeoutMs: 2000, retries: 1 });
  console.log(await charter.can("alice", "docs.doc.read", "doc:plan"));
  await once(process.stdin.resume(), "end");
  console.log(await charter.can("alice", "docs.doc.read", "doc:plan"));
  process.exit();
`;

test("a retry does not get the connection that has died", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "charter-sdk-"));
  t.after(() => rm(folder, { recursive: true }));
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem";
  const names = "-subj /CN=charter -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
  await run("openssl", `req -x509 ${key} ${names} -out certificate.pem`.split(" "), { cwd: folder });
  const certificate = join(folder, "certificate.pem");
  // The server sets itself up through its own API.
  process.env.SSL_CERT_FILE = certificate;
  const server = await startServer(`--tls-certificate=${certificate}`, `--tls-key=${join(folder, "key.pem")}`);
  t.after(server.stop);
  const sockets: Socket[] = [];
  const relay = createServer((client) => {
    const upstream = connect(Number(new URL(server.url).port), "127.0.0.1");
    sockets.push(client, upstream);
    client.pipe(upstream).pipe(client);
    for (const socket of [client, upstream]) socket.on("error", () => socket.destroy());
  }).listen(0, "127.0.0.1");
  t.after(() => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(relay, "listening");
  const url = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`;
  const env = { URL: url, TOKEN: server.token, NODE_EXTRA_CA_CERTS: certificate };

  const asking = run(process.execPath, ["--input-type=module", "--eval", ASK_TWICE], { env });
  asking.child.stdout?.once("data", () => {
    for (const socket of sockets) socket.unpipe();
    asking.child.stdin?.end();
  });

  assert.equal((await asking).stdout, "false\nfalse\n");
});

test("the caller's fetch sends the requests", async (t) => {
  const server = await startServer();
  t.after(server.stop);
  let requests = 0;
  const counting: typeof fetch = (url, request) => {
    requests += 1;
    return fetch(url, request);
  };

  assert.equal(await new Charter({ ...server, fetch: counting }).can("alice", "docs.doc.read", "doc:plan"), false);

  assert.equal(requests, 1);
});
