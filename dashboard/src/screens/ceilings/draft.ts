// A ceiling while it is edited, and the terms that it comes to.

import { scopeReference } from "../../api/references";
import type { Schema } from "../../api/types";
import { suggestSlug } from "../../components/form";
import { scopeName } from "../../components/names";
import type { Choice } from "../../components/Picker";
import type { Ceiling } from "./words";

/** The id of the choice that stands for all permissions. */
export const ALL_ACCESS = "*";

export interface Draft {
  form: "never" | "only";
  bound: Choice[];
  excepted: Choice[];
  permissions: string[];
  scope?: Choice;
  /** While it is empty, it follows from the sentence. */
  slug: string;
}

export function draftOf(ceiling: Ceiling | undefined): Draft {
  if (!ceiling) return { form: "never", bound: [], excepted: [], permissions: [], slug: "" };
  return {
    form: ceiling.binds ? "never" : "only",
    bound: ceiling.binds ?? [],
    excepted: ceiling.excepts,
    permissions: ceiling.permissions ?? [ALL_ACCESS],
    scope: { id: scopeReference(ceiling.scope), name: scopeName(ceiling.scope) },
    slug: ceiling.slug,
  };
}

export function suggestedSlug({ form, bound, excepted, permissions }: Draft): string {
  const action = permissions[0]?.split(".")[2];
  const words = form === "never" ? [bound[0]?.name, form, action] : [form, excepted[0]?.name, action];
  return suggestSlug(words.filter(Boolean).join(" "));
}

/** Returns nothing while the sentence has a gap. */
export function termsOf(draft: Draft): Schema<"CeilingTerms"> | undefined {
  const { form, bound, excepted, permissions, scope } = draft;
  if (!scope || permissions.length === 0 || (form === "never" && bound.length === 0)) return undefined;
  return {
    slug: draft.slug || suggestedSlug(draft),
    scope: scope.id,
    permissions: permissions.includes(ALL_ACCESS) ? undefined : permissions,
    binds: form === "never" ? bound.map((group) => group.id) : undefined,
    excepts: excepted.map((group) => group.id),
  };
}
