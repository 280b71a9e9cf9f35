// The one dialog that shares: with whom, what, where and for how long. It asks for what its page leaves open.

import { useState } from "react";
import { namesContainer } from "../../api/containers";
import { changeGrants } from "../../api/grants";
import { objectReference } from "../../api/references";
import type { CharterObject, GrantCreate, Schema } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { closeDialog } from "../../changes/Dialog";
import { usePermissions, useSharingOptions } from "../../components/catalog";
import { permissionChoices, useRecipients, useRoles, useScopes } from "../../components/choices";
import { Copy } from "../../components/Copy";
import { useObject } from "../../components/filters";
import { Field, SelectField, type Values } from "../../components/form";
import { reaches } from "../../components/grantWords";
import { endOf, LengthPills, NO_END } from "../../components/lengths";
import { objectPage, objectPath, scopeName, subjectName } from "../../components/names";
import { ManyPickerField, PickerField } from "../../components/PickerField";
import { PillsField } from "../../components/PillsField";
import { useRolesOn } from "../../components/roleChoices";
import { CantSeeWarning } from "../../components/seeing";
import { current, Failure, Loading, Note } from "../../components/states";
import { fromLocalInput, list } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HasAccess } from "./HasAccess";
import { type Offer, useOffers } from "./offers";

/** What the page says already. */
interface Given {
  subject?: string;
  scope?: string;
  role?: string;
}

/** The most roles that are offered at once. The others are searched under "Another role". */
const OFFERS_SHOWN = 8;
const OTHER_KINDS = [
  { id: "role", name: t("Another role") },
  { id: "allow", name: t("One permission") },
  { id: "deny", name: t("Deny one permission") },
];

/** Returns the id of the chosen offer or other kind. Until the user has chosen, that is the first. */
function kindOf(offers: Offer[], { kind }: Values): string {
  const all = [...offers, ...OTHER_KINDS];
  return (all.find((it) => it.id === kind) ?? all[0])?.id ?? "";
}

function RoleField({ object }: { object?: CharterObject }) {
  function useChoices(text: string) {
    const onObject = useRolesOn(object, text);
    const platformWide = useRoles(text, "global", object);
    return object ? onObject : platformWide;
  }
  return <PickerField name="content" label={t("Role")} useChoices={useChoices} isNeeded />;
}

function PermissionField({ object }: { object?: CharterObject }) {
  const grantable = useSharingOptions(object).data?.permissions;
  const permissions = usePermissions(object).choices.filter(
    ({ key }) => grantable?.some((it) => it.key === key) ?? true,
  );
  return (
    <PickerField
      name="content"
      label={t("Permission")}
      useChoices={(text) => permissionChoices(permissions, text)}
      isNeeded
    />
  );
}

function ContentFields({ object, values }: { object?: CharterObject; values: Values }) {
  const { query, offers, hasRoles } = useOffers(object);
  const caller = useCaller();
  if (object && !query.data) return query.error ? <Failure error={query.error} /> : <Loading />;
  const shown = offers.slice(0, OFFERS_SHOWN);
  const kind = kindOf(shown, values);
  const hint = shown.find((it) => it.id === kind)?.about;
  const [subject] = values.subject?.split("\n") ?? [];
  return (
    <>
      <PillsField name="kind" label={t("What")} options={[...shown, ...OTHER_KINDS]} chosen={kind} hint={hint} />
      {kind === "role" && <RoleField object={object} />}
      {kind === "role" && query.data?.more && <p className="small">{t("More roles fit than are listed.")}</p>}
      {(kind === "allow" || kind === "deny") && <PermissionField object={object} />}
      {kind !== "deny" && object && subject && values.content && (
        <CantSeeWarning object={object} subject={subject} content={values.content} />
      )}
      {object && !hasRoles && (
        <Note>
          {t("No role fits here that you may give.")}{" "}
          {caller.can("core.role.create") && (
            <Link to="/roles" onClick={closeDialog}>
              {t("Create a role")}
            </Link>
          )}
        </Note>
      )}
    </>
  );
}

function contentsOf(offers: Offer[], values: Values): Pick<GrantCreate, "role" | "permissions" | "effect">[] {
  const kind = kindOf(offers, values);
  const { content } = values;
  const offered = offers.find((it) => it.id === kind)?.contents;
  if (offered || !content) return offered ?? [];
  return [kind === "role" ? { role: content } : { permissions: [content], effect: kind === "deny" ? "deny" : "allow" }];
}

function doneText({ issued }: Schema<"GrantBatchResponse">): string {
  const names = list([...new Set(issued.map((grant) => subjectName(grant.subject)))]);
  const [first] = issued;
  if (first?.effect === "deny") return t("The deny for {names} is set.", { names });
  const object = first?.scope.kind === "object" ? first.scope.object.name : scopeName({ kind: "global" });
  return t("Shared {object} with {names}.", { object, names });
}

function CurrentAccess({ object }: { object: CharterObject }) {
  return (
    <>
      {useCaller().can("core.grant.read", object) && <HasAccess object={object} />}
      <div className="share-link">
        <p className="small">{t("The link gives no access. A person without access can use it to ask.")}</p>
        <Copy label={t("Link")} text={new URL(`#${objectPage(object)}`, document.baseURI).href} />
      </div>
    </>
  );
}

function ShareDialog({ given, object: ofPage }: { given: Given; object?: CharterObject }) {
  const [start] = useState(Date.now);
  const [scope, setScope] = useState(given.scope);
  const found = current(useObject(ofPage ? undefined : scope));
  const object = ofPage ?? found;
  const types = useCaller().object_types;
  const offered = useOffers(object);
  const offers = offered.offers.slice(0, OFFERS_SHOWN);
  const isScopeKnown = scope === "global" || (!!scope && !!object);
  const useChoices = (text: string) => useRecipients(text, object);
  const grantsOf = (values: Values<"subject" | "scope">): GrantCreate[] => {
    const not_before = fromLocalInput(values.not_before);
    const terms = {
      scope: values.scope,
      not_before,
      expires_at: endOf(values, not_before ? Date.parse(not_before) : start),
      affects: namesContainer(scope, types) ? (values.affects as Schema<"Affects">) : undefined,
    };
    const contents = given.role ? [{ role: given.role }] : contentsOf(offers, values);
    return values.subject.split("\n").flatMap((subject) => contents.map((it) => ({ subject, ...it, ...terms })));
  };
  return (
    <ChangeDialog
      title={ofPage ? t("Share {object}", { object: ofPage.name }) : t("Add a grant")}
      submit={({ kind }) => (kind === "deny" ? t("Deny") : t("Share"))}
      about={ofPage && objectPath(ofPage) && t("{type} in {folder}", { type: ofPage.type, folder: objectPath(ofPage) })}
      done={doneText}
      object={object}
      required={["subject", "scope"]}
      initial={{ subject: given.subject, scope: given.scope, length: NO_END, affects: "all" }}
      fields={(values) => (
        <>
          {!given.subject && <ManyPickerField name="subject" label={t("People or groups")} useChoices={useChoices} />}
          {!given.scope && <PickerField name="scope" label={t("Where")} useChoices={useScopes} onChoose={setScope} />}
          {!given.role && isScopeKnown && <ContentFields key={scope} object={object} values={values} />}
          <LengthPills values={values} start={Date.parse(values.not_before ?? "") || start} />
          <details className="more-fields">
            <summary>{t("More options")}</summary>
            <div className="pair">
              <Field name="not_before" type="datetime-local" label={t("Begins")} />
              {namesContainer(scope, types) && (
                <SelectField name="affects" label={t("Applies to")} options={reaches()} />
              )}
            </div>
          </details>
        </>
      )}
      request={(values) => {
        const grants = isScopeKnown && !offered.query.isLoading ? grantsOf(values) : [];
        return grants.length > 0 ? changeGrants(grants, []).request : undefined;
      }}
      inverse={changeGrants([], []).inverse}
      footer={ofPage && <CurrentAccess object={ofPage} />}
    />
  );
}

export function Share({ object }: { object: CharterObject }) {
  return (
    useCaller().can("core.grant.manage", object) && (
      <DialogButton label={t("Share")} main>
        <ShareDialog given={{ scope: objectReference(object) }} object={object} />
      </DialogButton>
    )
  );
}

/** Opens the dialog from the page of a person, a group, a role or the platform. */
export function AddGrant({ given }: { given: Given }) {
  return (
    useCaller().can("core.grant.manage") && (
      <DialogButton label={t("Add a grant")}>
        <ShareDialog given={given} />
      </DialogButton>
    )
  );
}
