// The members of a group, each with who added them, when and why.

import { usePages, useRead } from "../../../api/queries";
import { objectReference } from "../../../api/references";
import { get, post } from "../../../api/requests";
import type { Schema } from "../../../api/types";
import { few } from "../../../changes/summaryWords";
import { SearchBox } from "../../../components/form";
import { useSettled } from "../../../components/hooks";
import { Section } from "../../../components/layout";
import { isBuiltIn, UserLink, userName } from "../../../components/names";
import { Loaded, More, Note } from "../../../components/states";
import { rich, t } from "../../../i18n/texts";
import { address, Link, useAddress, useMoment } from "../../../shell/address";
import { useCaller } from "../../../shell/caller";
import { homePage, useManagement } from "../../homes/home";
import { AddMembers, RemoveMember } from "../memberships";
import { PeopleExport } from "../PeopleExport";
import { OriginCells } from "./OriginCells";

type Group = Schema<"Group">;
type Member = Schema<"GroupMember">;

/** A longer list gets a search field. */
const UNSEARCHED_MAX = 20;
const PAGE_ROWS = 500;
const MANAGERS_NAMED = 4;

function HomeManagers({ home }: { home: NonNullable<Group["home"]> }) {
  const body = { permission: "core.group.manage", object: objectReference(home), limit: MANAGERS_NAMED + 1 };
  const managers = useRead(useCaller().canRead("core.decision.read") && post("/who-can", { body })).data?.users ?? [];
  const link = <Link to={homePage(home)}>{home.name}</Link>;
  return managers.length > 0 && managers.length <= MANAGERS_NAMED
    ? rich("Managed by {names}, who manage {home}.", {
        names: few(managers.map((it) => userName(it.user))),
        home: link,
      })
    : rich("Managed by the managers of {home}.", { home: link });
}

function ManagedBy({ group }: { group: Group }) {
  const directory = group.gives?.directory;
  if (isBuiltIn(group)) return t("Charter keeps this list itself.");
  if (directory)
    return rich("Managed by the directory {name}. Change members there.", { name: <UserLink user={directory} /> });
  return group.home ? <HomeManagers home={group.home} /> : t("Managed by the users who may manage all groups.");
}

function MemberTable({ group, members, mayManage }: { group: Group; members: Member[]; mayManage: boolean }) {
  return (
    <table className="gives" aria-label={t("Members")}>
      <colgroup>
        <col />
        <col className="gives-by" />
        <col className="gives-why" />
        <col className="gives-actions" />
      </colgroup>
      <thead>
        <tr>
          <th scope="col">{t("Name")}</th>
          <th scope="col">{t("Added by")}</th>
          <th scope="col">{t("Reason")}</th>
          <th scope="col">
            <span className="vh">{t("Actions")}</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {members.map((member) => (
          <tr key={member.id}>
            <th scope="row">
              <UserLink user={member} /> <code className="key">{member.username}</code>{" "}
              {member.deleted && <span className="quiet">{t("Deleted")}</span>}
            </th>
            <OriginCells origin={member.origin} />
            <td>
              <div className="actions">
                {mayManage && <RemoveMember group={group} user={member} of={userName(member)} />}
              </div>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Members({ group }: { group: Group }) {
  const as_of = useMoment();
  const mayReadUsers = useCaller().can("core.user.read") && !as_of;
  const mayManage = useManagement(group.home).can("core.group.manage") && !isBuiltIn(group);
  const [{ q }, setAddress] = useAddress();
  const text = useSettled(q, 120)?.toLowerCase() ?? "";
  const query = usePages((cursor) =>
    get("/groups/{id}/memberships", { path: { id: group.id }, query: { as_of, cursor, limit: PAGE_ROWS } }),
  );
  const matches = (it: Member) => `${userName(it)} ${it.username ?? ""}`.toLowerCase().includes(text);
  const actions = (
    <>
      {group.members > UNSEARCHED_MAX && (
        <SearchBox label={t("Find by name")} value={q} onChange={(q) => setAddress({ q })} />
      )}
      {mayReadUsers && <PeopleExport name={t("Members")} query={{ group: group.id, sort: "name" }} />}
      {mayManage && <AddMembers group={group} />}
    </>
  );
  return (
    <Section title={t("{count} member|{count} members", { count: group.members })} actions={actions}>
      <p className="managed-by">
        <ManagedBy group={group} />
      </p>
      <Loaded query={query}>
        {({ pages }) => {
          const loaded = pages.flatMap((page) => page.items);
          // The server lists the oldest accounts first, so only a whole list can have the newest members first.
          const newestFirst = (a: Member, b: Member) => (b.origin?.offset ?? 0) - (a.origin?.offset ?? 0);
          const members = (query.hasNextPage ? loaded : loaded.toSorted(newestFirst)).filter(matches);
          return (
            <>
              {query.hasNextPage && (
                <Note icon="warn">
                  {t("Only the first {count} members are listed and searched.", { count: loaded.length })}{" "}
                  {mayReadUsers && (
                    <Link to={address("/people", { group: group.id, q })}>{t("Search all members")}</Link>
                  )}
                </Note>
              )}
              {members.length > 0 && <MemberTable group={group} members={members} mayManage={mayManage} />}
              {members.length === 0 && !query.hasNextPage && (
                <Note>{text ? t("Nothing matches.") : t("The group has no member yet.")}</Note>
              )}
              <More query={query} />
            </>
          );
        }}
      </Loaded>
    </Section>
  );
}
