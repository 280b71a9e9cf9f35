export type * from "./catalog-types.js";
export { Charter } from "./client.js";
export type * from "./comparison-types.js";
export {
  CharterError,
  ConflictError,
  DeniedError,
  InvalidError,
  NotFoundError,
  UnauthenticatedError,
  UnavailableError,
} from "./errors.js";
export type * from "./explanation-types.js";
export type * from "./feed-types.js";
export { Filter, type RowKey } from "./filter.js";
export { Marks, type MarksOptions, type MarksQuery, NotInEffectError } from "./marks.js";
export type { Dialect } from "./parameters.js";
export type { KeyType } from "./spellings.js";
export { sqlFilter, type SqlOptions } from "./sql.js";
export type * from "./types.js";
