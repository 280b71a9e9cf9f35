// The permission that a question about an object means, until the user chooses another.

import { useQuery } from "@tanstack/react-query";
import { read } from "../../api/client";
import { objectReference, parseReference } from "../../api/references";
import { get } from "../../api/requests";
import { isCore, usePermissions } from "../../components/catalog";
import { useCaller } from "../../shell/caller";

const LEVELS_MAX = 8;
const CHILDREN_READ = 50;

/** Follows the first subfolders down, and returns the type of the first other object. It is null if none is found. */
async function typeInside(folder: string, signal: AbortSignal): Promise<string | null> {
  let parent = folder;
  for (let level = 0; level < LEVELS_MAX; level++) {
    const { items } = await read(get("/objects", { query: { parent, limit: CHILDREN_READ } }), signal);
    const next = items.find((it) => it.type !== "folder") ?? items[0];
    if (next?.type !== "folder") return next?.type ?? null;
    parent = objectReference(next);
  }
  return null;
}

/** Returns the permission to read an object. For a folder, it is the permission to read what the folder holds. */
export function useReadPermission(object: string | undefined): string | undefined {
  const types = useCaller().object_types ?? [];
  const { permissions, isLoading } = usePermissions();
  const type = object?.includes(":") ? parseReference(object).type : undefined;
  const ofContents = permissions.filter(({ key }) => !isCore(key) && types.some((it) => it.read === key));
  const inside = useQuery({
    queryKey: ["type inside", object],
    queryFn: ({ signal }) => typeInside(object ?? "", signal),
    enabled: type === "folder" && ofContents.length > 1,
  });
  if (!type || isLoading || inside.isLoading) return undefined;
  const readOf = (name: string | null | undefined) => types.find((it) => it.name === name)?.read;
  // A folder that is empty or deleted gets the first of these permissions.
  return (type === "folder" ? (readOf(inside.data) ?? ofContents[0]?.key) : undefined) ?? readOf(type);
}
