// Where pickers get their choices. Each is a hook of the typed text.

import { useQueries } from "@tanstack/react-query";
import { problemOf } from "../api/client";
import { objectReference } from "../api/references";
import { queryOf, useRead } from "../api/queries";
import { get } from "../api/requests";
import type { CharterObject, Permission, Schema } from "../api/types";
import { t } from "../i18n/texts";
import { useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";
import { useSharingOptions } from "./catalog";
import { groupName, isBuiltIn, objectName, objectPath, userName } from "./names";
import type { Choice, Choices } from "./Picker";

export const PLATFORM: Choice = { id: "global", name: t("Platform"), hint: t("everything that inherits") };

export function matching(choices: Choice[], text: string): Choice[] {
  const words = text.toLowerCase().split(/\s+/);
  return choices.filter(({ name, hint = "" }) => words.every((word) => `${name} ${hint}`.toLowerCase().includes(word)));
}

const LISTED_MAX = 20;
const WORDS_MAX = 20;

interface Page<Item> {
  items: Item[];
  next?: string | null;
  total?: number | null;
}

function cutOf(page: Page<unknown> | undefined): string | undefined {
  if (!page?.next) return undefined;
  const shown = page.items.length;
  return page.total
    ? t("{shown} of {total}. Type more to find the others.", { shown, total: page.total })
    : t("The first {shown}. Type more to find the others.", { shown });
}

/** In the past, the server searches only objects. Other lists are searched in their first page, and say so. */
function useSearch(text: string) {
  const as_of = useMoment();
  return {
    query: as_of ? { as_of, limit: 500 } : { q: text.slice(0, 128) || undefined, limit: LISTED_MAX },
    result<Item>(
      read: { data?: Page<Item>; isFetching: boolean; error: unknown },
      toChoice: (item: Item) => Choice,
    ): Choices {
      const choices = (read.data?.items ?? []).map(toChoice);
      const partial =
        as_of && read.data?.next ? t("When you look at the past, only the first 500 are searched.") : undefined;
      return {
        choices: as_of ? matching(choices, text) : choices,
        isLoading: read.isFetching,
        error: read.error ?? partial,
        cut: as_of ? partial : cutOf(read.data),
      };
    },
  };
}

const KEEP = { keepPrevious: true };

export const userChoice = (user: Schema<"UserRef">): Choice => ({
  id: user.id,
  name: userName(user),
  hint: user.username ?? undefined,
});
type Group = Schema<"GroupRef">;
const groupChoice = (group: Group): Choice => ({ id: group.id, name: groupName(group), hint: t("group") });

export function useUsers(text: string, object?: CharterObject): Choices {
  const search = useSearch(text);
  const mayRead = useCaller().canRead("core.user.read");
  const all = useRead(mayRead && get("/users", { query: search.query }), KEEP);
  const shared = useSharingOptions(mayRead ? undefined : object, text);
  if (mayRead) return search.result(all, userChoice);
  // A caller who can't search still knows usernames.
  if (!object) return { choices: text ? [{ id: text, name: text, hint: t("if this is their exact username") }] : [] };
  return { choices: (shared.data?.users ?? []).map(userChoice), isLoading: shared.isFetching, error: shared.error };
}

function useGroupsThat(fit: (group: Group) => boolean, text: string, object?: CharterObject): Choices {
  const search = useSearch(text);
  const mayRead = useCaller().canRead("core.group.read");
  const all = useRead(mayRead && get("/groups", { query: search.query }), KEEP);
  const shared = useSharingOptions(mayRead ? undefined : object, text);
  const data = all.data && { ...all.data, items: all.data.items.filter(fit) };
  if (mayRead) return search.result({ data, isFetching: all.isFetching, error: all.error }, groupChoice);
  const choices = (shared.data?.groups ?? []).filter(fit).map(groupChoice);
  return { choices, isLoading: shared.isFetching, error: shared.error };
}

export function useGroups(text: string): Choices {
  return useGroupsThat(() => true, text);
}

/** Leaves out the built-in groups, which take no members, approve nothing and are never eligible. */
export function useOrdinaryGroups(text: string, object?: CharterObject): Choices {
  return useGroupsThat((group) => !isBuiltIn(group), text, object);
}

/** Returns those that the caller may share an object with. They are searched here, by their translated names. */
function useBuiltInGroups(text: string, object?: CharterObject): Choices {
  const { data, isLoading, error } = useSharingOptions(object, "@");
  return { choices: matching((data?.groups ?? []).filter(isBuiltIn).map(groupChoice), text), isLoading, error };
}

export function prefixed(prefix: string, { choices, ...rest }: Choices): Choices {
  return { choices: choices.map((choice) => ({ ...choice, id: prefix + choice.id })), ...rest };
}

export function joined(...all: Choices[]): Choices {
  return {
    choices: all.flatMap((it) => it.choices),
    isLoading: all.some((it) => it.isLoading),
    error: all.find((it) => it.error)?.error,
    // A count of one list would be wrong for all of them together.
    cut: all.some((it) => it.cut) ? t("Not all are listed. Type more to find the others.") : undefined,
  };
}

export function useSubjects(text: string): Choices {
  return joined(prefixed("group:", useGroups(text)), prefixed("user:", useUsers(text)));
}

/** Returns who can get access. A built-in group can only on an object. */
export function useRecipients(text: string, object?: CharterObject): Choices {
  const groups = joined(useOrdinaryGroups(text, object), useBuiltInGroups(text, object));
  return joined(prefixed("group:", groups), prefixed("user:", useUsers(text, object)));
}

/** Returns the words that objects are searched by, if the text has any. */
export function searchWords(text: string): string | undefined {
  const words = text.slice(0, 128).split(/\s+/);
  return (
    words
      .filter((word) => !["", "/", "…"].includes(word))
      .slice(0, WORDS_MAX)
      .join(" ") || undefined
  );
}

const objectSearch = (text: string, type: string | undefined, as_of: string | undefined) =>
  get("/objects", { query: { words: searchWords(text), type, as_of, limit: LISTED_MAX } });

export function useObjects(text: string, type?: string): Choices {
  return objectChoices(useRead(objectSearch(text, type, useMoment()), KEEP));
}

/** Returns the folders, and then the objects of each container type. */
export function useContainers(text: string): Choices {
  const as_of = useMoment();
  const folders = useObjects(text, "folder");
  const types = (useCaller().object_types ?? []).filter((type) => type.container);
  const found = useQueries({ queries: types.map(({ name }) => queryOf(objectSearch(text, name, as_of))) });
  // In the past, a type may not have existed yet.
  const others = found.filter(({ error }) => problemOf(error)?.status !== 404);
  return others.length > 0 ? joined(folders, ...others.map(objectChoices)) : folders;
}

function objectChoices(found: { data?: Page<CharterObject>; isFetching: boolean; error: unknown }): Choices {
  const choices = (found.data?.items ?? []).map((object) => ({
    id: objectReference(object),
    name: object.name,
    fullName: objectName(object),
    hint: object.path?.length
      ? t("{type} in {folder}", { type: object.type, folder: objectPath(object) })
      : object.type,
  }));
  return { choices, isLoading: found.isFetching, error: found.error, cut: cutOf(found.data) };
}

export function useScopes(text: string): Choices {
  return withPlatform(useObjects(text), text);
}

export function withPlatform(objects: Choices, text: string): Choices {
  return { ...objects, choices: [...matching([PLATFORM], text), ...objects.choices] };
}

export function useRoles(text: string, scope?: "global" | "object", object?: CharterObject): Choices {
  const search = useSearch(text);
  const mayRead = useCaller().canRead("core.role.read");
  const all = useRead(mayRead && !object && get("/roles", { query: { ...search.query, scope } }), KEEP);
  const shared = useSharingOptions(object);
  const toChoice = (role: Schema<"Role">) => ({ id: role.slug, name: role.name, hint: role.slug });
  if (object) return { choices: matching((shared.data?.roles ?? []).map(toChoice), text), isLoading: shared.isLoading };
  const found = search.result(all, toChoice);
  // The role of owners can't be granted.
  return { ...found, choices: found.choices.filter((choice) => choice.id !== "owner") };
}

export function permissionChoices(permissions: Permission[], text: string): Choices {
  return {
    choices: matching(
      permissions.map(({ key, description }) => ({ id: key, name: description, hint: key })),
      text,
    ),
  };
}
