// The requests, and who may ask, as files.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { conditions } from "../../components/eligibilities";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";

const REQUEST_COLUMNS: FileColumns<Escalation> = {
  report: "requests",
  worded: { state: (it) => it.state, direct: (it) => (it.direct ? "yes" : "no") },
};

const ELIGIBILITY_COLUMNS: FileColumns<Schema<"Eligibility">> = {
  report: "eligibilities",
  worded: { rules: conditions },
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
