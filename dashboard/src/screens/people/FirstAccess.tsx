// What invited people have from their first day on.

import { useOrdinaryGroups, useUsers } from "../../components/choices";
import type { Values } from "../../components/form";
import { ManyPickerField, PickerField } from "../../components/PickerField";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

export const COPY_HINT = t(
  "This copies their groups and their own grants, including denies and end dates. It does not copy what they own or have asked for.",
);

export function FirstAccessFields() {
  return (
    useCaller().can("core.group.manage") && (
      <>
        <ManyPickerField name="groups" label={t("Groups")} useChoices={useOrdinaryGroups} />
        <PickerField name="same_access_as" label={t("Same access as")} hint={COPY_HINT} useChoices={useUsers} />
      </>
    )
  );
}

export const firstAccessOf = ({ groups, same_access_as }: Values) => ({ groups: groups?.split("\n"), same_access_as });
