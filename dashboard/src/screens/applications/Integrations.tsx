// Integrations: applications with a folder, a namespace and users of their own.

import { useMutation } from "@tanstack/react-query";
import { send } from "../../api/client";
import { refresh, useRead } from "../../api/queries";
import { get, patch, post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field } from "../../components/form";
import { Facts, Table } from "../../components/layout";
import { ScopeLink, scopeName } from "../../components/names";
import { Failure, Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { applicationPage } from "./connection";

type Integration = Schema<"Integration">;
type Kind = keyof Schema<"IntegrationCounts">;

const STATES: Record<Schema<"IntegrationStatus">, string> = {
  active: t("Active"),
  suspended: t("Suspended"),
  removing: t("Being removed"),
};

const KINDS: [kind: Kind, name: string][] = [
  ["users", t("Users")],
  ["groups", t("Groups")],
  ["roles", t("Roles")],
  ["objects", t("Objects")],
  ["grants", t("Grants")],
];

/** Says how current the copy is that `charter application sync` keeps of the application's tables. */
function ageOfData({ age_seconds, stale, stale_users, stale_containers }: Schema<"SyncStatus">) {
  if (stale) return t("Stale: checks are refused");
  if (stale_users + stale_containers > 0) return t("Partly stale: some checks are refused");
  return typeof age_seconds === "number" ? t("{seconds} s", { seconds: age_seconds }) : t("Unknown");
}

function Edit({ integration: { name, quota, changed_at } }: { integration: Integration }) {
  const present = Object.fromEntries(KINDS.map(([kind]) => [kind, String(quota[kind])]));
  return (
    <Change
      label={t("Edit")}
      of={name}
      title={t("Edit {name}", { name })}
      submit={t("Save")}
      done={t("The application is changed.")}
      preview="none"
      required={KINDS.map(([kind]) => kind)}
      initial={present}
      fields={KINDS.map(([kind, label]) => (
        <Field key={kind} name={kind} label={t("Quota: {kind}", { kind: label })} type="number" min={0} />
      ))}
      request={(values) =>
        patch("/integrations/{name}", {
          path: { name },
          version: changed_at,
          body: {
            quota: Object.fromEntries(KINDS.map(([kind]) => [kind, Number(values[kind])])),
          },
        })
      }
    />
  );
}

const removalStep = ({ name, policy_version }: Integration) =>
  post("/integrations/{name}/remove", { path: { name }, body: { name, policy_version } });

/** The dialog takes the first step, which stops the application. */
async function finishRemoval(integration: Integration) {
  let isRemoved = false;
  while (!isRemoved) isRemoved = (await send(removalStep(integration))).response.removed;
}

function Remove({ integration, onBegun }: { integration: Integration; onBegun: () => void }) {
  const { name, folder, usage } = integration;
  return (
    <Change
      label={t("Remove")}
      of={name}
      title={t("Remove {name}", { name })}
      about={
        <>
          {t("This deletes the folder {folder}, the catalog and the service, and all of the following.", {
            folder: scopeName(folder),
          })}
          <Facts facts={KINDS.map(([kind, label]) => [label, usage[kind]])} />
        </>
      }
      done={t("The removal has begun. Keep this page open until it ends.")}
      preview="none"
      confirmName={name}
      request={() => removalStep(integration)}
      onDone={({ removed }) => {
        if (!removed) onBegun();
      }}
    />
  );
}

export function Integrations() {
  const { administrator } = useCaller();
  const removal = useMutation({ mutationFn: finishRemoval, onSettled: () => refresh() });
  const actions = (it: Integration) =>
    administrator && (
      <>
        {it.status !== "removing" && <Edit integration={it} />}
        {!removal.isPending && <Remove integration={it} onBegun={() => removal.mutate(it)} />}
      </>
    );
  return (
    <>
      {removal.error && <Failure error={removal.error} />}
      <Loaded query={useRead(get("/integrations"))}>
        {({ items }) => (
          <Table
            label={t("Applications")}
            rows={items}
            rowKey={(it) => it.name}
            empty={t("There is no application yet. An application asks Charter what its users may do.")}
            columns={[
              { head: t("Name"), cell: (it) => <Link to={applicationPage(it.name)}>{it.name}</Link> },
              { head: t("Status"), cell: (it) => STATES[it.status] },
              { head: t("Age of the data"), cell: ({ sync }) => sync && ageOfData(sync) },
              { head: t("Folder"), cell: (it) => <ScopeLink scope={it.folder} /> },
              { head: t("Users"), cell: (it) => it.usage.users },
              { head: t("Objects"), cell: (it) => it.usage.objects },
              { head: t("Actions"), actions: true, cell: actions },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}
