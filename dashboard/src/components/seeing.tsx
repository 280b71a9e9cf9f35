// A permission on an object is of little use to a user who can't see the object.

import { isContainer } from "../api/containers";
import { useRead } from "../api/queries";
import { pathOf } from "../api/references";
import { get } from "../api/requests";
import type { CharterObject, Permission, Schema } from "../api/types";
import { list } from "../i18n/format";
import { t } from "../i18n/texts";
import { useCaller } from "../shell/caller";
import { covers, usePermissions, useSharingOptions } from "./catalog";
import { Note } from "./states";

/** Returns the permissions to see the objects on which a permission would be used. */
export function readKeysFor(permission: Permission, object: CharterObject, types: Schema<"ObjectTypeInfo">[] = []) {
  const isForContent = isContainer(object) && !permission.object_types.includes("any");
  // A permission that lists `folder` is used on the container itself, whatever its type is.
  const listed = permission.object_types.map((name) => (name === "folder" ? object.type : name));
  const names = isForContent ? listed : [object.type];
  return types.filter((type) => names.includes(type.name)).map((type) => type.read);
}

/** `permissions` are the descriptions of those that are missing. */
export function CantSeeNote({ permissions }: { permissions: string[] }) {
  return (
    <Note icon="warn">
      {t("This does not let them see the objects that it applies to. For that, also allow {permissions}.", {
        permissions: list([...new Set(permissions)].map((name) => `“${name}”`)),
      })}
    </Note>
  );
}

interface Props {
  object: CharterObject;
  subject: string;
  /** The slug or id of a role, or the key of a permission. */
  content: string;
}

/** Warns of an allow for a subject who would not see what it is about. */
export function CantSeeWarning({ object, subject, content }: Props) {
  const caller = useCaller();
  const { describe } = usePermissions(object);
  const options = useSharingOptions(object).data;
  const access = useRead(
    caller.can("core.grant.read", object) &&
      get("/objects/{type}/{id}/access", { path: pathOf(object), query: { subject, limit: 1 } }),
  );
  if (!options || access.isLoading) return null;
  const patterns = options.roles.find((role) => role.slug === content || role.id === content)?.permissions ?? [content];
  const isGiven = (key: string) => patterns.some((pattern) => covers(pattern, key));
  const has = (key: string) =>
    access.data?.subjects[0]?.permissions.some((it) => it.permission === key && it.state === "allowed");
  const missing = options.permissions
    .filter((permission) => isGiven(permission.key))
    .map((permission) => readKeysFor(permission, object, caller.object_types))
    .filter((keys) => !keys.some((key) => isGiven(key) || has(key)))
    .flat();
  return missing.length > 0 && <CantSeeNote permissions={missing.map(describe)} />;
}
