/** What is known about an error. Only `code` is always there. */
export interface ErrorDetails {
  code: string;
  detail?: string | undefined;
  status?: number | undefined;
  field?: string | undefined;
  resource?: string | undefined;
  missing?: readonly string[] | undefined;
  retryAfter?: number | undefined;
  cause?: unknown;
}

/** Any error of the SDK. Decide by its class or its `code`, and never by its message. */
export abstract class CharterError extends Error {
  /** The stable code, such as `outlives_holder`. */
  readonly code: string;
  /** What went wrong, as text for people. */
  readonly detail: string | undefined;
  /** The HTTP status of Charter's response, if there was one. */
  readonly status: number | undefined;
  /** The member that the error is about, such as `changes[3].object.parent`. */
  readonly field: string | undefined;
  /** The kind of thing that was not found, such as `user`. */
  readonly resource: string | undefined;
  /** The permissions that are lacking. */
  readonly missing: readonly string[];
  /** The seconds that Charter asks to wait. */
  readonly retryAfter: number | undefined;

  constructor(details: ErrorDetails) {
    const message = details.detail === undefined ? details.code : `${details.code}: ${details.detail}`;
    super(message, details.cause === undefined ? {} : { cause: details.cause });
    this.code = details.code;
    this.detail = details.detail;
    this.status = details.status;
    this.field = details.field;
    this.resource = details.resource;
    this.missing = details.missing ?? [];
    this.retryAfter = details.retryAfter;
  }
}

/** `require` got a no, or a guard refused a change. */
export class DeniedError extends CharterError {
  override readonly name = "DeniedError";
}

/** A user, object, group or role does not exist, or is hidden from the caller. */
export class NotFoundError extends CharterError {
  override readonly name = "NotFoundError";
}

/** The change does not fit what exists, such as a key that is taken. */
export class ConflictError extends CharterError {
  override readonly name = "ConflictError";
}

/** The application's token is wrong or has ended. */
export class UnauthenticatedError extends CharterError {
  override readonly name = "UnauthenticatedError";
}

/** An argument is not valid. */
export class InvalidError extends CharterError {
  override readonly name = "InvalidError";
}

/** Charter gave no answer. A change may have been made. */
export class UnavailableError extends CharterError {
  override readonly name = "UnavailableError";
}

export function errorOfStatus(status: number, details: ErrorDetails): CharterError {
  // The token has not ended, but this step needs a person.
  if (status === 401 && details.code === "insufficient_user_authentication") return new DeniedError(details);
  if (status === 401) return new UnauthenticatedError(details);
  if (status === 403) return new DeniedError(details);
  if (status === 404) return new NotFoundError(details);
  if (status === 409 || status === 412) return new ConflictError(details);
  if (status === 408 || status === 429 || status >= 500) return new UnavailableError(details);
  return new InvalidError(details);
}

export function denied(permission: string): DeniedError {
  return new DeniedError({ code: "denied", detail: `the user lacks ${permission}`, missing: [permission] });
}

export function invalidArgument(field: string, rule: string): InvalidError {
  return new InvalidError({ code: "invalid_argument", field, detail: `${field} ${rule}` });
}

export function badResponse(detail: string, more: Partial<ErrorDetails> = {}): UnavailableError {
  return new UnavailableError({ ...more, code: "bad_response", detail });
}
