// What callers can do about a permission that they lack: ask for a role that has it, or turn to the owner.

import { useAll } from "../api/queries";
import { objectReference } from "../api/references";
import { get } from "../api/requests";
import type { CharterObject } from "../api/types";
import { t } from "../i18n/texts";
import { AskForAccess } from "../screens/access-requests/AskDialog";
import { Ask } from "../screens/requests/Ask";
import { target } from "../screens/requests/words";
import { useCaller } from "../shell/caller";
import { userName } from "./names";

interface Props {
  /** The permission, for people. */
  permission: string;
  permissionKey: string;
  /** The id of the eligibility that would give it. */
  eligibility?: string | null;
  object?: CharterObject;
}

export function HowToGet({ permission, permissionKey, eligibility, object }: Props) {
  const caller = useCaller();
  const own = useAll((cursor) => get("/user/me/eligibilities", { query: { cursor, limit: 500 } }), !!eligibility);
  const found = eligibility ? own.data?.find((it) => it.id === eligibility) : undefined;
  if (found) {
    return (
      <Ask
        label={found.rules.approvals ? t("Ask for it") : t("Take")}
        of={permission}
        title={t(found.rules.approvals ? "Ask for {target}" : "Take {target}", { target: target(found) })}
        wanted={{ role: found.role, scope: found.scope }}
        rules={found.rules}
      />
    );
  }
  if (!object) return t("Ask an administrator");
  const owner = object.owner;
  return (
    <AskForAccess
      label={owner && owner.id !== caller.user.id ? t("Ask {name}", { name: userName(owner) }) : undefined}
      of={permission}
      object={objectReference(object)}
      permission={permissionKey}
    />
  );
}
