// Compiles only if the generated types have these members, and take a code that they don't list.

import type { components } from "./api";

type Schemas = components["schemas"];

export const issuer = (grant: Schemas["Grant"]): string => grant.issued_by.id ?? grant.issued_by.kind;
export const changed: Schemas["AuditEntry"]["new"] = { name: "Plan" };
export const listed: Schemas["ProblemCode"] = "not_held";
export const later: Schemas["ProblemBody"]["code"] = "of_a_later_version";
// @ts-expect-error: a mistyped code
export const mistyped: Schemas["ProblemCode"] = "not_hled";
