// The roles that can be granted on an object, those that fit it first.

import type { CharterObject } from "../api/types";
import { t } from "../i18n/texts";
import { useCaller } from "../shell/caller";
import { covers, usePermissions, useSharingOptions } from "./catalog";
import { matching } from "./choices";
import type { Choices } from "./Picker";

/** The most permissions that are named beside a role. */
const NAMED_MAX = 4;

export function useRolesOn(object: CharterObject | undefined, text: string): Choices {
  const caller = useCaller();
  const options = useSharingOptions(object);
  const { permissions } = usePermissions(object);
  const read = caller.object_types?.find((type) => type.name === object?.type)?.read ?? "";
  const ranked = (options.data?.roles ?? []).map((role) => {
    const gives = (key: string) => role.permissions.some((pattern) => covers(pattern, key));
    const names = permissions.filter((it) => gives(it.key)).map((it) => it.description);
    const named = names.slice(0, NAMED_MAX).join(", ");
    const count = names.length - NAMED_MAX;
    const hint = count > 0 ? t("{permissions}, and {count} more", { permissions: named, count }) : named;
    // The built-in roles are for running Charter itself, whatever their names suggest.
    return { id: role.slug, name: role.name, hint, rank: role.seeded ? 2 : gives(read) ? 0 : 1 };
  });
  const sorted = ranked.toSorted((a, b) => a.rank - b.rank || a.name.localeCompare(b.name));
  const bySlug = sorted.filter((choice) => choice.id.includes(text.toLowerCase()));
  const found = new Set([...matching(sorted, text), ...bySlug]);
  return { choices: sorted.filter((choice) => found.has(choice)), isLoading: options.isLoading, error: options.error };
}
