// Nodes and their agents, with the servers that run on them.

import { post, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field } from "../../components/form";
import { Table } from "../../components/layout";
import { Loaded } from "../../components/states";
import { fullTime, shortTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { Overviews } from "../modules/Overviews";
import { useAgents } from "./status";
import { SystemHeading } from "./SystemHeading";

const AGENT_STATES: Record<Schema<"AgentStatus">, string> = {
  pending: t("Waits for its node"),
  connected: t("Connected"),
  offline: t("Offline"),
  suspended: t("Suspended"),
  expired: t("Expired"),
  revoked: t("Revoked"),
};

type Agent = Schema<"Agent">;

function Enroll() {
  return (
    <Change
      label={t("Enroll a node")}
      main
      title={t("Enroll a node")}
      submit={t("Make its token")}
      done={t("The node can enroll now.")}
      preview="none"
      required={["name"]}
      fields={<Field name="name" label={t("Name")} placeholder="eu-1" />}
      request={({ name }) => post("/agents", { body: { name } })}
      secret={({ secret, address, agent }) => ({
        label: t("Token"),
        text: secret,
        about: address
          ? rich("On the node, run {command} and paste this token. It works once, until {time}.", {
              command: <code>{`charter-agent enroll --server ${address}`}</code>,
              time: fullTime(agent.token_expires_at ?? ""),
            })
          : rich(
              "This server takes no agents yet. Start it with {flag}, then run {command} on the node and paste this token.",
              { flag: <code>{"--agent-listen"}</code>, command: <code>{"charter-agent enroll"}</code> },
            ),
      })}
    />
  );
}

function AgentActions({ agent: { id, name, status } }: { agent: Agent }) {
  const caller = useCaller();
  const path = { id };
  const isEnrolled = status === "connected" || status === "offline";
  return (
    <>
      {isEnrolled && caller.can("core.agent.enroll") && (
        <Change
          label={t("Rotate key")}
          of={name}
          title={t("Rotate the key of {name}", { name })}
          about={t("The agent makes a new key as soon as it is connected.")}
          done={t("The node is asked for a new key.")}
          preview="none"
          request={() => post("/agents/{id}/rotate", { path })}
        />
      )}
      {caller.can("core.agent.revoke") &&
        (status === "revoked" ? (
          <Change
            label={t("Remove")}
            of={name}
            title={t("Remove {name}", { name })}
            about={t("Its servers can no longer be reached.")}
            done={t("The node is removed.")}
            preview="none"
            confirmName={name}
            request={() => remove("/agents/{id}", { path })}
          />
        ) : (
          <Change
            label={t("Revoke")}
            of={name}
            title={t("Revoke {name}", { name })}
            about={t("Its agent is disconnected and refused from now on. What it runs keeps running.")}
            done={t("The node is revoked.")}
            preview="none"
            confirmName={name}
            request={() => post("/agents/{id}/revoke", { path })}
          />
        ))}
    </>
  );
}

export function Agents() {
  const agents = useAgents();
  // A runtime has the name of its module.
  const runtimes = agents.data?.items.flatMap((agent) => agent.runtimes.map(({ name }) => name)) ?? [];
  const status = (it: Agent) => (
    <>
      {AGENT_STATES[it.status]}
      {it.alarm ? (
        <small>{t("A replaced certificate was used: its key may have been copied.")}</small>
      ) : (
        it.status !== "connected" &&
        it.last_seen && <small>{t("last seen {time}", { time: shortTime(it.last_seen) })}</small>
      )}
    </>
  );
  return (
    <>
      <SystemHeading title={t("Agents")}>{useCaller().can("core.agent.enroll") && <Enroll />}</SystemHeading>
      <Loaded query={agents}>
        {({ items }) => (
          <Table
            label={t("Nodes")}
            rows={items}
            rowKey={(it) => it.id}
            isMarked={(it) => it.alarm}
            empty={t("No node is enrolled. A node is another machine that runs servers for your users.")}
            columns={[
              {
                head: t("Node"),
                cell: (it) => (
                  <>
                    {it.name}
                    <small className="key">{it.certificates[0]?.fingerprint.slice(0, 16)}</small>
                  </>
                ),
              },
              { head: t("Status"), cell: status },
              {
                head: t("Runtimes"),
                cell: (it) => it.runtimes.map((runtime) => `${runtime.name} ${runtime.version}`).join(", "),
              },
              { head: t("Open jobs"), cell: (it) => it.open_jobs },
              { head: t("Actions"), actions: true, cell: (it) => <AgentActions agent={it} /> },
            ]}
          />
        )}
      </Loaded>
      <Overviews modules={runtimes} withCreation />
    </>
  );
}
