// Lists of grants, and the dialogs that issue, extend and revoke one.

import { changeGrants, reissue } from "../api/grants";
import { usePages } from "../api/queries";
import { get, post } from "../api/requests";
import type { CharterObject, Grant, Schema } from "../api/types";
import { Change } from "../changes/Change";
import { fromLocalInput, shortTime, toLocalInput } from "../i18n/format";
import { t } from "../i18n/texts";
import { Link, useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";
import { usePermissions } from "./catalog";
import { permissionChoices, useRoles, useScopes, useSubjects } from "./choices";
import { State, stateOfGrant } from "./decisions";
import { Field, PickerField, SelectField } from "./form";
import { PagedTable } from "./layout";
import { grantContent, RoleLink, ScopeLink, scopeName, SubjectLink, subjectName } from "./names";

const REACHES: Record<Schema<"Affects">, string> = {
  all: t("The folder and everything in it"),
  self_only: t("Only the folder"),
  children_only: t("Only what is in the folder"),
  self_and_direct_children: t("The folder and what is directly in it"),
  direct_children_only: t("Only what is directly in the folder"),
};

export function period({ not_before, expires_at }: Grant): string {
  const parts = [
    not_before && t("from {time}", { time: shortTime(not_before) }),
    expires_at && t("until {time}", { time: shortTime(expires_at) }),
  ];
  return parts.filter(Boolean).join(" ");
}

const summaryOf = (grant: Grant, describe: (key: string) => string) =>
  `${subjectName(grant.subject)}, ${grantContent(grant, describe)}, ${scopeName(grant.scope)}`;

export function ChangeEnd({ grant, object }: { grant: Grant; object?: CharterObject }) {
  const summary = summaryOf(grant, usePermissions(object).describe);
  return (
    <Change
      label={t("Change end")}
      of={summary}
      title={t("Change the end of a grant")}
      about={summary}
      done={t("The end of the grant is changed.")}
      object={object}
      required={grant.expires_at ? [] : ["expires_at"]}
      initial={{ expires_at: grant.expires_at ? toLocalInput(Date.parse(grant.expires_at) + 7 * 86_400_000) : "" }}
      fields={
        <Field
          name="expires_at"
          type="datetime-local"
          label={t("Ends")}
          hint={
            grant.expires_at &&
            t("Now it ends on {time}. Leave this empty for no end.", { time: shortTime(grant.expires_at) })
          }
        />
      }
      request={({ expires_at }) =>
        changeGrants([{ ...reissue(grant), expires_at: fromLocalInput(expires_at) }], [grant]).request
      }
      inverse={changeGrants([], [grant]).inverse}
    />
  );
}

interface GrantsProps {
  filter: { subject?: string; scope?: string; role?: string };
  /** The object of `scope`, if there is one. */
  object?: CharterObject;
  empty: string;
}

/** The grants of a subject, a scope or a role. The column of what they have in common is left out. */
export function Grants({ filter, object, empty }: GrantsProps) {
  const [caller, as_of, { describe }] = [useCaller(), useMoment(), usePermissions(object)];
  const query = usePages((cursor) => get("/grants", { query: { ...filter, as_of, cursor } }));
  const mayManage = caller.can("core.grant.manage", object);
  const content = (grant: Grant) => (
    <>
      {grant.role ? <RoleLink role={grant.role} /> : grantContent(grant, describe)}
      {grant.affects !== "all" && <small>{REACHES[grant.affects]}</small>}
      {grant.child_types !== "all" && (
        <small>{grant.child_types === "objects" ? t("No folders below it") : t("Only folders below it")}</small>
      )}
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
            label={t("Revoke")}
            of={summaryOf(grant, describe)}
            title={t("Revoke a grant")}
            about={summaryOf(grant, describe)}
            done={t("The grant is revoked.")}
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
  const { permissions } = usePermissions(object);
  if (!useCaller().can("core.grant.manage", object)) return null;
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
      fields={({ kind, scope }) => (
        <>
          {!given.subject && (
            <PickerField
              name="subject"
              label={t("Person or group")}
              useChoices={function useChoices(text) {
                return useSubjects(text, object);
              }}
            />
          )}
          {!given.scope && <PickerField name="scope" label={t("Scope")} useChoices={useScopes} />}
          {!given.role && <SelectField name="kind" label={t("Kind")} options={kinds} />}
          {!given.role && kind === "role" && (
            <PickerField
              name="content"
              label={t("Role")}
              useChoices={function useChoices(text) {
                return useRoles(
                  text,
                  scope === undefined ? undefined : scope === "global" ? "global" : "object",
                  object,
                );
              }}
            />
          )}
          {kind !== "role" && (
            <PickerField
              name="content"
              label={t("Permission")}
              useChoices={(text) => permissionChoices(permissions, text)}
            />
          )}
          {scope?.startsWith("folder:") && <SelectField name="affects" label={t("Applies to")} options={REACHES} />}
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
            affects: scope.startsWith("folder:") ? (affects as Schema<"Affects">) : undefined,
            not_before: fromLocalInput(not_before),
            expires_at: fromLocalInput(expires_at),
          },
        })
      }
      inverse={(grant) => changeGrants([], [grant]).request}
    />
  );
}
