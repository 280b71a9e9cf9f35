import type { ErrorRequestHandler, NextFunction, Request, Response } from "express";
import type { Charter } from "./client.js";
import {
  CharterError,
  ConflictError,
  denied,
  DeniedError,
  NotFoundError,
  UnauthenticatedError,
  UnavailableError,
} from "./errors.js";
import type { Marks } from "./marks.js";
import type { Grantable, ObjectKey } from "./types.js";

type MaybeAsync<T> = T | Promise<T>;

/** A middleware for any route. It leaves the types of the route's parameters to Express. */
export type Middleware = <Params>(request: Request<Params>, response: Response, next: NextFunction) => void;

/** A request, with parameters as routes without a wildcard have them. */
export type GuardedRequest = Request<Record<string, string>>;

/**
 * A row of your database that Charter need not know, such as `task:7` in `project:2`. Build the members from the row's
 * columns. A parent from the URL would let a user name their own project. An id from the URL may be spelled `007`,
 * which Charter would not recognise as the private `task:7`.
 */
export interface StoredRow<Type extends string = string> {
  object: ObjectKey<Type>;
  parent: ObjectKey<Type | "folder">;
  /** Whether your table marks the row as having nothing from above. Pass `false` if the table has no such column. */
  private: boolean | null;
}

/**
 * Returns a middleware that passes a request only if its user has the permission on the object. The function names the
 * object, or loads its row. If the function finds no row, the request is denied.
 */
export type Guard<Permission extends string, Type extends string> = (
  permission: Grantable<Permission>,
  object: (request: GuardedRequest) => MaybeAsync<ObjectKey<Type | "folder"> | StoredRow<Type> | null | undefined>,
) => Middleware;

/** How to guard routes. */
export interface GuardOptions {
  /** Returns the user who is signed in, or nothing. */
  user: (request: Request, response: Response) => MaybeAsync<string | null | undefined>;
  /** Is told why a request got 503. The default is `console.error`. */
  onOutage?: (error: UnavailableError) => void;
}

/** Returns a guard. It responds with 401 without a user, with 403 to a no, and with 503 in an outage. */
export function createGuard<Permission extends string, Type extends string>(
  charter: Charter<Permission, Type>,
  options: GuardOptions,
): Guard<Permission, Type> {
  return (permission, object) => {
    async function admits(request: GuardedRequest, response: Response): Promise<boolean> {
      const user = await options.user(request, response);
      if (!user) {
        response.status(401).json({ code: "unauthenticated" });
        return false;
      }
      try {
        const target = await object(request);
        if (target === undefined || target === null) throw denied(permission);
        if (typeof target === "string") await charter.require(user, permission, target);
        else await charter.require(user, permission, target.object, target);
        return true;
      } catch (error) {
        // A row without `private` is a fault of the program, and not of the request.
        if (!(error instanceof CharterError) || error.field === "private") throw error;
        if (error instanceof UnavailableError) reportOutage(error, response, options);
        else if (error.code === "denied" || error.code === "invalid_argument") refuse(error, response);
        else if (error instanceof NotFoundError && error.resource === "user") refuse(denied(permission), response);
        else throw error;
        return false;
      }
    }

    return (request, response, next) => {
      admits(request as GuardedRequest, response).then(
        (admitted) => {
          if (admitted) next();
        },
        (error: unknown) => next(asFailure(error)),
      );
    };
  };
}

/** Returns an error handler that responds to what Charter refuses in a route. Add it after the routes. */
export function refusals(options: Pick<GuardOptions, "onOutage"> = {}): ErrorRequestHandler {
  return (error: unknown, _request, response, next) => {
    if (!(error instanceof CharterError) || response.headersSent) next(error);
    else if (error instanceof UnavailableError) reportOutage(error, response, options);
    else if (error instanceof UnauthenticatedError) next(asFailure(error));
    else refuse(error, response);
  };
}

/**
 * Returns a middleware that holds the end of a response back until the request's commits are in effect in Charter. It
 * leaves GET, HEAD and OPTIONS alone. If the wait fails, the response is still sent, and `onFailure` is told why.
 */
export function waitForSync(marks: Marks, options: { onFailure?: (error: unknown) => void } = {}): Middleware {
  function noteFailure(error: unknown): void {
    marks.failures += 1;
    (options.onFailure ?? console.error)(error);
  }

  function holdEnd(response: Response, since: bigint): void {
    const end = response.end.bind(response) as (...parts: unknown[]) => Response;
    let waiting: Promise<unknown> | undefined;
    response.end = (...parts: unknown[]) => {
      // This sends nothing yet, but tells later handlers that the request is answered.
      if (!response.headersSent) response.writeHead(response.statusCode);
      waiting ??= marks.wait(since).catch(noteFailure);
      waiting.then(() => end(...parts)).catch(() => response.destroy());
      return response;
    };
  }

  return (request, response, next) => {
    if (["GET", "HEAD", "OPTIONS"].includes(request.method)) {
      next();
      return;
    }
    void marks
      .newest()
      .then((since) => holdEnd(response, since), noteFailure)
      .then(() => next(), next);
  };
}

function statusOfRefusal(error: CharterError): number {
  if (error instanceof DeniedError) return 403;
  if (error instanceof NotFoundError) return 404;
  return error instanceof ConflictError ? 409 : 400;
}

function refuse(error: CharterError, response: Response): void {
  response.status(statusOfRefusal(error)).json({ code: error.code, missing: error.missing });
}

function reportOutage(error: UnavailableError, response: Response, options: Pick<GuardOptions, "onOutage">): void {
  (options.onOutage ?? console.error)(error);
  if (error.retryAfter !== undefined) response.set("Retry-After", String(error.retryAfter));
  response.status(503).json({ code: "unavailable" });
}

// Express responds with an error's `status`, so the application's expired token would be its user's 401. And it passes
// the request on if the error is `undefined` or "route".
function asFailure(cause: unknown): Error {
  if (cause instanceof CharterError) return new Error(`Charter refused the application: ${cause.message}`, { cause });
  return cause instanceof Error ? cause : new Error("The guard failed", { cause });
}
