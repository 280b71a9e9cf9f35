// The permissions of the catalog, as far as the caller may know them.

import { isContainer } from "../api/containers";
import { objectReference, pathOf } from "../api/references";
import { useRead } from "../api/queries";
import { get, post } from "../api/requests";
import type { CharterObject, Permission, Schema } from "../api/types";
import { t } from "../i18n/texts";
import { useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";

export function useCatalog() {
  const caller = useCaller();
  const as_of = useMoment();
  const query = useRead(
    caller.canRead("core.permission.read") && get("/permissions", { query: { shape: "tree", as_of } }),
  );
  const namespaces = query.data?.tree ?? [];
  // Charter's own permissions come last: most questions are about those of modules.
  const tree = namespaces.toSorted((a, b) => Number(a.namespace === "core") - Number(b.namespace === "core"));
  const permissions = tree.flatMap((namespace) => namespace.resources.flatMap((resource) => resource.permissions));
  return { query, tree, permissions };
}

/** Returns what the caller can grant on an object. Owners get it without the permission to read the catalog. */
export function useSharingOptions(object: CharterObject | undefined, q?: string) {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const mayShare = !isPast && object !== undefined && caller.can("core.grant.manage", object);
  const request =
    mayShare && get("/objects/{type}/{id}/sharing", { path: pathOf(object), query: { q: q || undefined } });
  return useRead(request, { keepPrevious: q !== undefined });
}

/** Returns the permissions that callers may know who may not read the catalog: those of the types that they see. */
function useKnownPermissions(object: CharterObject | undefined) {
  const body = { object: object && objectReference(object) };
  const query = useRead(
    !useCaller().canRead("core.permission.read") && post("/effective", { body, query: { details: "true" } }),
  );
  const permissions = query.data?.permissions.flatMap(({ permission: key, description, does_not_apply }) =>
    description && !does_not_apply ? { key, description, object_types: [], deprecated: false } : [],
  );
  return { permissions, isLoading: query.isLoading };
}

/** The beginnings of the keys of each feature's permissions. */
const KEYS_OF_FEATURES: Partial<Record<Schema<"OptionalFeature">, string>> = {
  agents: "core.agent.",
  deploys: "core.app.",
  access_files: "core.acl.",
  clusters: "core.escalation.report",
};

/** Returns whether a permission is worth offering, which it is not while its feature is unused. */
export function useIsOffered(): (key: string) => boolean {
  const unused = (useCaller().unused_features ?? []).flatMap((feature) => KEYS_OF_FEATURES[feature] ?? []);
  return (key) => !unused.some((start) => key.startsWith(start));
}

/** Returns the permissions that mean something on an object, or all of them, and a function that describes one. */
export function usePermissions(object?: CharterObject) {
  const catalog = useCatalog();
  const own = useKnownPermissions(object);
  const caller = useCaller();
  const isOffered = useIsOffered();
  const applies = ({ object_types: types }: Permission) =>
    !object || types.includes(object.type) || types.includes("any") || (isContainer(object) && types.length > 0);
  const undescribed = (key: string) => ({ key, description: key, object_types: [], deprecated: false });
  const known = catalog.query.data ? catalog.permissions.filter(applies) : own.permissions;
  const permissions: Permission[] = (known ?? (object ?? caller).permissions.map(undescribed)).toSorted(
    (a, b) => Number(isCore(a.key)) - Number(isCore(b.key)),
  );
  const descriptions = new Map([...catalog.permissions, ...permissions].map((it) => [it.key, it.description]));
  const describe = (key: string) => {
    if (key === "*") return t("Everything");
    return key.endsWith(".*")
      ? t("All of “{name}”, now and later", { name: key.slice(0, -2) })
      : (descriptions.get(key) ?? key);
  };
  return {
    permissions,
    /** The permissions that a list to choose from has. */
    choices: permissions.filter(({ key }) => isOffered(key)),
    describe,
    isLoading: catalog.query.isLoading || own.isLoading,
    isComplete: known !== undefined,
  };
}

export const isCore = (key: string) => key.startsWith("core.");

/** Whether a key or a wildcard of a role stands for a permission. */
export function covers(pattern: string, key: string): boolean {
  return pattern === key || (pattern.endsWith("*") && key.startsWith(pattern.slice(0, -1)));
}

export const capitalized = (word: string) => word.charAt(0).toUpperCase() + word.slice(1);

/** Groups permissions by `namespace.resource`, in their order. */
export function byResource<Item extends { key: string }>(items: Item[]) {
  const groups = new Map<string, { namespace: string; resource: string; items: Item[] }>();
  for (const item of items) {
    const [namespace = "", resource = ""] = item.key.split(".");
    const group = groups.get(`${namespace}.${resource}`) ?? { namespace, resource, items: [] };
    group.items.push(item);
    groups.set(`${namespace}.${resource}`, group);
  }
  return [...groups.values()];
}
