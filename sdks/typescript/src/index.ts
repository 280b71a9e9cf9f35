export type * from "./catalog-types.js";
export { Charter } from "./client.js";
export type { Dialect } from "./condition.js";
export {
  CharterError,
  ConflictError,
  DeniedError,
  InvalidError,
  NotFoundError,
  UnauthenticatedError,
  UnavailableError,
} from "./errors.js";
export type * from "./feed-types.js";
export { Filter, type RowKey } from "./filter.js";
export { sqlFilter, type SqlOptions } from "./sql.js";
export type * from "./types.js";
