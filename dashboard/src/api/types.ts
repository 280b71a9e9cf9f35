// Short names for the schemas of the API document. `npm run client` generates them.

import type { components } from "../../generated/api";

export type Schema<Name extends keyof components["schemas"]> = components["schemas"][Name];

export type AccessChange = Schema<"AccessChange">;
export type AuditEntry = Schema<"AuditEntry">;
export type CharterObject = Schema<"Object">;
export type Escalation = Schema<"Escalation">;
export type Grant = Schema<"Grant">;
export type GrantCreate = Schema<"GrantCreate">;
export type ObjectRef = Schema<"ObjectRef">;
export type Permission = Schema<"Permission">;
export type PermissionState = Schema<"PermissionState">;
export type Role = Schema<"Role">;
export type ScopeRef = Schema<"ScopeRef">;
export type SubjectRef = Schema<"SubjectRef">;
export type User = Schema<"User">;
export type UserRef = Schema<"UserRef">;
