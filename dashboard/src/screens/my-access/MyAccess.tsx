// The home of most users: what they have and through what, what ends when, what they can ask for, and their requests.

import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { useNow } from "../../components/hooks";
import { Heading, Section } from "../../components/layout";
import { groupName } from "../../components/names";
import { Loaded, More, Note } from "../../components/states";
import { DAY_MILLISECONDS, fullTime, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { CanAskFor } from "../requests/CanAskFor";
import { reviewPage, useWaitingReviews } from "../reviews/review";
import { useWaiting, WEEK_DAYS } from "../today/waiting";
import { OwnGrants } from "./OwnGrants";
import { OwnRequests } from "./OwnRequests";

type Access = Schema<"OwnAccess">;

function titleOf({ objects: count, objects_exact, items }: Access, now: number): string {
  const isSoon = (end: string | undefined) => Date.parse(end ?? "") < now + WEEK_DAYS * DAY_MILLISECONDS;
  const ending = items.filter((it) => it.effect === "allow" && isSoon(it.expires_at));
  const reach = objects_exact
    ? t("You reach {count} object.|You reach {count} objects.", { count })
    : t("You reach more than {count} objects.", { count });
  const start = count === 0 ? t("You reach no object yet.") : reach;
  if (ending.length === 0) return start;
  return `${start} ${t("{count} grant ends within a week.|{count} grants end within a week.", { count: ending.length })}`;
}

function Waiting() {
  const count = useWaiting().items.length;
  const link = (
    <Link className="btn" to="/today">
      {t("Open Today")}
    </Link>
  );
  return (
    count > 0 && (
      <Note action={link}>
        <strong className="marked">{t("{count} thing waits for you|{count} things wait for you", { count })}</strong>
      </Note>
    )
  );
}

function WaitingReviews() {
  const { reviews } = useWaitingReviews();
  if (reviews.length === 0) return null;
  return (
    <Section title={t("Access reviews")}>
      <ul className="lines">
        {reviews.map((it) => (
          <li key={it.id}>
            <Link to={reviewPage(it)}>{it.name}</Link>
            <p className="small">
              {t("{count} item waits for your decision|{count} items wait for your decision", {
                count: it.counts.waiting_for_you,
              })}
              , {t("due {time}", { time: shortTime(it.due_at) })}
            </p>
          </li>
        ))}
      </ul>
    </Section>
  );
}

function Groups({ groups }: Pick<Access, "groups">) {
  const names = groups.map(groupName).toSorted((a, b) => a.localeCompare(b));
  return (
    <Section title={t("Your groups")}>
      {names.length === 0 && <p className="quiet">{t("You are in no group.")}</p>}
      <ul className="lines">
        {names.map((name, index) => (
          <li key={index}>{name}</li>
        ))}
      </ul>
    </Section>
  );
}

export function MyAccess() {
  const now = useNow();
  const query = usePages((cursor) => get("/user/me/access", { query: { cursor, limit: 50 } }));
  return (
    <>
      {query.error && !query.data && <Heading title={t("My access")} />}
      <Loaded query={query}>
        {({ pages }) =>
          pages[0] && (
            <>
              <p className="quiet">{fullTime(now)}</p>
              <Heading title={titleOf(pages[0], now)} />
              <Waiting />
              <div className="cols cols--mine">
                <div>
                  <Section title={t("What you can reach")}>
                    <OwnGrants pages={pages} now={now} />
                    <More query={query} />
                  </Section>
                  <CanAskFor />
                </div>
                <div>
                  <WaitingReviews />
                  <OwnRequests />
                  <Groups groups={pages[0].groups} />
                </div>
              </div>
            </>
          )
        }
      </Loaded>
    </>
  );
}
