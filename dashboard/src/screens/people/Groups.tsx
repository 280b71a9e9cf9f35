// The list of groups, and the page of one group.

import { usePages, useRead } from "../../api/queries";
import { get, patch, post, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field, SlugField, slugOf } from "../../components/form";
import { Heading, PagedTable, Resource, Tabs } from "../../components/layout";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { GroupLink, ownGroupName, isBuiltIn } from "../../components/names";
import { t } from "../../i18n/texts";
import { Link, useGoTo, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AuditList } from "../history/AuditList";
import { homePage, localSlug, slugIn, useManagement } from "../homes/home";
import { Members } from "./group/Members";
import { WhatJoiningGives } from "./group/WhatJoiningGives";
import { PeopleHeading, useSearchField } from "./Users";

type Group = Schema<"Group">;

const EXPORTED: FileColumns<Group> = { report: "groups" };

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
    <Resource
      title={t("Group")}
      query={useRead(get("/groups/{id}", { path: { id }, query: { as_of, details: "true" } }))}
    >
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
            tabs={[[page, t("Overview")], caller.can("core.audit.read") && [`${page}/history`, t("History")]]}
          />
          {tab === "history" ? (
            <AuditList filter={{ subject: `group:${group.id}` }} />
          ) : (
            <>
              {group.gives && <WhatJoiningGives group={group} gives={group.gives} />}
              <Members group={group} />
            </>
          )}
        </>
      )}
    </Resource>
  );
}
