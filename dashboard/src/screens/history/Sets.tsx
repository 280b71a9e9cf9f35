// Access that `charter acl` keeps in files: the applies of each set, what was changed by hand since, and saved plans.

import { useQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { useAll, useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { AuditEntry } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { Undo, undoRequest } from "../../changes/NoticeBar";
import { Command } from "../../components/auditEntries";
import type { AuditCommand } from "../../components/commands";
import { usePermissions } from "../../components/catalog";
import { State } from "../../components/decisions";
import { FileField } from "../../components/form";
import { reachLimits } from "../../components/grantWords";
import { Section, Table } from "../../components/layout";
import { userName } from "../../components/names";
import { asSentence, Loaded, Loading, Note } from "../../components/states";
import { exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AuditList } from "./AuditList";
import { HistoryHeading } from "./HistoryHeading";
import { applyRequest, checkPlan, type Step } from "./planCheck";
import { APPLIES, type Plan, readPlan } from "./plans";

const PLAN_BYTES_MAX = 16 * 1024 * 1024;
const ACTIONS = { add: t("Add"), remove: t("Remove"), adopt: t("Manage from now on"), set: t("Change") };
/** The events that can make an object differ from its declaration. */
const DRIFT = /^(grant\.|object\.(inheritance_changed|transferred)$)/;

function planIn(file: string): Plan {
  const plan = readPlan(file);
  if (!plan) throw new Error(t("This is not a plan for Charter's own objects."));
  if (plan.changes.length === 0) throw new Error(t("The plan has no changes."));
  if (plan.lockouts.length > 0) throw new Error(t("This plan locks its author out. Only the command line applies it."));
  return plan;
}

function StepText({ step: { entry, note } }: { step: Step }) {
  const { describe } = usePermissions();
  const id = entry?.role;
  const role = useRead(useCaller().can("core.role.read") && !!id && get("/roles/{id}", { path: { id } })).data;
  if (!entry) return note;
  const content = role?.name ?? id ?? entry.permissions?.map(describe).join(", ") ?? "";
  return (
    <>
      <State state={entry.effect === "deny" ? "denied" : "allowed"} /> {`${entry.subject}: ${content}`}
      <small>{[...reachLimits(entry), note].filter(Boolean).join(", ")}</small>
    </>
  );
}

/** `changes` are those of the plan's steps, not those that its file lists. */
function PlanView({ plan, changes }: { plan: Plan; changes: Step[] }) {
  return (
    <>
      <Table
        label={t("Plan")}
        rows={changes.map((change, index) => ({ ...change, index }))}
        rowKey={(change) => change.index}
        empty={t("None")}
        columns={[
          {
            head: t("Object"),
            cell: (step) => (
              <>
                {step.object}
                <small className="key">{step.path}</small>
              </>
            ),
          },
          { head: t("Change"), cell: (step) => ACTIONS[step.action] },
          { head: t("What"), cell: (step) => <StepText step={step} /> },
        ]}
      />
      {plan.warnings.map(({ path, message }, index) => (
        <Note key={index} icon="warn">
          {path && <code>{path}</code>} {asSentence(message)}
        </Note>
      ))}
    </>
  );
}

/** The field for a plan. It passes the file on, because the form's values belong to the dialog. */
function PlanField({ file, onChosen }: { file: string | undefined; onChosen: (file: string | undefined) => void }) {
  useEffect(() => onChosen(file), [file, onChosen]);
  return <FileField name="file" label={t("Plan")} accept=".json" bytesMax={PLAN_BYTES_MAX} />;
}

function ApplyPlan() {
  const [chosen, setChosen] = useState<string>();
  const checked = useQuery({
    queryKey: ["plan", chosen],
    queryFn: async ({ signal }) => {
      const plan = planIn(chosen ?? "");
      return { plan, changes: await checkPlan(plan, signal) };
    },
    enabled: !!chosen,
    gcTime: 0,
  });
  const checkedFor = (file: string | undefined) => (file === chosen && !checked.error ? checked.data : undefined);
  return (
    <ChangeDialog
      title={t("Apply a plan")}
      submit={t("Apply")}
      about={t("“charter acl plan --out” saves a plan. It is refused if one of its objects has changed since.")}
      done={t("The plan is applied.")}
      required={["file"]}
      fields={({ file }) => {
        const shown = checkedFor(file);
        return (
          <>
            <PlanField file={file} onChosen={setChosen} />
            {checked.isLoading && <Loading />}
            {shown && <PlanView {...shown} />}
          </>
        );
      }}
      request={({ file }) => {
        if (file === chosen && checked.error) throw checked.error;
        const plan = checkedFor(file)?.plan;
        return plan && applyRequest(plan);
      }}
    />
  );
}

/** `events` are those of the set's applies, newest first. */
function OneSet({ events }: { events: AuditEntry[] }) {
  const objects = new Set(events.map((entry) => entry.object?.id));
  const last = events[0]?.offset ?? 0;
  const isDrift = (entry: AuditEntry) => DRIFT.test(entry.type) && objects.has(entry.object?.id);
  // A long command comes with only its first events, so it is listed to be safe.
  const mayDrift = (it: AuditCommand) => it.first > last && (it.more_matched || it.matched.some(isDrift));
  // The last event of an apply stands for it, as on the command line.
  const applies = events.filter((entry, index) => entry.command_id !== events[index - 1]?.command_id);
  const undoable = new Set(events.filter((entry) => entry.undoable).map((entry) => entry.command_id));
  // The event that names the set is no change.
  const marked = new Set(events.filter((entry) => entry.type === "history.set_applied").map((it) => it.command_id));
  const countChanges = (entry: AuditEntry) => entry.command_index + (marked.has(entry.command_id) ? 0 : 1);
  return (
    <>
      <Section title={t("Changed since the last apply")}>
        <p className="small">{t("“charter acl drift” says which of these changes contradict the files.")}</p>
        <AuditList filter={{ from: String(last) }} keep={mayDrift} />
      </Section>
      <Section title={t("Applies")}>
        <Table
          label={t("Applies")}
          rows={applies}
          rowKey={(entry) => entry.offset}
          empty={t("None")}
          columns={[
            { head: t("When"), cell: (entry) => exactTime(entry.recorded_at) },
            { head: t("Made by"), cell: (entry) => entry.actor.user && userName(entry.actor.user) },
            { head: t("Changes"), cell: countChanges },
            { head: t("Reason"), cell: (entry) => entry.given_reason },
            {
              head: t("Actions"),
              actions: true,
              cell: (entry) =>
                undoable.has(entry.command_id) && (
                  <Undo
                    of={t("event {offset}", { offset: String(entry.offset) })}
                    request={undoRequest(entry.offset)}
                    about={<Command entry={entry} />}
                  />
                ),
            },
          ]}
        />
      </Section>
    </>
  );
}

export function Sets() {
  const [{ set }, setAddress] = useAddress();
  const query = useAll((cursor) => get("/audit", { query: { q: APPLIES, cursor, limit: 500 } }));
  return (
    <>
      <HistoryHeading title={t("Access in files")}>
        <DialogButton label={t("Apply a plan")} main>
          <ApplyPlan />
        </DialogButton>
      </HistoryHeading>
      <Loaded query={query}>
        {(events) => {
          const names = [...new Set(events.flatMap((entry) => entry.set ?? []))].toSorted();
          const chosen = names.find((name) => name === set) ?? names[0];
          if (chosen === undefined) return <Note>{t("No plan has been applied yet.")}</Note>;
          return (
            <>
              <div className="filters">
                <label>
                  <span className="label">{t("Set of files")}</span>
                  <select className="in" value={chosen} onChange={(event) => setAddress({ set: event.target.value })}>
                    {names.map((name) => (
                      <option key={name}>{name}</option>
                    ))}
                  </select>
                </label>
              </div>
              <OneSet events={events.filter((entry) => entry.set === chosen)} />
            </>
          );
        }}
      </Loaded>
    </>
  );
}
