// The requests, and who may ask, as files.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { conditions } from "../../components/eligibilities";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { subjectName } from "../../components/names";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { requesterName, scopeOf } from "./words";

const authors = (notes: Schema<"EscalationNote">[]) =>
  notes.flatMap(({ by }) => (by ? (by.username ?? by.id) : [])).join(" ");

const REQUEST_COLUMNS: FileColumns<Escalation> = {
  report: "requests",
  first: [
    ...["username", "name", "role", "scope", "scope_id", "state", "break_glass", "requested", "began", "ends"],
    ...["approved_by", "refused_by", "reason", "ticket", "id", "direct"],
  ],
  worded: {
    name: requesterName,
    scope: scopeOf,
    break_glass: (it) => String(!!it.rules.break_glass),
    approved_by: (it) => authors(it.approvals),
    refused_by: (it) => authors(it.denials),
    direct: (it) => String(!!it.direct),
  },
};

const ELIGIBILITY_COLUMNS: FileColumns<Schema<"Eligibility">> = {
  report: "eligibilities",
  first: ["name", "subject", "role", "scope", "scope_id", "rules", "id"],
  worded: { name: (it) => subjectName(it.subject), scope: scopeOf, rules: conditions },
};

export function RequestsExport() {
  const as_of = useMoment();
  const seesAll = useCaller().canRead("core.escalation.read");
  const hasNoneToOwners = useRead(get("/access-requests", { query: { limit: 1 } })).data?.items.length === 0;
  return (
    <ListExport
      name="requests"
      question={t("Who asked for a temporary role?")}
      gaps={[
        seesAll ? [] : t("Requests that you may not see are missing."),
        hasNoneToOwners ? [] : t("Requests to owners are missing. The history has them."),
      ].flat()}
      request={(page) => get("/escalations", { query: { ...page, as_of } })}
      columns={REQUEST_COLUMNS}
    />
  );
}

export function EligibilitiesExport() {
  const as_of = useMoment();
  const caller = useCaller();
  const seesAll = caller.canRead("core.escalation.read") || caller.canRead("core.escalation.configure");
  return (
    <ListExport
      name="eligibilities"
      question={t("Who may ask for a temporary role?")}
      gaps={seesAll ? [] : [t("Rights to ask that you may not see are missing.")]}
      request={(page) => get("/eligibilities", { query: { ...page, as_of } })}
      columns={ELIGIBILITY_COLUMNS}
    />
  );
}
