// The list of groups, and one group with its members and grants.

import { usePages, useRead } from "../../api/queries";
import { get, patch, post, put, remove } from "../../api/requests";
import type { Schema, UserRef } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field, SlugField, slugOf } from "../../components/form";
import { AddGrant, Grants } from "../../components/grants";
import { type Column, Heading, PagedTable, Resource, Section, Tabs } from "../../components/layout";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { GroupLink, ownGroupName, isBuiltIn, UserLink, userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { Link, useGoTo, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AuditList } from "../history/AuditList";
import { homePage, localSlug, slugIn, useManagement } from "../homes/home";
import { AddMembers, RemoveMembers } from "./memberships";
import { UserList } from "./UserList";
import { PeopleHeading, useSearchField } from "./Users";

type Group = Schema<"Group">;

const EXPORTED: FileColumns<Group> = { report: "groups", first: ["slug", "name", "members", "id"] };

export function NewGroup({ home }: { home?: Group["home"] }) {
  const goTo = useGoTo();
  if (!useManagement(home).can("core.group.create")) return null;
  return (
    <Change
      label={t("New group")}
      main={!home}
      title={t("New group")}
      submit={t("Create")}
      done={t("The group is created.")}
      required={["name"]}
      fields={({ name }) => (
        <>
          <Field name="name" label={t("Name")} />
          <SlugField name={name} />
        </>
      )}
      request={({ name, slug = slugOf(name) }) => post("/groups", { body: { name, slug: slugIn(home, slug) } })}
      onDone={(group) => goTo(`/groups/${group.id}`)}
    />
  );
}

export function Groups() {
  const as_of = useMoment();
  const { q, field } = useSearchField(t("Find by name"));
  const query = usePages(
    (cursor) => get("/groups", { query: as_of ? { as_of, cursor } : { q, sort: "name", cursor } }),
    { keepPrevious: true },
  );
  return (
    <>
      <PeopleHeading title={t("Groups")}>
        <ListExport
          name="groups"
          question={t("Which groups exist?")}
          filter={{ q }}
          request={(page) => get("/groups", { query: { ...page, q, as_of } })}
          columns={EXPORTED}
        />
        <NewGroup />
      </PeopleHeading>
      {field}
      <PagedTable
        label={t("Groups")}
        query={query}
        rowKey={(group) => group.id}
        empty={q ? t("Nothing matches.") : t("There is no group yet. A grant to a group applies to all its members.")}
        columns={[
          {
            head: t("Name"),
            cell: (group) => (
              <>
                <GroupLink group={group} />
                <small className="key">{group.slug}</small>
              </>
            ),
          },
          { head: t("Members"), cell: (group) => t("{count} member|{count} members", { count: group.members }) },
        ]}
      />
    </>
  );
}

export function RemoveMember({ group, user, of }: { group: Schema<"GroupRef">; user: UserRef; of: string }) {
  const path = { id: group.id, user: user.id };
  return (
    <Change
      label={t("Remove")}
      of={of}
      title={t("Remove {user} from {group}", { user: userName(user), group: group.name })}
      done={t("The member is removed.")}
      request={() => remove("/groups/{id}/members/{user}", { path })}
      inverse={() => put("/groups/{id}/members/{user}", { path })}
    />
  );
}

/** The members for callers who may not search users, and in the past. */
function PlainMembers({ group, actions }: { group: Group; actions: Column<UserRef> | false }) {
  const as_of = useMoment();
  const query = usePages((cursor) => get("/groups/{id}/members", { path: { id: group.id }, query: { as_of, cursor } }));
  const name = (user: UserRef) => (
    <>
      <UserLink user={user} /> {user.deleted && <span className="quiet">{t("Deleted")}</span>}
      <small className="key">{user.username}</small>
    </>
  );
  return (
    <PagedTable
      label={t("Members")}
      query={query}
      rowKey={(user) => user.id}
      empty={t("The group has no member yet.")}
      columns={[{ head: t("Name"), cell: name }, actions]}
    />
  );
}

function Members({ group }: { group: Group }) {
  const caller = useCaller();
  const maySearch = useMoment() === undefined && caller.can("core.user.read") && caller.can("core.group.read");
  const mayManage = useManagement(group.home).can("core.group.manage") && !isBuiltIn(group);
  const subject = `group:${group.id}`;
  const actions = mayManage && {
    head: t("Actions"),
    actions: true,
    cell: (user: UserRef) => <RemoveMember group={group} user={user} of={userName(user)} />,
  };
  return (
    <>
      <Section title={t("Grants")} actions={<AddGrant given={{ subject }} />}>
        <Grants filter={{ subject }} empty={t("The group has no grant that you may see.")} />
      </Section>
      <Section
        title={t("{count} member|{count} members", { count: group.members })}
        actions={mayManage && <AddMembers group={group} />}
      >
        {maySearch ? (
          <UserList
            key={group.id}
            label={t("Members")}
            given={{ group: group.id }}
            empty={t("The group has no member yet.")}
            columns={[actions]}
            actions={mayManage && ((users, onDone) => <RemoveMembers group={group} users={users} onDone={onDone} />)}
          />
        ) : (
          <PlainMembers group={group} actions={actions} />
        )}
      </Section>
    </>
  );
}

function GroupActions({ group: { id, name, slug, home, changed_at: version } }: { group: Group }) {
  const caller = useManagement(home);
  const goTo = useGoTo();
  return (
    <>
      {caller.can("core.group.edit") && (
        <Change
          label={t("Rename")}
          title={t("Rename {name}", { name })}
          done={t("The group is renamed.")}
          required={["name", "slug"]}
          initial={{ name, slug: localSlug(slug) }}
          fields={
            <>
              <Field name="name" label={t("Name")} />
              <SlugField />
            </>
          }
          request={({ name, slug }) => patch("/groups/{id}", { path: { id }, version, body: { name, slug } })}
        />
      )}
      {caller.can("core.group.delete") && (
        <Change
          label={t("Delete")}
          title={t("Delete {name}", { name })}
          about={t("Its grants end with it.")}
          done={t("The group is deleted.")}
          request={() => remove("/groups/{id}", { path: { id }, version })}
          onDone={() => goTo(home ? homePage(home) : "/groups")}
        />
      )}
    </>
  );
}

export function GroupPage() {
  const { id = "", tab } = useSegments();
  const caller = useCaller();
  const as_of = useMoment();
  const page = `/groups/${encodeURIComponent(id)}`;
  return (
    <Resource title={t("Group")} query={useRead(get("/groups/{id}", { path: { id }, query: { as_of } }))}>
      {(group) => (
        <>
          <Heading
            title={ownGroupName(group)}
            beside={
              <p className="beside">
                {group.slug}
                {group.home && (
                  <>
                    {" "}
                    · <Link to={homePage(group.home)}>{group.home.name}</Link>
                  </>
                )}
              </p>
            }
          >
            {!isBuiltIn(group) && <GroupActions group={group} />}
          </Heading>
          <Tabs
            label={ownGroupName(group)}
            tabs={[[page, t("Members and grants")], caller.can("core.audit.read") && [`${page}/history`, t("History")]]}
          />
          {tab === "history" ? <AuditList filter={{ subject: `group:${group.id}` }} /> : <Members group={group} />}
        </>
      )}
    </Resource>
  );
}
