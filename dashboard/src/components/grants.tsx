// Lists of grants, and the dialogs that change or revoke a grant.

import { changeGrants } from "../api/grants";
import { usePages } from "../api/queries";
import { get } from "../api/requests";
import type { CharterObject, Grant } from "../api/types";
import { Change } from "../changes/Change";
import { t } from "../i18n/texts";
import { Link, useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";
import { usePermissions } from "./catalog";
import { About, ChangeEnd } from "./ChangeEnd";
import { State, stateOfGrant } from "./decisions";
import { grantSummary, isDeny, period, reachLimits } from "./grantWords";
import { PagedTable } from "./layout";
import { ManagedMark } from "./managedGrants";
import { grantContent, RoleLink, ScopeLink, SubjectLink } from "./names";

interface GrantsProps {
  filter: { subject?: string; scope?: string; role?: string };
  /** The object of `scope`, if there is one. */
  object?: CharterObject;
  empty: string;
}

export function GrantActions({ grant, object }: { grant: Grant; object?: CharterObject }) {
  const { describe } = usePermissions(object);
  // Issued again with another end, the grant of an escalation would escape its rules.
  return grant.escalation_grant ? (
    <Link to="/requests">{t("From a request")}</Link>
  ) : (
    !grant.owner_grant && (
      <>
        <ChangeEnd grant={grant} object={object} />
        <Change
          label={isDeny(grant) ? t("Lift the deny") : t("Revoke")}
          of={grantSummary(grant, describe)}
          title={isDeny(grant) ? t("Lift the deny") : t("Revoke a grant")}
          about={<About grant={grant} object={object} />}
          done={isDeny(grant) ? t("The deny is lifted.") : t("The grant is revoked.")}
          object={object}
          request={() => changeGrants([], [grant]).request}
          inverse={changeGrants([], [grant]).inverse}
        />
      </>
    )
  );
}

/** The grants of a subject, a scope or a role. The column of what they have in common is left out. */
export function Grants({ filter, object, empty }: GrantsProps) {
  const caller = useCaller();
  const as_of = useMoment();
  const { describe } = usePermissions(object);
  const query = usePages((cursor) => get("/grants", { query: { ...filter, as_of, cursor } }));
  const mayManage = caller.can("core.grant.manage", object);
  const content = (grant: Grant) => (
    <>
      {grant.role ? <RoleLink role={grant.role} /> : grantContent(grant, describe)}
      {reachLimits(grant).map((limit) => (
        <small key={limit}>{limit}</small>
      ))}
      {/* The grants of a role are on too many objects to read the history of each. */}
      {!filter.role && !as_of && <ManagedMark grant={grant} object={object} />}
    </>
  );
  return (
    <PagedTable
      label={t("Grants")}
      query={query}
      rowKey={(grant) => grant.id}
      empty={empty}
      columns={[
        !filter.subject && { head: t("To"), cell: (grant) => <SubjectLink subject={grant.subject} /> },
        !filter.role && { head: t("What"), cell: content },
        !filter.scope && { head: t("On"), cell: (grant) => <ScopeLink scope={grant.scope} /> },
        {
          head: t("Effect"),
          cell: (grant) => (
            <>
              <State state={stateOfGrant(grant)} />
              {!grant.active && <small>{t("not active now")}</small>}
            </>
          ),
        },
        { head: t("Time"), cell: (grant) => period(grant) || t("no end") },
        mayManage &&
          !as_of && {
            head: t("Actions"),
            actions: true,
            cell: (grant) => <GrantActions grant={grant} object={object} />,
          },
      ]}
    />
  );
}
