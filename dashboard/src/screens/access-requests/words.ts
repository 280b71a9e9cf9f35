// Access requests in words.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { permissionsText } from "../../components/ChoiceField";
import { lengthText } from "../../components/lengths";
import { objectName, userName } from "../../components/names";
import { t } from "../../i18n/texts";

export type AccessRequest = Schema<"AccessRequest">;

export const requestPage = ({ id }: { id: string }) => `/requests/${id}`;

/** The newest requests that wait for an answer that the caller can give. */
export function useRequestsToAnswer() {
  return useRead(get("/access-requests", { query: { view: "to_answer", limit: 100 } }));
}

export function contentOf({ role, permissions }: AccessRequest): string {
  return role?.name ?? (permissionsText(permissions.map((it) => it.description)) || t("A deleted role"));
}

export const placeOf = ({ object, reference }: AccessRequest) => (object ? objectName(object) : reference);

export const targetOf = (it: AccessRequest) => t("{role} on {scope}", { role: contentOf(it), scope: placeOf(it) });

export function headlineOf(it: AccessRequest): string {
  const values = { user: userName(it.user), target: targetOf(it), length: lengthText(it.seconds) };
  return it.state === "pending"
    ? t("{user} asks for {target} {length}", values)
    : t("{user} asked for {target} {length}", values);
}

export function statusOf({ state, answer, owner }: AccessRequest): string {
  const name = answer ? userName(answer.by) : "";
  switch (state) {
    case "pending":
      return owner
        ? t("Waits for {name} or another user who can grant it", { name: userName(owner) })
        : t("Waits for an answer");
    case "granted":
      return answer?.grant_active
        ? t("Approved by {name}", { name })
        : t("Approved by {name}, and ended since", { name });
    case "declined":
      return t("Declined by {name}", { name });
    case "withdrawn":
      return t("Withdrawn");
    case "lapsed":
      return t("Lapsed");
  }
}

export function lapseOf({ lapse_cause }: AccessRequest): string | undefined {
  const causes: Partial<Record<string, string>> = {
    time: t("It was not granted in time."),
    role_grew: t("The role got more permissions than were asked for."),
    role_deleted: t("The role was deleted."),
    object_deleted: t("The object was deleted."),
    requester_inactive: t("The requester was suspended or deleted."),
    clock_corrected: t("The clock was corrected."),
  };
  return lapse_cause && (causes[lapse_cause] ?? lapse_cause);
}
