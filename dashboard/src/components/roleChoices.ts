// The roles that can be granted on an object, those that fit it first.

import type { CharterObject } from "../api/types";
import { useCaller } from "../shell/caller";
import { covers, usePermissions, useSharingOptions } from "./catalog";
import { permissionsText } from "./ChoiceField";
import { matching } from "./choices";
import type { Choices } from "./Picker";

export function useRolesOn(object: CharterObject | undefined, text: string): Choices {
  const caller = useCaller();
  const options = useSharingOptions(object);
  const { permissions } = usePermissions(object);
  const read = caller.object_types?.find((type) => type.name === object?.type)?.read ?? "";
  const ranked = (options.data?.roles ?? []).map((role) => {
    const gives = (key: string) => role.permissions.some((pattern) => covers(pattern, key));
    const names = permissions.filter((it) => gives(it.key)).map((it) => it.description);
    const hint = permissionsText(names);
    // The built-in roles are for running Charter itself, whatever their names suggest.
    return { id: role.slug, name: role.name, hint, rank: role.seeded ? 2 : gives(read) ? 0 : 1 };
  });
  const sorted = ranked.toSorted((a, b) => a.rank - b.rank || a.name.localeCompare(b.name));
  const bySlug = sorted.filter((choice) => choice.id.includes(text.toLowerCase()));
  const found = new Set([...matching(sorted, text), ...bySlug]);
  return { choices: sorted.filter((choice) => found.has(choice)), isLoading: options.isLoading, error: options.error };
}
