// Asks for a role for a time, by an eligibility.

import { useRead } from "../../api/queries";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field, TextField } from "../../components/form";
import { duration, fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useGoTo } from "../../shell/address";
import { MinutesField, rulesText, target, toSeconds } from "./words";

type Wanted = Omit<Schema<"EscalationCreate">, "seconds">;

/** Says when the role would end. The server knows the maximums. */
function End({ wanted, minutes, needsApproval }: { wanted: Wanted; minutes?: string; needsApproval: boolean }) {
  const seconds = toSeconds(minutes ?? "");
  const dryRun = useRead(seconds > 0 && post("/escalation-dry-run", { body: { ...wanted, seconds } }), {
    keepPrevious: true,
    every: 15_000,
  }).data;
  if (!dryRun) return null;
  const time = fullTime(dryRun.expires_at);
  return (
    <p>
      <strong>
        {needsApproval ? t("If it is approved now, it ends on {time}.", { time }) : t("It ends on {time}.", { time })}
      </strong>{" "}
      {dryRun.seconds < seconds && t("The rules shorten it to {duration}.", { duration: duration(dryRun.seconds) })}
    </p>
  );
}

export function Ask({
  label,
  title,
  of,
  wanted,
  rules,
}: {
  label: string;
  title: string;
  of?: string;
  wanted: Wanted;
  rules: Schema<"EscalationRules">;
}) {
  const goTo = useGoTo();
  return (
    <Change
      label={label}
      of={of}
      title={title}
      about={
        rules.break_glass
          ? t("This needs no approval. It raises an alarm, and is reviewed afterwards.")
          : rulesText(rules)
      }
      done={rules.approvals ? t("The request is made.") : t("You have the role now.")}
      withoutReason
      preview={rules.approvals ? "none" : "live"}
      required={["seconds", "reason", ...(rules.ticket_required ? ["ticket" as const] : [])]}
      initial={{ seconds: String(Math.ceil(Math.min(3_600, rules.max_seconds ?? 3_600) / 60)) }}
      fields={({ seconds }) => (
        <>
          <TextField name="reason" label={t("Reason")} hint={rules.break_glass && t("At least 30 characters.")} />
          <Field name="ticket" label={t("Ticket")} />
          <MinutesField name="seconds" label={t("Minutes")} />
          <End wanted={wanted} minutes={seconds} needsApproval={!!rules.approvals} />
        </>
      )}
      request={({ seconds, reason, ticket }) =>
        post("/escalations", { body: { ...wanted, seconds: toSeconds(seconds), reason, ticket } })
      }
      onDone={(escalation) => goTo(`/requests/${escalation.id}`)}
    />
  );
}

export function AskByEligibility({ eligibility: it }: { eligibility: Schema<"Eligibility"> }) {
  return (
    <Ask
      label={it.rules.break_glass ? t("Break the glass") : it.rules.approvals ? t("Ask") : t("Take")}
      of={target(it)}
      title={t(it.rules.approvals ? "Ask for {target}" : "Take {target}", { target: target(it) })}
      wanted={{ role: it.role, scope: it.scope, break_glass: it.rules.break_glass }}
      rules={it.rules}
    />
  );
}
