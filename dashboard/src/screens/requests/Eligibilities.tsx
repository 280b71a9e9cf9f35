// Who may ask for which role, and on which conditions.

import { usePages } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { useGroups, useRoles, useScopes, useSubjects } from "../../components/choices";
import { conditions } from "../../components/eligibilities";
import { CheckField, Field, PickerField } from "../../components/form";
import { PagedTable } from "../../components/layout";
import { SubjectLink, subjectName } from "../../components/names";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { RequestsHeading } from "./Requests";
import { MinutesField, target, toSeconds } from "./words";

function NewEligibility() {
  return (
    <Change
      label={t("Let someone ask")}
      main
      title={t("Let someone ask for a role")}
      submit={t("Save")}
      about={t(
        "They get nothing now. Saving it again for the same person or group, role and scope replaces the rules.",
      )}
      done={t("They can ask now.")}
      required={["subject", "role", "scope", "max_seconds"]}
      initial={{ max_seconds: "60" }}
      fields={({ approvers, break_glass }) => (
        <>
          <PickerField name="subject" label={t("Person or group")} useChoices={useSubjects} />
          <div className="pair">
            <PickerField name="role" label={t("Role")} useChoices={useRoles} />
            <PickerField name="scope" label={t("Scope")} useChoices={useScopes} />
            <MinutesField name="max_seconds" label={t("At most, in minutes")} />
            <PickerField name="approvers" label={t("Group that approves")} useChoices={useGroups} />
            <Field name="extensions" type="number" min={0} label={t("Extensions")} placeholder="0" />
            <MinutesField name="cooldown_seconds" label={t("Pause afterwards, in minutes")} />
            {approvers && !break_glass && (
              <Field name="approvals" type="number" min={1} label={t("Approvals needed")} placeholder="1" />
            )}
            {approvers && !break_glass && (
              <MinutesField
                name="activation_seconds"
                label={t("Minutes to start it")}
                hint={t("Without this, the approval starts it.")}
              />
            )}
          </div>
          <CheckField name="ticket_required" label={t("A ticket is required")} />
          <CheckField name="break_glass" label={t("Break-glass: no approval, but an alarm and a review")} />
        </>
      )}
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
        break_glass,
      }) => {
        const approval =
          approvers && !break_glass
            ? { approvals: Number(approvals ?? 1), activation_seconds: toSeconds(activation_seconds) }
            : {};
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
              break_glass: !!break_glass,
            },
          },
        });
      }}
    />
  );
}

export function Eligibilities() {
  const [mayConfigure, as_of] = [useCaller().can("core.escalation.configure"), useMoment()];
  const withdraw = (it: Schema<"Eligibility">) => (
    <Change
      label={t("Withdraw")}
      of={`${subjectName(it.subject)}, ${target(it)}`}
      title={t("Withdraw {target} from {subject}", { target: target(it), subject: subjectName(it.subject) })}
      about={t("Open requests and roles that rest on it end.")}
      done={t("They can no longer ask.")}
      request={() => remove("/eligibilities/{id}", { path: { id: it.id } })}
    />
  );
  return (
    <>
      <RequestsHeading title={t("Who may ask")}>{mayConfigure && <NewEligibility />}</RequestsHeading>
      <PagedTable
        label={t("Who may ask")}
        query={usePages((cursor) => get("/eligibilities", { query: { cursor, as_of } }))}
        rowKey={(it) => it.id}
        empty={t("You can see no one who may ask for a role.")}
        columns={[
          { head: t("Person or group"), cell: (it) => <SubjectLink subject={it.subject} /> },
          { head: t("Role"), cell: target },
          { head: t("Rules"), cell: conditions },
          mayConfigure && { head: t("Actions"), actions: true, cell: withdraw },
        ]}
      />
    </>
  );
}
