// The roles that the dialog for sharing offers on an object, the smallest first. Each lets its holders see the object.

import { isContainer } from "../../api/containers";
import type { CharterObject, GrantCreate } from "../../api/types";
import { covers, isCore, useSharingOptions } from "../../components/catalog";
import { permissionsText } from "../../components/ChoiceField";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

export interface Offer {
  id: string;
  name: string;
  /** What it allows, in words. */
  about: string;
  /** One grant for each. */
  contents: Pick<GrantCreate, "role" | "permissions">[];
}

export function useOffers(object: CharterObject | undefined) {
  const query = useSharingOptions(object);
  const types = useCaller().object_types ?? [];
  const read = types.find((type) => type.name === object?.type)?.read ?? "";
  const permissions = (query.data?.permissions ?? []).toSorted((a, b) => Number(isCore(a.key)) - Number(isCore(b.key)));
  const toSee = permissions.filter((it) => it.key === read).map(({ key }) => ({ permissions: [key] }));
  // The built-in roles are for running Charter itself, whatever their names suggest.
  const roles = (query.data?.roles ?? [])
    .filter((role) => !role.seeded)
    .map((role) => ({ role, gives: permissions.filter(({ key }) => role.permissions.some((it) => covers(it, key))) }))
    .toSorted((a, b) => a.gives.length - b.gives.length || a.role.name.localeCompare(b.role.name));
  const offers: Offer[] = roles.map(({ role, gives }) => ({
    id: role.id,
    name: role.name,
    about: permissionsText(gives.map((it) => it.description)),
    contents: [{ role: role.id }, ...(gives.some((it) => it.key === read) ? [] : toSee)],
  }));
  // A folder would look empty without the permissions to see what applications keep in it.
  const isOfContents = (key: string) =>
    !!object && isContainer(object) && !isCore(key) && types.some((type) => type.read === key);
  const reading = permissions.filter(({ key }) => key === read || isOfContents(key));
  const onlySee = {
    id: "see",
    name: t("Only see it"),
    about: permissionsText(reading.map((it) => it.description)),
    contents: [{ permissions: reading.map((it) => it.key) }],
  };
  return { query, offers: toSee.length > 0 ? [onlySee, ...offers] : offers, hasRoles: offers.length > 0 };
}
