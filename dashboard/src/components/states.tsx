// What a page shows instead of its content: while it loads, when it is empty, refused or has failed.

import type { UseInfiniteQueryResult, UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { isSessionOver, problemOf } from "../api/client";
import { refresh } from "../api/queries";
import { rich, t } from "../i18n/texts";
import { Icon, type IconName } from "./Icon";

export function Note(props: { icon?: IconName; alert?: boolean; action?: ReactNode; children: ReactNode }) {
  return (
    <div className={props.alert ? "note note--mark" : "note"} role={props.alert ? "alert" : undefined}>
      {props.icon && <Icon name={props.icon} />}
      <p>{props.children}</p>
      {props.action}
    </div>
  );
}

export function NoPermission({ missing }: { missing: string[] }) {
  return (
    <Note icon="lock">
      <strong>{t("You may not see this.")}</strong>{" "}
      {missing.length > 0 &&
        rich("You need {permission}. An administrator or the owner can give it to you.", {
          permission: <code>{missing.join(", ")}</code>,
        })}
    </Note>
  );
}

/** The server's messages begin in lower case, have no full stop, and quote names with backticks. */
export function asSentence(message: string): string {
  const text = message.replace(/`([^`]*)`/g, "“$1”");
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");
}

export function errorMessage(error: unknown): string {
  const problem = problemOf(error);
  if (!problem) return asSentence(error instanceof Error ? error.message : String(error));
  if (problem.code === "unreachable") return t("The server did not respond. Try again in a moment.");
  if (isSessionOver(error)) return t("Your session had ended, so this was not done. Try again.");
  if (problem.code === "insufficient_user_authentication")
    return t("This was not done, because it needs a fresh proof of who you are.");
  if (problem.status === 412) return t("Another user changed this meanwhile. Look at their change, and try again.");
  const blockers = (problem.events ?? []).map((it) => it.detail).filter((text) => !problem.detail?.includes(text));
  const details = [problem.detail ?? problem.title ?? problem.code, ...blockers];
  const missing = (problem.missing ?? []).filter((key) => !problem.detail?.includes(key));
  if (missing.length > 0) details.push(t("You lack {permissions}.", { permissions: missing.join(", ") }));
  return [...new Set(details)].map(asSentence).join(" ");
}

/** The message of an error. If the server gave a code, a link to the code's row in the manual follows. */
export function ErrorText({ error }: { error: unknown }) {
  // A screen that has its own words for a refusal passes the refusal as the cause.
  const code = (problemOf(error) ?? problemOf(error instanceof Error && error.cause))?.code;
  if (!code || code === "unreachable" || code === "refused") return errorMessage(error);
  return (
    <>
      {errorMessage(error)}{" "}
      <a href={`docs/reference/errors.html#row-${code}`} target="_blank">
        {t("About this error")}
      </a>
    </>
  );
}

export function Failure({ error }: { error: unknown }) {
  const problem = problemOf(error);
  if (problem?.status === 403) return <NoPermission missing={problem.missing ?? []} />;
  if (problem?.status === 404)
    return (
      <Note icon="find">
        <ErrorText error={error} />
      </Note>
    );
  const retry = (
    <button className="btn" onClick={() => void refresh()}>
      {t("Try again")}
    </button>
  );
  const mayPass = !problem || problem.status === 0 || problem.status >= 429;
  return (
    <Note icon="warn" alert action={mayPass && retry}>
      <ErrorText error={error} />
    </Note>
  );
}

/** Rows of the final height. The stylesheet shows them only after 300 ms. */
export function Loading() {
  return (
    <div className="wait" role="status" aria-busy="true" aria-label={t("Loading")}>
      <i />
      <i />
      <i />
    </div>
  );
}

type Query<Data> = Pick<UseQueryResult<Data>, "data" | "error">;

/** Returns the data to show. It stays through an outage and a new sign-in, but not once it is gone or refused. */
export function current<Data>({ data, error }: Query<Data>): Data | undefined {
  const status = problemOf(error)?.status ?? 0;
  return status >= 400 && status < 429 && status !== 401 ? undefined : data;
}

export function Loaded<Data>({ query, children }: { query: Query<Data>; children: (data: Data) => ReactNode }) {
  const data = current(query);
  if (data !== undefined) return children(data);
  return query.error ? <Failure error={query.error} /> : <Loading />;
}

/** The button below a list that has more pages. */
export function More({
  query,
}: {
  query: Pick<UseInfiniteQueryResult, "hasNextPage" | "isFetchingNextPage"> & { fetchNextPage: () => unknown };
}) {
  return (
    query.hasNextPage && (
      <p className="actions">
        <button className="btn" aria-busy={query.isFetchingNextPage} onClick={() => void query.fetchNextPage()}>
          {t("Show more")}
        </button>
      </p>
    )
  );
}
