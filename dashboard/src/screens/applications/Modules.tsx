// Modules: installing, upgrading, and uninstalling with a preview of what goes.

import { useRead } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change, ChangeDialog, DialogButton } from "../../changes/Change";
import { PreviewTable } from "../../changes/PreviewTable";
import { usePermissions } from "../../components/catalog";
import { CheckField, SelectField, useField } from "../../components/form";
import { Facts, Heading, Resource, Section, Table } from "../../components/layout";
import { grantContent, onScope, subjectName } from "../../components/names";
import { asSentence, Failure, Loaded, Note } from "../../components/states";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Overviews } from "../modules/Overviews";
import { useModules } from "../operations/status";

const MODULE_STATES: Record<Schema<"ModuleStatus">, string> = {
  starting: t("Starting"),
  running: t("Running"),
  stopped: t("Stopped"),
  uninstalling: t("Being uninstalled"),
};

type Module = Schema<"Module">;

/** It is required whenever it is shown, which a form can't be told. */
function PathField() {
  const label = t("Program on the server's host");
  const { wrap, control, value, set } = useField({ name: "path", label });
  return wrap(
    <input
      className="in"
      autoComplete="off"
      placeholder="/opt/notes/charter-module-notes"
      {...control}
      required
      value={value}
      onChange={(event) => set(event.target.value)}
    />,
    label,
  );
}

/** No path begins like this, because all are absolute. */
const OTHER_PROGRAM = "other";

function InstallDialog() {
  const installed = useModules().data?.items ?? [];
  const shipped = useRead(get("/shipped-modules"));
  const offered = (shipped.data?.items ?? []).filter(({ name }) => !installed.some((it) => it.name === name));
  const hasChoice = shipped.isLoading || offered.length > 0;
  const needsPath = (program?: string) => !hasChoice || program === OTHER_PROGRAM;
  const options = {
    "": t("Choose"),
    ...Object.fromEntries(offered.map(({ name, path }) => [path, name])),
    [OTHER_PROGRAM]: t("Another program"),
  };
  return (
    <ChangeDialog
      title={t("Install a module")}
      submit={t("Install")}
      about={t(
        "A module runs as the server's user and can read its files. Install only what you trust as much as Charter.",
      )}
      done={t("The module is installed.")}
      preview="on-submit"
      fields={({ program }) => (
        <>
          {hasChoice && (
            <div aria-busy={shipped.isLoading}>
              <SelectField name="program" label={t("Module")} options={options} hint={!needsPath(program) && program} />
            </div>
          )}
          {shipped.error && <Failure error={shipped.error} />}
          {needsPath(program) && <PathField />}
          <CheckField
            name="take_over"
            label={t("Take over the namespace of a catalog file, with its objects and grants")}
          />
        </>
      )}
      request={({ program, path: typed, take_over }) => {
        const path = needsPath(program) ? typed : program;
        return path ? post("/modules", { body: { path, take_over: !!take_over } }) : undefined;
      }}
    />
  );
}

export function Modules() {
  return (
    <Section
      title={t("Modules")}
      actions={
        useCaller().can("core.module.install") && (
          <DialogButton label={t("Install")}>
            <InstallDialog />
          </DialogButton>
        )
      }
    >
      <Loaded query={useModules()}>
        {({ items }) => (
          <Table
            label={t("Modules")}
            rows={items}
            rowKey={(it) => it.name}
            isMarked={(it) => !!it.cause}
            empty={t("No module is installed. A module brings permissions, types of objects, and the work on them.")}
            columns={[
              {
                head: t("Name"),
                cell: (it) => (
                  <>
                    <Link to={`/applications/${it.name}`}>{it.title}</Link>
                    <small className="key">{it.name}</small>
                  </>
                ),
              },
              { head: t("Version"), cell: (it) => it.version },
              {
                head: t("Status"),
                cell: (it) => (
                  <>
                    {MODULE_STATES[it.status]}
                    <small>{it.cause}</small>
                  </>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}

function WhatGoes({ preview }: { preview: Schema<"UninstallPreview"> }) {
  const { describe } = usePermissions();
  const grantName = (grant: Schema<"Grant">) =>
    `${subjectName(grant.subject)} ${onScope(grant.scope)}: ${grantContent(grant, describe)}`;
  const kinds: [string, number, string[]][] = [
    [t("Objects that are deleted"), preview.object_count, preview.objects.map((object) => object.name)],
    [t("Grants that end"), preview.ended_grant_count, preview.ended_grants.map(grantName)],
    [t("Grants that lose permissions"), preview.reduced_grant_count, preview.reduced_grants.map(grantName)],
    [
      t("Roles that lose permissions"),
      preview.role_count,
      preview.roles.map((role) => `${role.slug}: ${role.removed.join(", ")}`),
    ],
  ];
  const listed = (count: number, names: string[]) =>
    count === 0 ? (
      t("None")
    ) : (
      <ul>
        {names.map((name, index) => (
          <li key={index}>{name}</li>
        ))}
        {count > names.length && <li>{t("and {count} more", { count: count - names.length })}</li>}
      </ul>
    );
  return (
    <>
      <div className="consequences">
        <PreviewTable summary={preview.summary} describe={describe} />
      </div>
      <Facts facts={kinds.map(([title, count, names]) => [title, listed(count, names)])} />
    </>
  );
}

function Uninstall({ module: { name, title } }: { module: Module }) {
  return (
    <Loaded query={useRead(get("/modules/{name}/uninstall", { path: { name } }))}>
      {(preview) => {
        const heading = t(
          "Uninstalling deletes {count} object for good|Uninstalling deletes {count} objects for good",
          { count: preview.object_count },
        );
        const button = (
          <Change
            label={t("Uninstall")}
            title={t("Uninstall {name}", { name: title })}
            about={
              <>
                {t("The module is asked first, and may refuse. Then it deletes its own data.")}
                <WhatGoes preview={preview} />
              </>
            }
            done={t("The uninstallation has begun.")}
            preview="none"
            confirmName={name}
            fields={<CheckField name="force" label={t("Don't ask the module, because it no longer starts")} />}
            request={({ force }) =>
              post("/modules/{name}/uninstall", {
                path: { name },
                body: { name, policy_version: preview.policy_version, force: !!force },
              })
            }
          />
        );
        return (
          <Section title={heading} actions={button}>
            <WhatGoes preview={preview} />
          </Section>
        );
      }}
    </Loaded>
  );
}

export function ModulePage() {
  const { name = "" } = useSegments();
  const caller = useCaller();
  return (
    <Resource title={t("Module")} query={useModules()}>
      {({ items }) => {
        const module = items.find((it) => it.name === name);
        if (!module)
          return (
            <>
              <Heading title={t("{name} is not installed", { name })} />
              <p>
                <Link to="/applications">{t("All applications")}</Link>
              </p>
            </>
          );
        const isUninstalling = module.status === "uninstalling";
        const abandon = caller.administrator && (
          <Change
            label={t("Abandon")}
            title={t("Abandon the uninstallation")}
            about={t("What was deleted stays deleted.")}
            done={t("The uninstallation is abandoned.")}
            request={() => remove("/modules/{name}/uninstall", { path: { name } })}
          />
        );
        return (
          <>
            <Heading
              title={module.title}
              beside={
                <p className="beside">
                  {module.version} · {MODULE_STATES[module.status]}
                </p>
              }
            >
              {!isUninstalling && caller.can("core.module.install") && (
                <Change
                  label={t("Upgrade")}
                  title={t("Upgrade {name}", { name: module.title })}
                  about={t("The server runs a copy of the program, so a new file takes effect only when you upgrade.")}
                  done={t("The module is upgraded.")}
                  preview="on-submit"
                  required={["path"]}
                  initial={{ path: module.path }}
                  fields={<PathField />}
                  request={({ path }) => post("/modules/{name}/upgrade", { path: { name }, body: { path } })}
                />
              )}
            </Heading>
            {module.cause && (
              <Note icon="warn" alert>
                {asSentence(module.cause)}
              </Note>
            )}
            {module.objection && (
              <Note icon="warn" alert>
                <strong>{t("The module refused to be uninstalled.")}</strong> {asSentence(module.objection)}
              </Note>
            )}
            {isUninstalling && (
              <Note icon="clock" action={abandon}>
                {t("The uninstallation is running. It continues by itself, also after a restart.")}
                <progress aria-label={MODULE_STATES.uninstalling} />
              </Note>
            )}
            <Facts
              facts={[
                [t("Installed"), fullTime(module.installed_at)],
                [t("Program"), <code>{module.path}</code>],
                ["SHA-256", <code>{module.digest}</code>],
              ]}
            />
            <Overviews modules={[name]} withCreation />
            {!isUninstalling && caller.can("core.module.uninstall") && <Uninstall module={module} />}
          </>
        );
      }}
    </Resource>
  );
}
