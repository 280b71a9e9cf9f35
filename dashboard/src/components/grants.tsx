// Lists of grants, and the dialogs that issue and revoke one.

import { namesContainer } from "../api/containers";
import { changeGrants } from "../api/grants";
import { usePages } from "../api/queries";
import { get, post } from "../api/requests";
import type { CharterObject, Grant, Schema } from "../api/types";
import { Change } from "../changes/Change";
import { fromLocalInput } from "../i18n/format";
import { t } from "../i18n/texts";
import { Link, useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";
import { usePermissions, useSharingOptions } from "./catalog";
import { About, ChangeEnd } from "./ChangeEnd";
import { permissionChoices, useRecipients, useRoles, useScopes } from "./choices";
import { State, stateOfGrant } from "./decisions";
import { useObject } from "./filters";
import { Field, SelectField } from "./form";
import { PickerField } from "./PickerField";
import { grantSummary, isDeny, period, reaches, reachLimits } from "./grantWords";
import { PagedTable } from "./layout";
import { ManagedMark } from "./managedGrants";
import { grantContent, RoleLink, ScopeLink, SubjectLink } from "./names";
import { useRolesOn } from "./roleChoices";
import { CantSeeWarning } from "./seeing";

interface GrantsProps {
  filter: { subject?: string; scope?: string; role?: string };
  /** The object of `scope`, if there is one. */
  object?: CharterObject;
  empty: string;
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
  const actions = (grant: Grant) =>
    // Issued again with another end, the grant of an escalation would escape its rules.
    grant.escalation_grant ? (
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
        mayManage && !as_of && { head: t("Actions"), actions: true, cell: actions },
      ]}
    />
  );
}

/** The picker of a role. For an object, it says what each role allows there. */
function RoleField({ scope, object }: { scope?: string; object?: CharterObject }) {
  const chosen = useObject(object ? undefined : scope).data ?? object;
  function useChoices(text: string) {
    const onObject = useRolesOn(chosen, text);
    const all = useRoles(text, scope === undefined ? undefined : scope === "global" ? "global" : "object", chosen);
    return chosen ? onObject : all;
  }
  return <PickerField name="content" label={t("Role")} useChoices={useChoices} />;
}

function AllowWarning(props: { scope: string; subject: string; content: string; object?: CharterObject }) {
  const object = useObject(props.object ? undefined : props.scope).data ?? props.object;
  return object && <CantSeeWarning {...props} object={object} />;
}

/** Issues a grant. The dialog asks for what `given` leaves open. */
export function AddGrant({
  given,
  object,
  main,
}: {
  given: GrantsProps["filter"];
  object?: CharterObject;
  main?: boolean;
}) {
  const known = usePermissions(object).permissions;
  const grantable = useSharingOptions(object).data?.permissions;
  const permissions = known.filter(({ key }) => grantable?.some((it) => it.key === key) ?? true);
  const caller = useCaller();
  if (!caller.can("core.grant.manage", object)) return null;
  const kinds = { role: t("Allow a role"), allow: t("Allow one permission"), deny: t("Deny one permission") };
  return (
    <Change
      label={t("Add a grant")}
      main={main}
      title={t("Add a grant")}
      submit={t("Add the grant")}
      done={t("The grant is added.")}
      object={object}
      required={["subject", "scope", "content"]}
      initial={{ subject: given.subject, scope: given.scope, content: given.role, kind: "role", affects: "all" }}
      fields={({ kind, scope, subject, content }) => (
        <>
          {!given.subject && (
            <PickerField
              name="subject"
              label={t("Person or group")}
              useChoices={function useChoices(text) {
                return useRecipients(text, object);
              }}
            />
          )}
          {!given.scope && <PickerField name="scope" label={t("Scope")} useChoices={useScopes} />}
          {!given.role && <SelectField name="kind" label={t("Kind")} options={kinds} />}
          {!given.role && kind === "role" && <RoleField scope={scope} object={object} />}
          {kind !== "role" && (
            <PickerField
              name="content"
              label={t("Permission")}
              useChoices={(text) => permissionChoices(permissions, text)}
            />
          )}
          {kind !== "deny" && scope && subject && content && (
            <AllowWarning scope={scope} subject={subject} content={content} object={object} />
          )}
          {namesContainer(scope, caller.object_types) && (
            <SelectField name="affects" label={t("Applies to")} options={reaches()} />
          )}
          <div className="pair">
            <Field name="not_before" type="datetime-local" label={t("Begins")} />
            <Field name="expires_at" type="datetime-local" label={t("Ends")} />
          </div>
        </>
      )}
      request={({ subject, scope, content, kind, affects, not_before, expires_at }) =>
        post("/grants", {
          body: {
            subject,
            scope,
            ...(kind === "role"
              ? { role: content }
              : { permissions: [content], effect: kind === "deny" ? "deny" : "allow" }),
            affects: namesContainer(scope, caller.object_types) ? (affects as Schema<"Affects">) : undefined,
            not_before: fromLocalInput(not_before),
            expires_at: fromLocalInput(expires_at),
          },
        })
      }
      inverse={(grant) => changeGrants([], [grant]).request}
    />
  );
}
