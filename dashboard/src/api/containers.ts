// Which objects hold other objects: folders, and the objects of an application's container types.

import type { ObjectRef, Schema } from "./types";

type ObjectType = Schema<"ObjectTypeInfo">;

export const isContainer = (object: Pick<ObjectRef, "type" | "container">) =>
  object.type === "folder" || object.container === true;

export const containerTypes = (types: ObjectType[] = []) =>
  types.filter(({ name, container }) => isContainer({ type: name, container }));

/** Whether a reference such as `project:7` names a container. */
export const namesContainer = (reference: string | undefined, types: ObjectType[] | undefined) =>
  containerTypes(types).some(({ name }) => reference?.startsWith(`${name}:`));
