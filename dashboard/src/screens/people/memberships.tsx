// Dialogs that change the groups of several users at once.

import { objectReference } from "../../api/references";
import { post, put } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change } from "../../changes/Change";
import { useOrdinaryGroups, useUsers } from "../../components/choices";
import { useObject } from "../../components/filters";
import { groupName, userName } from "../../components/names";
import { ManyPickerField, PickerField } from "../../components/PickerField";
import { current } from "../../components/states";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

interface Selection {
  users: User[];
  onDone: () => void;
}

const changeMembers = (id: string, body: Schema<"MembersChange">) =>
  post("/groups/{id}/members", { path: { id }, body });
const idsOf = (users: User[]) => users.map((user) => user.id);

/** A selection may hold users that the list no longer shows, so the dialog names all of them. */
const namesOf = (users: User[]) => users.map(userName).join(", ");

export function AddMembers({ group }: { group: Schema<"Group"> }) {
  const home = current(useObject(group.home && objectReference(group.home)));
  const mayShareHome = useCaller().can("core.grant.manage", home);
  // A manager who can't list users finds the same people here as when they share the group's home.
  const usePeople = (text: string) => useUsers(text, mayShareHome ? home : undefined);
  return (
    <Change
      label={t("Add members")}
      title={t("Add members to {group}", { group: groupName(group) })}
      submit={t("Add")}
      done={t("The members are added.")}
      required={["add"]}
      fields={<ManyPickerField name="add" label={t("People")} useChoices={usePeople} />}
      request={({ add }) =>
        add.includes("\n")
          ? changeMembers(group.id, { add: add.split("\n") })
          : put("/groups/{id}/members/{user}", { path: { id: group.id, user: add } })
      }
    />
  );
}

export function AddToGroup({ users, onDone }: Selection) {
  return (
    <Change
      label={t("Add to a group")}
      title={t("Add {count} user to a group|Add {count} users to a group", { count: users.length })}
      about={namesOf(users)}
      submit={t("Add")}
      done={t("The members are added.")}
      required={["group"]}
      fields={<PickerField name="group" label={t("Group")} useChoices={useOrdinaryGroups} />}
      request={({ group }) => changeMembers(group, { add: idsOf(users) })}
      onDone={onDone}
    />
  );
}

export function RemoveMembers({ group, users, onDone }: Selection & { group: Schema<"GroupRef"> }) {
  const values = { count: users.length, group: group.name };
  return (
    <Change
      label={t("Remove from the group")}
      title={t("Remove {count} member from {group}|Remove {count} members from {group}", values)}
      about={namesOf(users)}
      submit={t("Remove")}
      done={t("The members are removed.")}
      request={() => changeMembers(group.id, { remove: idsOf(users) })}
      inverse={() => changeMembers(group.id, { add: idsOf(users) })}
      onDone={onDone}
    />
  );
}
