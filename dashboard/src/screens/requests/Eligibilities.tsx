// Who may ask for which role, and on which conditions.

import { useState } from "react";
import { usePages } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change, ChangeDialog, DialogButton } from "../../changes/Change";
import { useOrdinaryGroups, useRecipients, useRoles, useScopes } from "../../components/choices";
import { conditions } from "../../components/eligibilities";
import { CheckField, Field } from "../../components/form";
import { PickerField } from "../../components/PickerField";
import { PagedTable } from "../../components/layout";
import { SubjectLink, subjectName } from "../../components/names";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { EligibilitiesExport } from "./RequestExports";
import { RequestsHeading } from "./Requests";
import { MinutesField, target, toSeconds } from "./words";

const WAYS = {
  approval: { name: t("After an approval"), about: t("A member of the group that approves has to agree each time.") },
  selfService: {
    name: t("Self-service"),
    about: t("They take the role at once, without approval and without an alarm."),
  },
  breakGlass: {
    name: t("Break-glass"),
    about: t("They take the role at once. This raises an alarm, and is reviewed afterwards."),
  },
};
type Way = keyof typeof WAYS;

/** No way is chosen at first, so that a role never becomes self-service by an omission. */
function WayField({ value, onChange }: { value: Way | undefined; onChange: (way: Way) => void }) {
  return (
    <fieldset className="ways">
      <legend className="label">{t("How they get the role")}</legend>
      {Object.entries(WAYS).map(([way, { name, about }]) => (
        <label key={way}>
          <input type="radio" name="way" required checked={way === value} onChange={() => onChange(way as Way)} />
          {name}
          <small>{about}</small>
        </label>
      ))}
    </fieldset>
  );
}

function NewEligibility({ subject }: { subject?: string }) {
  const [way, setWay] = useState<Way>();
  const needsApproval = way === "approval";
  return (
    <ChangeDialog
      title={t("Let someone ask for a role")}
      submit={t("Save")}
      about={t(
        "They get no access until they ask. If you save the same person or group, role and scope again, the new rules replace the old ones.",
      )}
      done={needsApproval ? t("They can ask now.") : t("They can take the role now, without approval.")}
      required={["subject", "role", "scope", "max_seconds", ...(needsApproval ? ["approvers" as const] : [])]}
      initial={{ max_seconds: "60", subject }}
      fields={
        <>
          {!subject && <PickerField name="subject" label={t("Person or group")} useChoices={useRecipients} />}
          <div className="pair">
            <PickerField name="role" label={t("Role")} useChoices={useRoles} />
            <PickerField name="scope" label={t("Scope")} useChoices={useScopes} />
          </div>
          <WayField value={way} onChange={setWay} />
          <div className="pair">
            <MinutesField name="max_seconds" label={t("At most, in minutes")} />
            <PickerField
              name="approvers"
              label={!way || needsApproval ? t("Group that approves") : t("Group that oversees")}
              useChoices={useOrdinaryGroups}
            />
            <Field name="extensions" type="number" min={0} label={t("Extensions")} placeholder="0" />
            <MinutesField name="cooldown_seconds" label={t("Pause afterwards, in minutes")} />
            {needsApproval && (
              <Field name="approvals" type="number" min={1} label={t("Approvals needed")} placeholder="1" />
            )}
            {needsApproval && (
              <MinutesField
                name="activation_seconds"
                label={t("Minutes to start it")}
                hint={t("If this is empty, the role starts on approval.")}
              />
            )}
          </div>
          <CheckField name="ticket_required" label={t("A ticket is required")} />
          <CheckField
            name="requires_proof"
            label={t("A fresh proof is required")}
            hint={t(
              "The requester and the approvers must confirm who they are, with their second factor if they have one. They can't do this with a token.",
            )}
          />
        </>
      }
      request={({
        subject,
        role,
        scope,
        max_seconds,
        approvers,
        approvals,
        extensions,
        cooldown_seconds = "0",
        activation_seconds = "0",
        ticket_required,
        requires_proof,
      }) => {
        if (!way) throw new Error(t("Choose how they get the role."));
        const approval = needsApproval
          ? { approvals: Number(approvals ?? 1), activation_seconds: toSeconds(activation_seconds) }
          : { approvals: 0 };
        const limits = {
          max_seconds: toSeconds(max_seconds),
          cooldown_seconds: toSeconds(cooldown_seconds),
          extensions: Number(extensions ?? 0),
        };
        return post("/eligibilities", {
          body: {
            subject,
            role,
            scope,
            rules: {
              ...approval,
              ...limits,
              approvers,
              ticket_required: !!ticket_required,
              requires_proof: requires_proof ? true : undefined,
              break_glass: way === "breakGlass",
            },
          },
        });
      }}
    />
  );
}

export function LetAsk({ label, subject }: { label: string; subject?: string }) {
  return (
    useCaller().can("core.escalation.configure") && (
      <DialogButton main={!subject} label={label}>
        <NewEligibility subject={subject} />
      </DialogButton>
    )
  );
}

export function WithdrawEligibility({ eligibility: it }: { eligibility: Schema<"Eligibility"> }) {
  return (
    <Change
      label={t("Withdraw")}
      of={`${subjectName(it.subject)}, ${target(it)}`}
      title={t("Withdraw {target} from {subject}", { target: target(it), subject: subjectName(it.subject) })}
      about={t("Open requests and active roles that depend on this eligibility end.")}
      done={t("They can no longer ask.")}
      request={() => remove("/eligibilities/{id}", { path: { id: it.id } })}
    />
  );
}

export function Eligibilities() {
  const mayConfigure = useCaller().can("core.escalation.configure");
  const as_of = useMoment();
  return (
    <>
      <RequestsHeading title={t("Who may ask")}>
        <EligibilitiesExport />
        <LetAsk label={t("Let someone ask")} />
      </RequestsHeading>
      <PagedTable
        label={t("Who may ask")}
        query={usePages((cursor) => get("/eligibilities", { query: { cursor, as_of } }))}
        rowKey={(it) => it.id}
        empty={t("You can see no one who may ask for a role.")}
        columns={[
          { head: t("Person or group"), cell: (it) => <SubjectLink subject={it.subject} /> },
          { head: t("Role"), cell: target },
          { head: t("Rules"), cell: conditions },
          mayConfigure && { head: t("Actions"), actions: true, cell: (it) => <WithdrawEligibility eligibility={it} /> },
        ]}
      />
    </>
  );
}
