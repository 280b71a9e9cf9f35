// Which set of `charter acl` manages a grant. Only the history of its object says so.

import { useAll } from "../api/queries";
import { objectReference } from "../api/references";
import { get } from "../api/requests";
import type { AuditEntry, CharterObject, Grant } from "../api/types";
import { t } from "../i18n/texts";
import { useCaller } from "../shell/caller";
import { Note } from "./states";

const termsOf = (entry: AuditEntry, values: unknown) =>
  JSON.stringify([entry.user?.id, entry.group?.id, entry.role?.id, values]);

/** An apply issues the grants of its set. An undo issues a revoked one again, under another id. */
function setOf(grant: string | null | undefined, events: AuditEntry[]): string | undefined {
  const issued = events.find((entry) => entry.type === "grant.issued" && entry.grant === grant);
  if (!issued?.undoes) return issued?.set ?? undefined;
  const original = events.find(
    (entry) =>
      entry.type === "grant.revoked" &&
      entry.offset - entry.command_index === issued.undoes &&
      termsOf(entry, entry.old) === termsOf(issued, issued.new),
  );
  return original && setOf(original.grant, events);
}

interface Props {
  grant: Grant;
  /** The object of the grant, for callers who may read only its history. */
  object?: CharterObject;
}

function useManagingSet({ grant, object }: Props) {
  const caller = useCaller();
  const scope = grant.scope.kind === "object" ? objectReference(grant.scope.object) : undefined;
  const canBeManaged = scope !== undefined && !grant.owner_grant && !grant.escalation_grant;
  const mayRead = caller.can("core.audit.read") || caller.can("core.audit.read", object);
  const query = useAll(
    (cursor) => get("/audit", { query: { object: scope, type: "grant", cursor, limit: 500 } }),
    canBeManaged && mayRead,
  );
  return {
    set: canBeManaged && query.data ? setOf(grant.id, query.data) : undefined,
    isUnknown: canBeManaged && (!mayRead || query.isError),
  };
}

export function ManagedMark(props: Props) {
  const { set } = useManagingSet(props);
  return set && <small>{t("Managed by the set “{set}”", { set })}</small>;
}

/** For a dialog that changes the grant. */
export function ManagedWarning(props: Props) {
  const { set, isUnknown } = useManagingSet(props);
  if (isUnknown) return <p className="hint">{t("It is not known whether a set of files manages this grant.")}</p>;
  return (
    set && (
      <Note icon="warn">
        {t("Managed by the set “{set}”. Change the set's files too, or applying them will bring the grant back.", {
          set,
        })}
      </Note>
    )
  );
}
