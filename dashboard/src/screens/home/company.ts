// Sends the requests that the server offers for its made-up company, as `charter demo --company` does.

import { problemOf, read, send, sendAs } from "../../api/client";
import { get, post, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { errorMessage } from "../../components/states";
import { t } from "../../i18n/texts";

/** Browsers open six connections to a server, and the page needs some for itself. */
const CONCURRENT_REQUESTS = 4;
/** How often a request is tried while the server's rate limit refuses it, once a second. */
const TRIES_MAX = 60;

const randomText = () => crypto.getRandomValues(new Uint32Array(5)).join("-");

/** One attempt to create the company. After a failure, `run` continues where it stopped. */
export class CompanyLoader {
  private plan?: Schema<"DemoPlan">;
  private readonly sent = new Set<Schema<"DemoRequest">>();
  /** The tokens of the applications that exist already. */
  private readonly tokens = new Map<Schema<"DemoApplication">, string>();
  /** With it, a request whose response was lost changes nothing again. */
  private readonly key = randomText();

  /** Returns a sentence for each open request that had to be left out. */
  async run(report: (done: number, total: number) => void): Promise<string[]> {
    if (!this.plan) await refuseUnlessEmpty();
    this.plan ??= await read(get("/demo/company"));
    for (const application of this.plan.applications ?? []) await this.createApplication(application);
    const total = this.plan.stages.flatMap((stage) => stage.requests).length;
    for (const [number, { concurrent, requests }] of this.plan.stages.entries()) {
      const waiting = [...requests.entries()].filter(([, request]) => !this.sent.has(request));
      const failures: unknown[] = [];
      const work = async () => {
        for (let next = waiting.shift(); next && failures.length === 0; next = waiting.shift()) {
          const [index, request] = next;
          await sendPatiently(request, `${this.key}-${number}-${index}`);
          report(this.sent.add(request).size, total);
        }
      };
      const workers = Array.from({ length: concurrent ? CONCURRENT_REQUESTS : 1 }, work);
      await Promise.all(workers.map((worker) => worker.catch((error: unknown) => failures.push(error))));
      if (failures.length > 0) throw failures[0];
    }
    const leftOut: string[] = [];
    for (const escalation of this.plan.escalations) {
      // An installation may allow no passwords. The company is of use without its open requests.
      await askAsRequester(escalation).catch((error: unknown) =>
        leftOut.push(`${t("The request of {user} is left out.", { user: escalation.user })} ${errorMessage(error)}`),
      );
    }
    return leftOut;
  }

  /** The changes state what shall exist, so sending them again after a failure changes nothing. */
  private async createApplication(application: Schema<"DemoApplication">) {
    const create = async () => (await send(post("/integrations", { body: application.request }))).response.secret;
    const token = this.tokens.get(application) ?? (await create());
    this.tokens.set(application, token);
    for (const body of application.changes) await sendAs(token, { method: "POST", path: "/api/v1/changes", body });
  }
}

async function refuseUnlessEmpty() {
  const lists = await Promise.all([
    read(get("/groups", { query: { limit: 1 } })),
    read(get("/objects", { query: { limit: 1 } })),
    read(get("/permissions", { query: { namespace: "minecraft", limit: 1 } })),
  ]);
  if (lists.some((list) => list.items?.length))
    throw new Error(
      t("This installation has groups, objects or the catalog “minecraft”. The company needs a new installation."),
    );
}

async function sendPatiently({ method, path, body }: Schema<"DemoRequest">, idempotencyKey: string) {
  for (let tries = 1; ; tries++) {
    try {
      await send({ method, path: `/api/v1${path}`, body }, { idempotencyKey });
      return;
    } catch (error) {
      if (problemOf(error)?.status !== 429 || tries === TRIES_MAX) throw error;
      await new Promise((resume) => setTimeout(resume, 1_000));
    }
  }
}

/** Users can only ask for themselves. So this signs in as the requester, with a random password that it forgets. */
async function askAsRequester({ user, request }: Schema<"DemoEscalation">) {
  const link = (await send(post("/users/{id}/reset-link", { path: { id: user } }))).response;
  const password = randomText();
  await sendAs(undefined, post("/password/reset", { body: { secret: link.secret ?? "", password } }));
  const session = await sendAs(undefined, post("/session", { body: { username: user, password } }));
  try {
    await sendAs(session.secret ?? "", post("/escalations", { body: request }));
  } finally {
    await sendAs(session.secret ?? "", remove("/session"));
  }
}
