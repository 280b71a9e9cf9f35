// What the caller may do with a group or role, which depends on the folder that it belongs to.

import { useRead } from "../../api/queries";
import { objectReference } from "../../api/references";
import { post } from "../../api/requests";
import type { Permission, Schema } from "../../api/types";
import { objectPage } from "../../components/names";
import { useCaller } from "../../shell/caller";

type Home = Schema<"ObjectRef">;

export const homePage = (home: Home) => `${objectPage(home)}/groups-and-roles`;

/** The server stores a new group or role in the home that its slug names. */
export const slugIn = (home: Home | undefined, slug: string) => (home ? `${home.id}/${slug}` : slug);

export const localSlug = (slug: string) => slug.slice(slug.lastIndexOf("/") + 1);

/** Returns the caller's permissions on a home or, without a home, platform-wide. */
export function useManagement(home: Home | undefined) {
  const caller = useCaller();
  const query = useRead(
    !!home && post("/effective", { body: { object: objectReference(home) }, query: { details: "true" } }),
  );
  const allowed = (query.data?.permissions ?? []).filter((it) => it.state === "allowed" && !it.does_not_apply);
  const held: Permission[] = allowed.map(({ permission: key, description }) => ({
    key,
    description: description ?? key,
    object_types: ["folder"],
    deprecated: false,
  }));
  const can = (permission: string) => (home ? held.some(({ key }) => key === permission) : caller.can(permission));
  return { can, held, query };
}
