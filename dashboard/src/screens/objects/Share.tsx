// Shares an object with people and groups: a role that fits it, an end, who has access now, and its link.

import { useState } from "react";
import { isContainer } from "../../api/containers";
import { changeGrants } from "../../api/grants";
import { objectReference } from "../../api/references";
import type { CharterObject, GrantCreate } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { closeDialog } from "../../changes/Dialog";
import { covers, isCore, useSharingOptions } from "../../components/catalog";
import { ChoiceField, chosenOf, type Described, permissionsText } from "../../components/ChoiceField";
import { useRecipients } from "../../components/choices";
import { Copy } from "../../components/Copy";
import type { Values } from "../../components/form";
import { endOf, LengthFields, NO_END } from "../../components/lengths";
import { objectPage, objectPath } from "../../components/names";
import { ManyPickerField } from "../../components/PickerField";
import { Failure, Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HasAccess } from "./HasAccess";

interface Offer extends Described {
  /** One grant for each. */
  contents: Pick<GrantCreate, "role" | "permissions">[];
}

/** Returns the roles that the caller may give, the smallest first. Each lets its holders see the object. */
function useOffers(object: CharterObject) {
  const query = useSharingOptions(object);
  const types = useCaller().object_types ?? [];
  const read = types.find((type) => type.name === object.type)?.read ?? "";
  const permissions = (query.data?.permissions ?? []).toSorted((a, b) => Number(isCore(a.key)) - Number(isCore(b.key)));
  const seeing = permissions.filter((it) => it.key === read);
  const toSee = seeing.map(({ key }) => ({ permissions: [key] }));
  // The built-in roles are for running Charter itself, whatever their names suggest.
  const roles = (query.data?.roles ?? [])
    .filter((role) => !role.seeded)
    .map((role) => ({ role, gives: permissions.filter(({ key }) => role.permissions.some((it) => covers(it, key))) }))
    .toSorted((a, b) => a.gives.length - b.gives.length || a.role.name.localeCompare(b.role.name));
  const offers: Offer[] = roles.map(({ role, gives }) => {
    const includesSeeing = gives.some((it) => it.key === read);
    const names = gives.map((it) => it.description);
    const named = permissionsText(names);
    return {
      id: role.id,
      name: role.name,
      about:
        includesSeeing || seeing.length === 0
          ? named
          : t("{permissions}. A second grant lets them see it.", { permissions: named }),
      permissions: names,
      contents: [{ role: role.id }, ...(includesSeeing ? [] : toSee)],
    };
  });
  // A folder would look empty without the permissions to see what applications keep in it.
  const isOfContents = (key: string) => isContainer(object) && !isCore(key) && types.some((type) => type.read === key);
  const reading = permissions.filter(({ key }) => key === read || isOfContents(key));
  const onlySee = {
    id: "see",
    name: t("Only see it"),
    about: permissionsText(reading.map((it) => it.description)),
    contents: [{ permissions: reading.map((it) => it.key) }],
  };
  return { query, offers: seeing.length > 0 ? [onlySee, ...offers] : offers, hasRoles: offers.length > 0 };
}

function ShareDialog({ object }: { object: CharterObject }) {
  const [start] = useState(Date.now);
  const { query, offers, hasRoles } = useOffers(object);
  const caller = useCaller();
  const useChoices = (text: string) => useRecipients(text, object);
  const page = objectPage(object);
  const grantsOf = (values: Values<"subject">): GrantCreate[] => {
    const terms = { scope: objectReference(object), expires_at: endOf(values, start) };
    const contents = chosenOf(offers, values.role)?.contents ?? [];
    return values.subject
      .split("\n")
      .flatMap((subject) => contents.map((content) => ({ subject, ...content, ...terms })));
  };
  return (
    <ChangeDialog
      title={t("Share {object}", { object: object.name })}
      submit={t("Share")}
      about={objectPath(object) && t("{type} in {folder}", { type: object.type, folder: objectPath(object) })}
      done={t("It is shared.")}
      object={object}
      isWide
      withoutReason
      required={["subject"]}
      initial={{ length: NO_END }}
      fields={(values) => (
        <>
          <ManyPickerField name="subject" label={t("People or groups")} useChoices={useChoices} />
          {!query.data && (query.error ? <Failure error={query.error} /> : <Loading />)}
          {query.data?.more && <p className="small">{t("More roles fit than are listed.")}</p>}
          {offers.length > 0 && <ChoiceField name="role" label={t("Role")} choices={offers} />}
          {query.data && !hasRoles && (
            <Note>
              {t("No role fits here that you may give.")}{" "}
              {caller.can("core.role.create") && (
                <Link to="/roles" onClick={closeDialog}>
                  {t("Create a role")}
                </Link>
              )}
            </Note>
          )}
          <LengthFields values={values} start={start} />
        </>
      )}
      request={(values) => {
        const grants = grantsOf(values);
        return grants.length > 0 ? changeGrants(grants, []).request : undefined;
      }}
      inverse={changeGrants([], []).inverse}
      footer={
        <>
          {caller.can("core.grant.read", object) && <HasAccess object={object} />}
          <div className="share-link">
            <p className="small">{t("The link gives no access. A person without access can use it to ask.")}</p>
            <Copy label={t("Link")} text={new URL(`#${page}`, document.baseURI).href} />
            {caller.can("core.grant.read", object) && (
              <Link to={`${page}/sharing`} onClick={closeDialog}>
                {t("Advanced: single permissions and denies")}
              </Link>
            )}
          </div>
        </>
      }
    />
  );
}

export function Share({ object }: { object: CharterObject }) {
  return (
    useCaller().can("core.grant.manage", object) && (
      <DialogButton label={t("Share")} main>
        <ShareDialog object={object} />
      </DialogButton>
    )
  );
}
