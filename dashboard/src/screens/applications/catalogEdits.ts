// Edits of an application's catalog file. Each edit is a function of the file, so that another user's change stays.

import type { Schema } from "../../api/types";

type Document = Schema<"CatalogDocument">;

export type CatalogPermission = Schema<"CatalogPermission">;
export type CatalogRole = Schema<"CatalogRole">;
export type CatalogFile = Document & Required<Pick<Document, "permissions" | "object_types" | "roles">>;
export type Edit = (file: CatalogFile) => CatalogFile;

/** The role that gets each new permission. */
const ADMIN = "admin";

export function completed({
  namespace,
  revision,
  permissions = [],
  object_types = [],
  roles = [],
}: Document): CatalogFile {
  return { namespace, revision, permissions, object_types, roles };
}

/** Returns the roles from the smallest to the largest, as they are saved, so that no column moves during an edit. */
export function rolesInOrder(file: CatalogFile, saved: CatalogFile): CatalogRole[] {
  const size = ({ slug }: CatalogRole) =>
    saved.roles.find((it) => it.slug === slug)?.permissions.length ?? Number.MAX_SAFE_INTEGER;
  return file.roles.toSorted((one, other) => size(one) - size(other));
}

/** Returns the wildcard by which a role has a permission, if it has one. */
export function wildcardFor({ permissions }: CatalogRole, key: string): string | undefined {
  return permissions.find((item) => item !== key && item.endsWith("*") && key.startsWith(item.slice(0, -1)));
}

export function hasPermission(role: CatalogRole | undefined, key: string): boolean {
  return role !== undefined && (role.permissions.includes(key) || wildcardFor(role, key) !== undefined);
}

function changeRole(file: CatalogFile, slug: string, change: (role: CatalogRole) => string[]): CatalogFile {
  const changed = (role: CatalogRole) => (role.slug === slug ? { ...role, permissions: change(role) } : role);
  return { ...file, roles: file.roles.map(changed) };
}

export function setTick(slug: string, key: string, isGiven: boolean): Edit {
  return (file) =>
    changeRole(file, slug, (role) => {
      if (!isGiven) return role.permissions.filter((item) => item !== key);
      return hasPermission(role, key) ? role.permissions : [...role.permissions, key];
    });
}

export function addPermission(permission: CatalogPermission): Edit {
  return (file) => {
    if (file.permissions.some((it) => it.key === permission.key)) return file;
    return setTick(ADMIN, permission.key, true)({ ...file, permissions: [...file.permissions, permission] });
  };
}

export function describePermission(key: string, description: string | undefined): Edit {
  return (file) => ({
    ...file,
    permissions: file.permissions.map((it) => (it.key === key ? { ...it, description } : it)),
  });
}

/** The server deprecates a saved permission that the file leaves out. */
export function removePermission(key: string): Edit {
  return (file) => ({
    ...file,
    permissions: file.permissions.filter((it) => it.key !== key),
    roles: file.roles.map((role) => ({ ...role, permissions: role.permissions.filter((item) => item !== key) })),
  });
}

/** Adds the types and permissions of a catalog that the server has proposed. */
export function addTypes(proposed: CatalogFile): Edit {
  return (file) => {
    const isNew = ({ name }: { name: string }) => !file.object_types.some((it) => it.name === name);
    const withTypes = { ...file, object_types: [...file.object_types, ...proposed.object_types.filter(isNew)] };
    return proposed.permissions.reduce((edited, permission) => addPermission(permission)(edited), withTypes);
  };
}

export function addRole(role: CatalogRole): Edit {
  return (file) => (file.roles.some((it) => it.slug === role.slug) ? file : { ...file, roles: [...file.roles, role] });
}

/** The server keeps the roles that a file leaves out, so the table keeps them too. */
export function replaceBy(uploaded: CatalogFile): Edit {
  return (file) => {
    const named = (role: CatalogRole) => ({
      ...role,
      name: role.name ?? file.roles.find((it) => it.slug === role.slug)?.name,
    });
    const kept = file.roles.filter((role) => !uploaded.roles.some((it) => it.slug === role.slug));
    return {
      ...uploaded,
      revision: uploaded.revision ?? file.revision,
      roles: [...uploaded.roles.map(named), ...kept],
    };
  };
}

/** Returns a text for each part of a file, by what the part is about. Neither order nor defaults count. */
function partsOf({ revision, permissions, object_types, roles }: CatalogFile): Map<string, string> {
  const parts = new Map([["revision", String(revision ?? 0)]]);
  for (const { key, description, object_types = [] } of permissions)
    parts.set(`permission ${key}`, JSON.stringify([description ?? key, object_types.toSorted()]));
  for (const { name, container = false, read, create, manage, aliases = {} } of object_types)
    parts.set(`type ${name}`, JSON.stringify([container, read, create, manage, Object.entries(aliases).sort()]));
  for (const role of roles) {
    parts.set(`role ${role.slug}`, role.name ?? role.slug);
    for (const item of role.permissions) parts.set(`tick ${role.slug} ${item}`, "");
  }
  return parts;
}

/** Returns what differs, such as `permission docs.page.edit` or `tick viewer docs.page.edit`. */
export function differences(saved: CatalogFile, edited: CatalogFile): Set<string> {
  const before = partsOf(saved);
  const after = partsOf(edited);
  return new Set([...before.keys(), ...after.keys()].filter((part) => before.get(part) !== after.get(part)));
}

/** Returns the type under which a permission is listed. The permission to create a type applies to its containers. */
export function typeOf({ object_types }: CatalogFile, permission: CatalogPermission): string | undefined {
  const { key } = permission;
  const naming = object_types.find((it) => [it.read, it.create, it.manage].includes(key));
  const inKey = object_types.find((it) => it.name === key.split(".")[1]);
  const appliedTo = object_types.find((it) => permission.object_types?.includes(it.name));
  return (inKey ?? naming ?? appliedTo)?.name;
}
