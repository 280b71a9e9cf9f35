// Why a cell is as it is: the grants that decide, and the ways on to all permissions and to changing them.

import { scopeReference, subjectReference } from "../../api/references";
import { State, stateOfGrant } from "../../components/decisions";
import { period } from "../../components/grantWords";
import { grantContent, objectPage, onScope, scopeName, subjectName } from "../../components/names";
import { t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";
import { sentenceOf } from "../ceilings/words";
import { type AccessMap, type Describe, grantsOf, insideText } from "./cells";
import type { Position } from "./Grid";

interface Props {
  map: AccessMap;
  position: Position;
  permission?: string;
  describe: Describe;
  onClose: () => void;
}

export function Reason({ map, position, permission, describe, onClose }: Props) {
  const row = map.rows[position.row];
  const subject = map.columns[position.column]?.subject;
  if (!row || !subject) return null;
  const cell = row.cells.find((it) => it.column === position.column);
  const { allowed = 0, denied = 0, capped = 0, hidden_grants } = cell?.access ?? {};
  const grants = cell ? grantsOf(map, cell) : [];
  const verdict = permission
    ? `${describe(permission)}: ${allowed > 0 ? t("Allowed") : denied + capped > 0 ? t("Denied") : t("Not set")}`
    : t("{allowed} allowed, {denied} denied", { allowed, denied });
  const notes = [
    capped > 0 && t("{count} capped by a ceiling", { count: capped }),
    ...(row.ceilings ?? []).map((ceiling) => sentenceOf(ceiling, describe)),
    hidden_grants && t("A grant that you may not see allows something here."),
    !row.inherits && t("Inheritance is off: no grant from above counts here."),
    cell?.can_ask && t("They can ask for a role here, for a time."),
    cell && insideText(cell),
    subject.group && t("This is the result of the group's own grants. Its members may have other grants."),
  ];
  const why = { user: subject.user?.id, permission, object: scopeReference(row.scope) };
  return (
    <aside className="reason" aria-label={t("Why")}>
      <div aria-live="polite">
        <p className="small">{scopeName(row.scope)}</p>
        <h2>{subjectName(subject)}</h2>
        <p>
          <strong>{verdict}</strong>
        </p>
        <ul>
          {grants.map((grant) => (
            <li key={grant.id}>
              <State state={stateOfGrant(grant)} />
              <p>
                {grantContent(grant, describe)}
                <small>
                  {[subjectName(grant.subject), onScope(grant.scope), period(grant)].filter(Boolean).join(" ")}
                </small>
              </p>
            </li>
          ))}
        </ul>
        {notes.map((note) => note && <small key={note}>{note}</small>)}
      </div>
      <p className="actions actions--start">
        {subject.user && (
          <Link className="btn" to={address("/why", why)}>
            {t("Ask why")}
          </Link>
        )}
        {row.scope.kind === "object" && (
          <Link
            className="btn"
            to={address(`${objectPage(row.scope.object)}/sharing`, { subject: subjectReference(subject) })}
          >
            {t("Each permission")}
          </Link>
        )}
        <button className="btn btn--bare" onClick={onClose}>
          {t("Close")}
        </button>
      </p>
    </aside>
  );
}
