import type { Grant } from "./types.js";

/** Why a user has or lacks a permission, spelled as in the API. It has the further members of the API document. */
export interface Explanation {
  permission: string;
  decision: { allowed: boolean; reason_code: string; policy_version: number };
  /** The deciding grants that the caller may see. */
  grants: Grant[];
  /** The decision as a sentence. */
  summary: string;
}

/** All permissions of a user on an object, spelled as in the API. It has the further members of the API document. */
export interface Effective {
  permissions: { permission: string; state: "allowed" | "denied" | "not_set"; reason_code: string; grants: string[] }[];
  policy_version: number;
}
