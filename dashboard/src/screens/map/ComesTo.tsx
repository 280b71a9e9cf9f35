// What all grants come to for one person, in words beside each row.

import { scopeReference } from "../../api/references";
import type { Grant } from "../../api/types";
import { Mark } from "../../components/Icon";
import { grantContent, groupName } from "../../components/names";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { type AccessMap, type Describe, grantsOf, type MapRow } from "./cells";

export function ComesToHeads() {
  return [t("Comes to"), t("Through"), t("Until")].map((head) => (
    <th key={head} scope="col" className="say">
      {head}
    </th>
  ));
}

const distinct = (texts: string[]) => [...new Set(texts)].join("; ");

export function ComesTo({ map, row, describe }: { map: AccessMap; row: MapRow; describe: Describe }) {
  const cell = row.cells.find((it) => it.column === map.columns.length - 1);
  const { allowed = 0, denied = 0, capped = 0, until, hidden_grants } = cell?.access ?? {};
  const grants = cell ? grantsOf(map, cell) : [];
  const allows = grants.filter((grant) => grant.effect === "allow");
  const inside = row.cells.reduce((sum, it) => sum + it.allows_inside, 0);
  const source = ({ subject, scope }: Grant) => {
    const place = scope.kind === "object" ? scope.object.name : t("Platform");
    const origin =
      scopeReference(scope) === scopeReference(row.scope) ? t("set here") : t("from {scope}", { scope: place });
    return `${subject.group ? groupName(subject.group) : t("own grant")}, ${origin}`;
  };
  const roles = distinct(allows.map((grant) => grantContent(grant, describe))) || t("Allowed");
  const nothing = denied > 0 ? t("Denied") : inside > 0 ? t("Grants only inside") : t("Nothing");
  const uncapped = allowed === 0 ? nothing : denied > 0 ? t("{roles}, some denied", { roles }) : roles;
  const state = capped > 0 ? `${uncapped}, ${t("{count} capped by a ceiling", { count: capped })}` : uncapped;
  const shape = allowed > 0 ? "allow" : denied > 0 ? "deny" : "unset";
  const through = distinct([...grants.map(source), ...(hidden_grants ? [t("a grant that you may not see")] : [])]);
  return (
    <>
      <td className="say sep" title={state}>
        <span className={`state ${shape}`}>
          <Mark name={shape} />
          {state}
        </span>
      </td>
      <td className="say" title={through}>
        {through}
      </td>
      <td className="say">{until && fullTime(until)}</td>
    </>
  );
}
