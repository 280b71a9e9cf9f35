// How users, groups, roles and scopes are named for people, and linked.

import { Fragment } from "react";
import type { Grant, ObjectRef, Schema, ScopeRef, SubjectRef, UserRef } from "../api/types";
import { t } from "../i18n/texts";
import { Link } from "../shell/address";
import { useCaller } from "../shell/caller";

type AnyUser = Pick<UserRef, "id" | "username" | "display_name">;
type AnyGroup = Schema<"GroupRef">;
type AnyObject = Pick<ObjectRef, "type" | "id">;

export const userName = (user: AnyUser) =>
  user.display_name ?? user.username ?? t("User {id}", { id: user.id.slice(-6) });

/** Whether a group's members follow from the accounts, so that it can't be changed. No slug begins with `@`. */
export const isBuiltIn = (group: { slug: string }) => group.slug.startsWith("@");

/** Returns the name of a group without its home. The server names the built-in groups in English. */
export function ownGroupName({ slug, name }: Omit<AnyGroup, "id">): string {
  if (slug === "@people") return t("All people");
  const integration = /^@(.+)\.users$/.exec(slug)?.[1];
  return integration ? t("All users of {integration}", { integration }) : name;
}

/**
 * Returns the name of a group with its home, because groups of different homes may have the same name.
 * If the server sent no folder, the home is named as the beginning of the group's slug names it.
 */
export function groupName(group: Omit<AnyGroup, "id"> & { home?: ObjectRef }): string {
  const home = group.home ? objectName(group.home) : /^(.+)\/[^/]+$/.exec(group.slug)?.[1];
  return home ? `${group.name} (${home})` : ownGroupName(group);
}

export const subjectName = ({ user, group }: SubjectRef) => (user ? userName(user) : group ? groupName(group) : "");
export const objectPage = (object: AnyObject) => `/objects/${object.type}/${encodeURIComponent(object.id)}`;

/** Returns the folders above an object, such as "Europe / Production". Those that the caller can't see are "…". */
export const objectPath = ({ path = [] }: Pick<ObjectRef, "path">) => path.map((name) => name ?? "…").join(" / ");

/** Returns the name of an object after its folders, because many objects may have the same name. */
export const objectName = (object: Pick<ObjectRef, "name" | "path">) =>
  object.path?.length ? `${objectPath(object)} / ${object.name}` : object.name;

export function scopeName(scope: ScopeRef | Schema<"ChangeScope">): string {
  if (scope.kind === "object") return objectName(scope.object);
  return { global: t("Platform"), hidden: t("A hidden folder"), everywhere: t("Everywhere") }[scope.kind];
}

/** Returns a scope as a part of a sentence. */
export function onScope(scope: ScopeRef): string {
  if (scope.kind === "object") return t("on {object}", { object: objectName(scope.object) });
  return scope.kind === "global" ? t("platform-wide") : t("on a folder that you can't see");
}

/** Returns what a grant gives: its role, or its permissions. */
export function grantContent(grant: Grant, describe: (key: string) => string): string {
  return grant.role?.name ?? (grant.permissions ?? []).map(describe).join(", ");
}

/** The key of a permission. A narrow column breaks it after a dot. */
export function PermissionKey({ value }: { value: string }) {
  return value.split(/(?<=\.)/).map((part, index) => (
    <Fragment key={index}>
      {part}
      <wbr />
    </Fragment>
  ));
}

/** A name, which is a link if the caller may open its page. */
function Name({ name, to, needs }: { name: string; to: string; needs: string }) {
  return useCaller().canRead(needs) ? <Link to={to}>{name}</Link> : <span className="name">{name}</span>;
}

export function UserLink({ user }: { user: AnyUser }) {
  return <Name name={userName(user)} to={`/people/${user.id}`} needs="core.user.read" />;
}

export function GroupLink({ group }: { group: AnyGroup }) {
  return <Name name={groupName(group)} to={`/groups/${group.id}`} needs="core.group.read" />;
}

export function RoleLink({ role }: { role: { id: string; name: string } }) {
  return <Name name={role.name} to={`/roles/${role.id}`} needs="core.role.read" />;
}

export function SubjectLink({ subject: { user, group } }: { subject: SubjectRef }) {
  return user ? <UserLink user={user} /> : group && <GroupLink group={group} />;
}

export function ScopeLink({ scope }: { scope: ScopeRef }) {
  if (scope.kind === "hidden") return scopeName(scope);
  return (
    <Link to={scope.kind === "object" ? `${objectPage(scope.object)}/sharing` : "/objects"}>{scopeName(scope)}</Link>
  );
}
