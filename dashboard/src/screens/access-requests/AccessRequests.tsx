// The access requests that the caller may see.

import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import { type Column, PagedTable, Section } from "../../components/layout";
import { userName } from "../../components/names";
import { duration, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { RequestsHeading } from "../requests/Requests";
import { type AccessRequest, requestPage, statusOf, targetOf } from "./words";

const COLUMNS: Column<AccessRequest>[] = [
  {
    head: t("Request"),
    cell: (it) => (
      <Link to={requestPage(it)}>
        {userName(it.user)}: {targetOf(it)}
      </Link>
    ),
  },
  { head: t("For how long"), cell: (it) => (it.seconds === undefined ? t("No end") : duration(it.seconds)) },
  { head: t("Status"), cell: statusOf },
  { head: t("Asked"), cell: (it) => shortTime(it.opened_at) },
  { head: t("Reason"), cell: (it) => it.reason },
];

export function AccessRequests() {
  const open = usePages((cursor) => get("/access-requests", { query: { state: "pending", cursor } }));
  const all = usePages((cursor) => get("/access-requests", { query: { cursor } }));
  return (
    <>
      <RequestsHeading title={t("Access requests")}>
        <Link className="btn" to="/ask">
          {t("Ask for access")}
        </Link>
      </RequestsHeading>
      <Section title={t("Open")}>
        <PagedTable
          label={t("Open")}
          query={open}
          rowKey={(it) => it.id}
          isMarked={(it) => it.can_answer === true}
          empty={t("No request that you may see is open.")}
          columns={COLUMNS}
        />
      </Section>
      <Section title={t("Ended")}>
        <PagedTable
          label={t("Ended")}
          query={all}
          keep={(it) => it.state !== "pending"}
          rowKey={(it) => it.id}
          empty={t("No request that you may see has ended.")}
          columns={COLUMNS}
        />
      </Section>
    </>
  );
}
