// Roles for a time: what the caller can ask for, and the requests that they may see.

import type { ReactNode } from "react";
import { usePages, useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field, TextField } from "../../components/form";
import { useNow } from "../../components/hooks";
import { Heading, PagedTable, Section, Table, Tabs } from "../../components/layout";
import { Loaded } from "../../components/states";
import { duration, fullTime, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useGoTo, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { RequestsExport } from "./RequestExports";
import {
  awaitsDecision,
  isOpen,
  MinutesField,
  requesterName,
  rulesText,
  stateName,
  target,
  toSeconds,
  useOpenEscalations,
} from "./words";

export function RequestsHeading({ title, children }: { title: string; children?: ReactNode }) {
  const caller = useCaller();
  return (
    <>
      <Heading title={title}>{children}</Heading>
      <Tabs
        label={t("Requests")}
        tabs={[
          ["/requests", t("Requests")],
          (caller.canRead("core.escalation.read") || caller.can("core.escalation.configure")) && [
            "/requests/eligibilities",
            t("Who may ask"),
          ],
        ]}
      />
    </>
  );
}

type Wanted = Omit<Schema<"EscalationCreate">, "seconds">;

/** Says when the role would end. The server knows the ceilings. */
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

function useColumns() {
  const now = useNow();
  const isPast = useMoment() !== undefined;
  const end = (it: Escalation) => {
    const left = (Date.parse(it.ends_at) - now) / 1_000;
    return (
      <>
        {shortTime(it.ends_at)}
        {!isPast && isOpen(it) && left > 0 && (
          <small>{t("in {duration}", { duration: duration(left < 60 ? left : Math.round(left / 60) * 60) })}</small>
        )}
      </>
    );
  };
  return [
    {
      head: t("Request"),
      cell: (it: Escalation) => (
        <Link to={`/requests/${it.id}`}>
          {requesterName(it)}: {target(it)}
        </Link>
      ),
    },
    {
      head: t("Status"),
      cell: (it: Escalation) => (
        <>
          {stateName(it.state)}
          {it.direct && <small>{t("Direct, without Charter")}</small>}
          {it.end_confirmed === false && <small>{t("The cluster has not confirmed the end")}</small>}
          {it.needs_review && <small>{t("Break-glass, needs a review")}</small>}
        </>
      ),
    },
    { head: t("Ends or lapses"), cell: end },
    { head: t("Reason"), cell: (it: Escalation) => it.reason },
  ];
}

export function Requests() {
  const caller = useCaller();
  const open = useOpenEscalations();
  const columns = useColumns();
  const as_of = useMoment();
  const eligibilities = usePages((cursor) => get("/user/me/eligibilities", { query: { cursor } }), { enabled: !as_of });
  const all = usePages((cursor) => get("/escalations", { query: { cursor, as_of } }));
  const ask = (it: Schema<"Eligibility">) => (
    <Ask
      label={it.rules.break_glass ? t("Break the glass") : it.rules.approvals ? t("Ask") : t("Take")}
      of={target(it)}
      title={t(it.rules.approvals ? "Ask for {target}" : "Take {target}", { target: target(it) })}
      wanted={{ role: it.role, scope: it.scope, break_glass: it.rules.break_glass }}
      rules={it.rules}
    />
  );
  return (
    <>
      <RequestsHeading title={t("Requests")}>
        <RequestsExport />
      </RequestsHeading>
      <Section title={t("Open")}>
        <Loaded query={open}>
          {(rows) => (
            <Table
              label={t("Open")}
              rows={rows}
              rowKey={(it) => it.id}
              isMarked={(it) => awaitsDecision(it, caller.user.id)}
              empty={t("No request is open.")}
              columns={columns}
            />
          )}
        </Loaded>
      </Section>
      {!as_of && (
        <Section title={t("What you can ask for")}>
          <PagedTable
            label={t("What you can ask for")}
            query={eligibilities}
            rowKey={(it) => it.id}
            empty={t("You are not eligible for any role. An administrator can change that under “Who may ask”.")}
            columns={[
              { head: t("Role"), cell: target },
              { head: t("Rules"), cell: (it) => rulesText(it.rules) },
              { head: t("Actions"), actions: true, cell: ask },
            ]}
          />
        </Section>
      )}
      <Section title={t("Ended")}>
        <PagedTable
          label={t("Ended")}
          query={all}
          keep={(it) => !isOpen(it) && !it.needs_review && !open.data?.some(({ id }) => id === it.id)}
          rowKey={(it) => it.id}
          empty={t("No request has ended yet.")}
          columns={columns}
        />
      </Section>
    </>
  );
}
