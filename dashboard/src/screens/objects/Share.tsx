// Shares an object with people and groups: a role that fits it, an end, who has access now, and its link.

import { useState } from "react";
import { isContainer } from "../../api/containers";
import { changeGrants } from "../../api/grants";
import { objectReference } from "../../api/references";
import type { CharterObject, GrantCreate, Schema } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { closeDialog } from "../../changes/Dialog";
import { covers, isCore, useSharingOptions } from "../../components/catalog";
import { ChoiceField, chosenOf, type Described, NAMED_MAX, permissionsText } from "../../components/ChoiceField";
import { useRecipients } from "../../components/choices";
import { Copy } from "../../components/Copy";
import type { Values } from "../../components/form";
import { endOf, LengthFields, NO_END } from "../../components/lengths";
import { objectPage, objectPath, subjectName } from "../../components/names";
import { ManyPickerField } from "../../components/PickerField";
import { Failure, Loading, Note } from "../../components/states";
import { list } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HasAccess } from "./HasAccess";

interface Offer extends Described {
  /** One grant for each. */
  contents: Pick<GrantCreate, "role" | "permissions">[];
}

/** Returns the roles that the caller may give, the smallest first. Each lets its holders see the object. */
interface OfferedRole {
  role: { name: string };
  gives: { description: string }[];
}

/** Names what a role gives. If a smaller role would begin with the same words, it names what this role adds. */
function roleText(gives: OfferedRole["gives"], smaller: OfferedRole[]): string {
  const namesOf = (permissions: OfferedRole["gives"]) => permissions.map((it) => it.description);
  const names = namesOf(gives);
  const beginning = (texts: string[]) => texts.slice(0, NAMED_MAX).join();
  const alike = smaller.findLast((other) => {
    const others = namesOf(other.gives);
    return (
      others.length > NAMED_MAX && beginning(others) === beginning(names) && others.every((it) => names.includes(it))
    );
  });
  if (!alike) return permissionsText(names);
  const role = alike.role.name;
  const added = names.filter((name) => !namesOf(alike.gives).includes(name));
  if (added.length === 0) return t("Here, it gives the same as {role} today", { role });
  return t("All that {role} gives, and: {permissions}", { role, permissions: permissionsText(added) });
}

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
  const offers: Offer[] = roles.map(({ role, gives }, index) => {
    const includesSeeing = gives.some((it) => it.key === read);
    const names = gives.map((it) => it.description);
    const named = roleText(gives, roles.slice(0, index));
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
  const sharedText = ({ issued }: Schema<"GrantBatchResponse">) => {
    const names = [...new Set(issued.map((grant) => subjectName(grant.subject)))];
    return t("Shared {object} with {names}.", { object: object.name, names: list(names) });
  };
  return (
    <ChangeDialog
      title={t("Share {object}", { object: object.name })}
      submit={t("Share")}
      about={objectPath(object) && t("{type} in {folder}", { type: object.type, folder: objectPath(object) })}
      done={sharedText}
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
