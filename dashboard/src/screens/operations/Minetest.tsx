// The servers of the Minetest module, through its own API. Nothing else in the dashboard knows a module's routes.

import { useState } from "react";
import { objectReference } from "../../api/references";
import { refresh, useRead } from "../../api/queries";
import { moduleRequest } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { Change } from "../../changes/Change";
import { useSave } from "../../changes/save";
import { matching } from "../../components/choices";
import { Field } from "../../components/form";
import { PickerField } from "../../components/PickerField";
import { Facts, Section, Table } from "../../components/layout";
import { objectPage } from "../../components/names";
import { errorMessage, Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link, useGoTo } from "../../shell/address";
import { useCaller } from "../../shell/caller";

export const GAME_SERVER = "minetest-server";

interface Server {
  id: string;
  name: string;
  running: boolean | null;
  node?: string | null;
  address?: string | null;
  crashes?: number;
}

const call = <Response,>(method: string, path: string[], body?: unknown) =>
  moduleRequest<Response>(method, "minetest", path, body);
const gamePage = (server: Server) => `${objectPage({ type: GAME_SERVER, id: server.id })}/game`;
const stateOf = ({ running }: Server) =>
  running === null ? t("Its node does not respond") : running ? t("Running") : t("Stopped");

export const deleteGameServer = (object: CharterObject) => call("DELETE", ["servers", object.id]);

function useNodes(text: string) {
  const { data, isLoading, error } = useRead(call<{ items: { name: string }[] }>("GET", ["nodes"]));
  return {
    choices: matching(
      (data?.items ?? []).map(({ name }) => ({ id: name, name })),
      text,
    ),
    isLoading,
    error,
  };
}

export function NewGameServer({ folder }: { folder?: CharterObject }) {
  const caller = useCaller();
  const goTo = useGoTo();
  return (
    <Change
      label={t("New game server")}
      title={t("New game server")}
      submit={t("Create")}
      done={t("The object is created. You own it.")}
      preview="none"
      withoutReason
      required={["name"]}
      fields={
        <>
          <Field name="name" label={t("Name")} />
          {caller.can("minetest.node.choose") && <PickerField name="node" label={t("Node")} useChoices={useNodes} />}
        </>
      }
      request={({ name, node }) =>
        call<Server>("POST", ["servers"], { name, node, folder: folder && objectReference(folder) })
      }
      onDone={(server) => goTo(gamePage(server))}
    />
  );
}

export function GameServers() {
  const caller = useCaller();
  const isInstalled = caller.object_types?.some((type) => type.name === GAME_SERVER);
  const query = useRead(isInstalled && call<{ items: Server[] }>("GET", ["servers"]), { every: 15_000 });
  return (
    isInstalled && (
      <Section title={t("Game servers")} actions={caller.can("minetest.server.create") && <NewGameServer />}>
        <Loaded query={query}>
          {({ items }) => (
            <Table
              label={t("Game servers")}
              rows={items}
              rowKey={(it) => it.id}
              empty={t("There is no game server that you may see.")}
              columns={[
                { head: t("Name"), cell: (it) => <Link to={gamePage(it)}>{it.name}</Link> },
                { head: t("Node"), cell: (it) => it.node },
                { head: t("Status"), cell: stateOf },
              ]}
            />
          )}
        </Loaded>
      </Section>
    )
  );
}

function Console({ id }: { id: string }) {
  const [command, setCommand] = useState("");
  const sent = useSave<{ output: string }>();
  return (
    <Section title={t("Console")}>
      <form
        className="copy"
        onSubmit={(event) => {
          event.preventDefault();
          sent.mutate(
            { request: call("POST", ["servers", id, "console"], { command }) },
            { onSuccess: () => setCommand("") },
          );
        }}
      >
        <input
          className="in"
          required
          aria-label={t("Command")}
          placeholder="time 12:00"
          value={command}
          onChange={(event) => setCommand(event.target.value)}
        />
        <button className="btn">{t("Send")}</button>
      </form>
      <div role="status">
        {(sent.error ?? sent.data) && (
          <pre className="out">{sent.error ? errorMessage(sent.error) : sent.data.response.output}</pre>
        )}
      </div>
    </Section>
  );
}

export function Game({ object }: { object: CharterObject }) {
  const caller = useCaller();
  const work = useSave<{ job?: unknown }>();
  const button = (action: string, permission: string, label: string) =>
    caller.can(`minetest.server.${permission}`, object) && (
      <button
        className="btn"
        aria-busy={work.isPending}
        onClick={() =>
          work.isPending ||
          work.mutate({ request: call("POST", ["servers", object.id, action]) }, { onSuccess: () => void refresh() })
        }
      >
        {label}
      </button>
    );
  return (
    <Loaded query={useRead(call<Server>("GET", ["servers", object.id]), { every: 5_000 })}>
      {(server) => (
        <>
          <Section
            title={stateOf(server)}
            actions={
              <>
                {server.running ? (
                  <>
                    {button("restart", "restart", t("Restart"))}
                    {button("stop", "stop", t("Stop"))}
                  </>
                ) : (
                  button("start", "start", t("Start"))
                )}
                {button("backups", "backup", t("Back up"))}
              </>
            }
          >
            {work.error && (
              <Note icon="warn" alert>
                {errorMessage(work.error)}
              </Note>
            )}
            <div role="status">
              {work.isPending && <progress aria-label={t("Running")} />}
              {work.data && (
                <Note icon="ok">{work.data.response.job ? t("The job waits for its node.") : t("Done")}</Note>
              )}
            </div>
            <Facts
              facts={[
                [t("Address for players"), server.address],
                [t("Node"), server.node],
                [t("Crashes"), server.crashes],
              ]}
            />
          </Section>
          {server.running && caller.can("minetest.server.console", object) && <Console id={object.id} />}
        </>
      )}
    </Loaded>
  );
}
