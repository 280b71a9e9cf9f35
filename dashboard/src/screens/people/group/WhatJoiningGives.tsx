// One table with all that the members of a group get, and with what limits them.

import type { ReactNode } from "react";
import type { Schema } from "../../../api/types";
import { usePermissions } from "../../../components/catalog";
import { GrantActions } from "../../../components/grants";
import { Icon, Mark } from "../../../components/Icon";
import { Section } from "../../../components/layout";
import { ManagedMark } from "../../../components/managedGrants";
import { isBuiltIn, RoleLink, ScopeLink } from "../../../components/names";
import { Note } from "../../../components/states";
import { t } from "../../../i18n/texts";
import { Link, useMoment } from "../../../shell/address";
import { useCaller } from "../../../shell/caller";
import { CEILINGS_PAGE } from "../../ceilings/words";
import { AddGrant } from "../../objects/Share";
import { LetAsk, WithdrawEligibility } from "../../requests/Eligibilities";
import { type Gift, giftsOf } from "./gifts";
import { OriginCells } from "./OriginCells";

const MARKS: Record<Gift["kind"], ReactNode> = {
  allowed: <Mark name="allow" />,
  asks: <Icon name="help" />,
  takes: <Icon name="warn" />,
  approves: <Icon name="ok" />,
  denied: <Mark name="deny" />,
  capped: <Icon name="ceiling" />,
  exempt: <Icon name="ceiling" />,
};

function Actions({ gift: { grant, eligibility, ceiling } }: { gift: Gift }) {
  const caller = useCaller();
  if (grant) return caller.can("core.grant.manage") && <GrantActions grant={grant} />;
  if (eligibility) return caller.can("core.escalation.configure") && <WithdrawEligibility eligibility={eligibility} />;
  return (
    ceiling &&
    caller.administrator && (
      <Link className="btn" to={`${CEILINGS_PAGE}/${ceiling.id}`}>
        {t("Edit")}
      </Link>
    )
  );
}

function Row({ gift }: { gift: Gift }) {
  const isPast = useMoment() !== undefined;
  const colour = gift.kind === "allowed" ? "allow" : gift.isLimit ? "deny" : "";
  return (
    <tr>
      <td>
        <span className={`state ${colour}`}>
          {MARKS[gift.kind]}
          {gift.how}
        </span>
      </td>
      <th scope="row">
        {gift.grant?.role ? <RoleLink role={gift.grant.role} /> : <b>{gift.what}</b>}
        {gift.grant && !isPast && <ManagedMark grant={gift.grant} />}
      </th>
      <td>
        {gift.scope ? <ScopeLink scope={gift.scope} /> : gift.where}
        <small>{gift.terms}</small>
      </td>
      <OriginCells origin={gift.origin} />
      <td>
        <div className="actions">{!isPast && <Actions gift={gift} />}</div>
      </td>
    </tr>
  );
}

export function WhatJoiningGives({ group, gives }: { group: Schema<"Group">; gives: Schema<"GroupAccess"> }) {
  const gifts = giftsOf(group, gives, usePermissions().describe);
  const subject = `group:${group.id}`;
  const title = t("What joining gives");
  const actions = (
    <>
      {!isBuiltIn(group) && <LetAsk label={t("Let them ask")} subject={subject} />}
      <AddGrant given={{ subject }} />
    </>
  );
  return (
    <Section title={title} actions={actions}>
      {gives.hidden > 0 && (
        <Note icon="lock">
          {t(
            "The group gives {count} more thing that you may not see.|The group gives {count} more things that you may not see.",
            { count: gives.hidden },
          )}
        </Note>
      )}
      {gives.more > 0 && <Note icon="warn">{t("{count} more are not listed.", { count: gives.more })}</Note>}
      {gifts.length + gives.hidden === 0 && <Note>{t("Joining this group gives no access yet.")}</Note>}
      {gifts.length > 0 && (
        <table className="gives" aria-label={title}>
          <colgroup>
            <col className="gives-how" />
            <col className="gives-what" />
            <col />
            <col className="gives-by" />
            <col className="gives-why" />
            <col className="gives-actions" />
          </colgroup>
          <thead>
            <tr>
              <th scope="col" colSpan={2}>
                {t("What")}
              </th>
              <th scope="col">{t("Where")}</th>
              <th scope="col">{t("Set by")}</th>
              <th scope="col">{t("Reason")}</th>
              <th scope="col">
                <span className="vh">{t("Actions")}</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {gifts.map((gift) => (
              <Row key={gift.key} gift={gift} />
            ))}
          </tbody>
        </table>
      )}
    </Section>
  );
}
