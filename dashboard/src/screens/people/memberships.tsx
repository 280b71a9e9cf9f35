// The dialogs that add users to groups and remove them.

import { useRead } from "../../api/queries";
import { objectReference } from "../../api/references";
import { get, post, put, remove } from "../../api/requests";
import type { Schema, User, UserRef } from "../../api/types";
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

function directoryWarning({ gives }: Pick<Schema<"Group">, "gives">) {
  const name = gives?.directory && userName(gives.directory);
  return name && t("The directory {name} manages this group, and may reverse this change.", { name });
}

export function AddMembers({ group }: { group: Schema<"Group"> }) {
  const home = current(useObject(group.home && objectReference(group.home)));
  const mayShareHome = useCaller().can("core.grant.manage", home);
  // A manager who can't list users finds the same people here as when they share the group's home.
  const usePeople = (text: string) => useUsers(text, mayShareHome ? home : undefined);
  return (
    <Change
      label={t("Add members")}
      main={!group.gives?.directory}
      about={directoryWarning(group)}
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

export function RemoveMember({
  group,
  user,
  of,
}: {
  group: Schema<"GroupRef"> & Pick<Schema<"Group">, "gives">;
  user: UserRef;
  of: string;
}) {
  const path = { id: group.id, user: user.id };
  return (
    <Change
      label={t("Remove")}
      of={of}
      title={t("Remove {user} from {group}", { user: userName(user), group: group.name })}
      about={directoryWarning(group)}
      done={t("The member is removed.")}
      request={() => remove("/groups/{id}/members/{user}", { path })}
      inverse={() => put("/groups/{id}/members/{user}", { path })}
    />
  );
}

/** Returns who added a user to a group, when and why, if the caller may know that. */
export function useMembership(id: string, user: string | undefined) {
  const mayRead = useCaller().canRead("core.group.read");
  const query = useRead(mayRead && !!user && get("/groups/{id}/memberships", { path: { id }, query: { user } }));
  return query.data?.items[0]?.origin;
}
