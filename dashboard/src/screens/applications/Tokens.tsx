// The tokens with which an application signs in.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { get, remove } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Section } from "../../components/layout";
import { userName } from "../../components/names";
import { Loaded, Note } from "../../components/states";
import { DAY_MILLISECONDS, shortDate, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { NewToken } from "../people/Tokens";
import { shownName } from "./connection";

/** A token is marked for so many days before its end. */
const MARKED_DAYS = 14;

function TokenFacts({
  token: { name, expires_at, issued_at, made_by, last_used, secret_lost },
}: {
  token: Schema<"Token">;
}) {
  const [now] = useState(Date.now);
  const endsSoon = !!expires_at && Date.parse(expires_at) - now < MARKED_DAYS * DAY_MILLISECONDS;
  const end = expires_at ? t("Ends on {time}", { time: shortTime(expires_at) }) : t("Does not end");
  const date = shortDate(issued_at);
  return (
    <div>
      <b>{name}</b>
      <small>
        <span className={endsSoon || secret_lost ? "marked" : undefined}>
          {secret_lost ? t("It no longer works") : end}
        </span>
      </small>
      <small>
        {made_by ? t("Made by {name} on {date}", { name: userName(made_by), date }) : t("Made on {date}", { date })}
      </small>
      {last_used && <small>{t("Last used on {time}", { time: shortTime(last_used) })}</small>}
    </div>
  );
}

export function Tokens({ application: { name, service } }: { application: Schema<"Integration"> }) {
  const { administrator } = useCaller();
  const query = useRead(get("/users/{id}/tokens", { path: { id: service.id } }));
  const account = useRead(administrator && get("/users/{id}", { path: { id: service.id } })).data;
  const revoke = (token: Schema<"Token">) => (
    <Change
      label={t("Revoke")}
      of={token.name}
      title={t("Revoke the token {name}", { name: token.name })}
      about={t("Programs that use it are refused at once. This can't be undone.")}
      done={t("The token is revoked.")}
      preview="none"
      request={() => remove("/users/{id}/tokens/{token}", { path: { id: service.id, token: token.id } })}
    />
  );
  return (
    <Section title={t("Tokens")} actions={account && <NewToken user={account} />}>
      <Loaded query={query}>
        {({ items }) =>
          items.length === 0 ? (
            <Note>{t("There is no token.")}</Note>
          ) : (
            <ul className="application-facts">
              {items.map((token) => (
                <li key={token.id}>
                  <TokenFacts token={token} />
                  {administrator && revoke(token)}
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
      <p className="hint">
        {t("To replace a token, give {name} a new token, and then revoke the old token.", { name: shownName(name) })}
      </p>
    </Section>
  );
}
