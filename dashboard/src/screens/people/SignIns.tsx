// The record of sign-ins and failures: the caller's own, a person's, or everyone's.

import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { PagedTable } from "../../components/layout";
import { UserLink } from "../../components/names";
import { current, Note } from "../../components/states";
import { datedTime, exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { METHODS } from "./Sessions";

type SignIn = Schema<"SignInEntry">;

const PAGE_SIZE = 50;

export const OUTCOMES: Record<SignIn["outcome"], string> = {
  accepted: t("Accepted"),
  refused: t("Refused"),
  limited: t("Too many attempts"),
  unavailable: t("Could not be checked"),
};

/** Others are shown by their code. */
const REASONS: Partial<Record<string, string>> = {
  sign_in_refused: t("Wrong username or password"),
  wrong_proof: t("Wrong proof"),
  identity_unknown: t("No account for this identity"),
};

export function SignIns({ of }: { of: "me" | { user?: string; outcome?: SignIn["outcome"] } }) {
  const query = usePages((cursor) =>
    of === "me"
      ? get("/user/me/sign-ins", { query: { cursor, limit: PAGE_SIZE } })
      : get("/sign-ins", { query: { ...of, cursor, limit: PAGE_SIZE } }),
  );
  const page = current(query)?.pages[0];
  return (
    <>
      {page && (
        <p className="intro">
          {page.kept_days === 0
            ? t("This installation records no sign-ins.")
            : t("Sign-ins are kept for {count} day.|Sign-ins are kept for {count} days.", { count: page.kept_days })}
        </p>
      )}
      {!!page?.dropped && (
        <Note icon="warn">
          {t("{count} attempt was not recorded.|{count} attempts were not recorded.", { count: page.dropped })}
        </Note>
      )}
      {page?.unknown?.map(({ from, to }) => (
        <Note icon="warn" key={`${from} ${to}`}>
          {t("Sign-ins from {from} to {to} may have been lost.", { from: datedTime(from), to: datedTime(to) })}
        </Note>
      ))}
      <PagedTable
        label={t("Sign-ins")}
        query={query}
        rowKey={(it) => it.id}
        empty={t("None")}
        columns={[
          { head: t("Time"), cell: (it) => exactTime(it.at) },
          of !== "me" &&
            !of.user && {
              head: t("Person"),
              cell: (it) => (it.user ? <UserLink user={it.user} /> : <span className="quiet">{t("No account")}</span>),
            },
          {
            head: t("Result"),
            cell: (it) => (
              <>
                {OUTCOMES[it.outcome]}
                {it.reason && <small>{REASONS[it.reason] ?? it.reason}</small>}
              </>
            ),
          },
          { head: t("Method"), cell: (it) => METHODS[it.method] },
          {
            head: t("From"),
            cell: (it) => (
              <>
                {it.address}
                <small>{it.user_agent}</small>
              </>
            ),
          },
        ]}
      />
    </>
  );
}
