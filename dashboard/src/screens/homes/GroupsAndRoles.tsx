// The groups and roles that belong to a folder.

import { usePages } from "../../api/queries";
import { objectReference } from "../../api/references";
import { get } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { PagedTable, Section } from "../../components/layout";
import { t } from "../../i18n/texts";
import { Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { NewGroup } from "../people/Groups";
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

export function GroupsAndRoles({ home }: { home: CharterObject }) {
  const caller = useCaller();
  return (
    <>
      {caller.canRead("core.group.read", home) && <GroupsOf home={home} />}
      {caller.canRead("core.role.read", home) && <RolesOf home={home} />}
    </>
  );
}
