// Roles for a time: what the caller can ask for, and the requests that they may see.

import type { ReactNode } from "react";
import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { Escalation } from "../../api/types";
import { useNow } from "../../components/hooks";
import { Heading, PagedTable, Section, Table, Tabs } from "../../components/layout";
import { Loaded } from "../../components/states";
import { duration, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AskByEligibility } from "./Ask";
import { RequestsExport } from "./RequestExports";
import { awaitsDecision, isOpen, requesterName, rulesText, stateName, target, useOpenEscalations } from "./words";

export function RequestsHeading({ title, children }: { title: string; children?: ReactNode }) {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  return (
    <>
      <Heading title={title}>{children}</Heading>
      <Tabs
        label={t("Requests")}
        tabs={[
          ["/requests", t("Roles for a time")],
          !isPast && ["/access-requests", t("Access requests")],
          (caller.canRead("core.escalation.read") || caller.can("core.escalation.configure")) && [
            "/requests/eligibilities",
            t("Who may ask"),
          ],
        ]}
      />
    </>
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
              { head: t("Actions"), actions: true, cell: (it) => <AskByEligibility eligibility={it} /> },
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
