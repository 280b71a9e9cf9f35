// The saved plans of `charter acl`, and the search that finds their applies.

import type { Schema } from "../../api/types";

/** A search of the history that finds all applies, and perhaps more. */
export const APPLIES = "acl set";
const SET_NAME = "[a-z0-9-]{1,40}";

export interface Plan {
  set: string;
  /** The newest apply of the set when the plan was made. Plans of earlier releases lack it. */
  last_apply?: number;
  access: { user: string; path: string; gains?: string[]; loses?: string[] }[];
  changes: { path: string; action: "add" | "remove" | "adopt" | "set"; what: string }[];
  warnings: { path: string; message: string }[];
  lockouts: unknown[];
  steps: Schema<"GrantBatch">;
}

type Members = Partial<Record<string, unknown>>;

function isListOf(list: unknown, texts: string[]): boolean {
  return (
    Array.isArray(list) &&
    list.every((item?: Members | null) => texts.every((name) => typeof item?.[name] === "string"))
  );
}

/** Returns the plan in a file, if it is one for Charter's own objects. `checkPlan` says whether it can be applied. */
export function readPlan(text: string): Plan | undefined {
  let plan: Members | null;
  try {
    plan = JSON.parse(text) as Members | null;
  } catch {
    return undefined;
  }
  const matches = (value: unknown, pattern: string) => typeof value === "string" && new RegExp(pattern).test(value);
  const isPlan =
    plan !== null &&
    matches(plan.target, "^https?://") &&
    matches(plan.set, `^${SET_NAME}$`) &&
    isListOf(plan.changes, ["path", "action", "what"]) &&
    isListOf(plan.warnings, ["path", "message"]) &&
    isListOf(plan.access, ["user", "path"]) &&
    isListOf(plan.lockouts, []) &&
    ["number", "undefined"].includes(typeof plan.last_apply);
  return isPlan ? (plan as unknown as Plan) : undefined;
}
