// What an approver of an escalation needs to know: what the role would add, and the requester's earlier requests.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { Section, Table } from "../../components/layout";
import { PermissionKey, userName } from "../../components/names";
import { Loaded, Note } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { Approval } from "./Approval";
import { headline, stateName, target } from "./words";

type Permission = Schema<"RequestedPermission">;

const EARLIER_SHOWN = 5;

const isNew = (permission: Permission) => permission.new_objects > 0 || permission.new_on_scope;

function extent({ objects, new_objects, new_on_scope }: Permission, isPlatform: boolean): string {
  if (objects === 0) {
    if (isPlatform) return t("platform-wide");
    return new_on_scope ? t("on objects that are created there") : "";
  }
  const where = t("on {count} object|on {count} objects", { count: objects });
  const isPartlyNew = new_objects < objects && (new_objects > 0 || new_on_scope);
  return isPartlyNew ? t("{where}, new on {count}", { where, count: new_objects }) : where;
}

function PermissionTable({ label, rows, isPlatform }: { label: string; rows: Permission[]; isPlatform: boolean }) {
  if (rows.length === 0) return null;
  return (
    <>
      <h3>{label}</h3>
      <Table
        label={label}
        rows={rows}
        rowKey={(it) => it.key}
        empty=""
        columns={[
          {
            head: t("Permission"),
            cell: (it) => (
              <>
                {it.description}
                <small className="key">
                  <PermissionKey value={it.key} />
                </small>
              </>
            ),
          },
          { head: t("Where"), cell: (it) => extent(it, isPlatform) },
        ]}
      />
    </>
  );
}

function WhatItAdds({ escalation }: { escalation: Escalation }) {
  const { describe } = usePermissions();
  const access = escalation.requested_access;
  const patterns = escalation.role_permissions ?? [];
  const user = userName(escalation.user);
  const isPlatform = escalation.scope === "global";
  const permissions = (access?.permissions ?? []).toSorted((a, b) => b.new_objects - a.new_objects);
  const added = permissions.filter(isNew);
  // Without the server's list, as during an upgrade, the role's own items are all that is known.
  const unexpanded = access ? patterns.filter((pattern) => pattern.endsWith("*")) : patterns;
  return (
    <Section title={t("If you approve")}>
      {access?.complete === false && (
        <Note icon="warn" alert>
          {t("The scope is too large to count. There are more objects than these numbers say, and more may be new.")}
        </Note>
      )}
      {escalation.extends && <p>{t("{user} keeps the role for longer.", { user })}</p>}
      <PermissionTable
        label={t("{count} permission is new to {user}|{count} permissions are new to {user}", {
          count: added.length,
          user,
        })}
        rows={added}
        isPlatform={isPlatform}
      />
      <PermissionTable
        label={t("Not new to {user}", { user })}
        rows={permissions.filter((it) => !isNew(it))}
        isPlatform={isPlatform}
      />
      {unexpanded.length > 0 && (
        <p className="hint">{t("The role includes: {items}.", { items: unexpanded.map(describe).join("; ") })}</p>
      )}
    </Section>
  );
}

function EarlierRequests({ escalation }: { escalation: Escalation }) {
  // One more than is shown, because this request is among them.
  const query = useRead(get("/escalations", { query: { user: escalation.user.id, limit: EARLIER_SHOWN + 1 } }));
  return (
    <Section title={t("Other requests of {user}", { user: userName(escalation.user) })}>
      <Loaded query={query}>
        {({ items, next }) => (
          <>
            <ul className="lines">
              {items
                .filter((it) => it.id !== escalation.id)
                .map((it) => (
                  <li key={it.id}>
                    <Link to={`/requests/${it.id}`}>{target(it)}</Link>
                    <small>
                      {shortTime(it.requested_at)}, {stateName(it.state)}
                    </small>
                  </li>
                ))}
            </ul>
            <p className="hint">{next ? t("There are older ones too.") : t("There are no others that you may see.")}</p>
          </>
        )}
      </Loaded>
    </Section>
  );
}

export function EscalationApproval({ escalation: it }: { escalation: Escalation }) {
  const path = { id: it.id };
  const startsAtOnce =
    !it.rules.activation_seconds && !it.extends && it.approvals.length + 1 >= (it.rules.approvals ?? 1);
  const shortened = (seconds: number | undefined) => (seconds === it.seconds ? undefined : seconds);
  return (
    <Approval
      subject={headline(it)}
      receiver={{ user: userName(it.user), role: it.role_display_name ?? it.role }}
      asked={it.seconds}
      startsLater={!startsAtOnce}
      overrulesDeny={it.requested_access?.overrules_deny}
      approval={({ seconds, reason }) =>
        post("/escalations/{id}/approve", { path, body: { reason, seconds: shortened(seconds) } })
      }
      refusal={(reason) => post("/escalations/{id}/deny", { path, body: { reason } })}
      effects={() => <WhatItAdds escalation={it} />}
      more={<EarlierRequests escalation={it} />}
    />
  );
}
