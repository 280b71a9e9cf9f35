// Withdraws one's own access request.

import { post } from "../../api/requests";
import { Change } from "../../changes/Change";
import { t } from "../../i18n/texts";
import { type AccessRequest, targetOf } from "./words";

export function Withdraw({ request }: { request: AccessRequest }) {
  return (
    <Change
      label={t("Withdraw")}
      of={targetOf(request)}
      title={t("Withdraw your request for {target}", { target: targetOf(request) })}
      done={t("The request is withdrawn.")}
      preview="none"
      withoutReason
      request={() => post("/access-requests/{id}/withdraw", { path: { id: request.id } })}
    />
  );
}
