// The groups and roles that belong to a folder.

import { usePages } from "../../api/queries";
import { objectReference } from "../../api/references";
import { get, post } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { Change } from "../../changes/Change";
import { useUsers } from "../../components/choices";
import { PagedTable, Section } from "../../components/layout";
import { PickerField } from "../../components/PickerField";
import { t } from "../../i18n/texts";
import { Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { NewGroup } from "../people/Groups";
import { Start } from "../reviews/Start";
import { NewRole } from "../roles/Roles";

const nameIn = (list: string) => ({
  head: t("Name"),
  cell: (row: { id: string; name: string; slug: string }) => (
    <>
      <Link to={`${list}/${row.id}`}>{row.name}</Link>
      <small className="key">{row.slug}</small>
    </>
  ),
});

function GroupsOf({ home }: { home: CharterObject }) {
  const as_of = useMoment();
  const query = usePages((cursor) => get("/groups", { query: { home: objectReference(home), as_of, cursor } }));
  return (
    <Section title={t("Groups")} actions={<NewGroup home={home} />}>
      <PagedTable
        label={t("Groups")}
        query={query}
        rowKey={(group) => group.id}
        empty={t("There is no group yet. A grant to a group applies to all its members.")}
        columns={[
          nameIn("/groups"),
          { head: t("Members"), cell: (group) => t("{count} member|{count} members", { count: group.members }) },
        ]}
      />
    </Section>
  );
}

function RolesOf({ home }: { home: CharterObject }) {
  const as_of = useMoment();
  const query = usePages((cursor) => get("/roles", { query: { home: objectReference(home), as_of, cursor } }));
  return (
    <Section title={t("Roles")} actions={<NewRole home={home} />}>
      <PagedTable
        label={t("Roles")}
        query={query}
        rowKey={(role) => role.id}
        empty={t("There is no role.")}
        columns={[
          nameIn("/roles"),
          { head: t("Permissions"), cell: (role) => <code>{role.permissions.join(", ")}</code> },
        ]}
      />
    </Section>
  );
}

function RemoveUser({ home }: { home: CharterObject }) {
  const useChoices = (text: string) => useUsers(text, home);
  return (
    <Change
      label={t("Remove a user")}
      title={t("Remove a user from {name}", { name: home.name })}
      submit={t("Remove")}
      about={t("The user loses their groups and grants in this home. The heir gets their objects there.")}
      done={t("The user is removed from the home.")}
      required={["user", "heir"]}
      fields={
        <>
          <PickerField name="user" label={t("User")} useChoices={useChoices} />
          <PickerField name="heir" label={t("Heir")} useChoices={useChoices} />
        </>
      }
      request={({ user, heir }) =>
        post("/changes", { body: { changes: [{ leaver: { home: objectReference(home), user, heir } }] } })
      }
    />
  );
}

export function GroupsAndRoles({ home }: { home: CharterObject }) {
  const caller = useCaller();
  const mayRemove = ["core.grant.manage", "core.group.manage"].every((key) => caller.can(key, home));
  const mayReview = caller.administrator || home.owner?.id === caller.user.id;
  return (
    <>
      <p className="actions actions--start">
        {mayRemove && <RemoveUser home={home} />}
        {mayReview && <Start home={home} />}
      </p>
      {caller.canRead("core.group.read", home) && <GroupsOf home={home} />}
      {caller.canRead("core.role.read", home) && <RolesOf home={home} />}
    </>
  );
}
