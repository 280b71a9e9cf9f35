// One-time links that the caller has to pass on.

import type { Schema } from "../../api/types";
import type { Secret } from "../../changes/Dialog";
import { userName } from "../../components/names";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

/** Returns a one-time link to show. One that went out by e-mail is not shown. */
export function linkToPassOn(
  page: "invitation" | "reset-password",
  { link, secret, user, expires_at }: Schema<"Invitation">,
): Secret | undefined {
  if (!secret) return undefined;
  return {
    label: t("Link"),
    text: link ?? new URL(`${page}#${secret}`, document.baseURI).href,
    about: t("Pass this link on to {user}. It works once, until {time}.", {
      user: userName(user),
      time: fullTime(expires_at),
    }),
  };
}
