// The first screen: what waits for the caller, what they have, and for operators how the platform is.

import { usePages, useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { useNow } from "../../components/hooks";
import { Heading, Section } from "../../components/layout";
import { userName } from "../../components/names";
import { Failure, Loaded, Loading, More } from "../../components/states";
import { clockTime, fullTime, longDate, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { CanAskFor } from "../requests/CanAskFor";
import { FirstSteps, LastChecks } from "./FirstSteps";
import { AskAnOwner, Groups, reachOf } from "./OwnAccess";
import { OwnGrants } from "./OwnGrants";
import { OwnRequests } from "./OwnRequests";
import { Health, Recent, Week } from "./platform";
import { Protection } from "./Protection";
import { useWaiting, type Waiting } from "./waiting";

function WaitingItem({
  item: { kind, due, title, detail, warning, action },
  isFirst,
}: {
  item: Waiting;
  isFirst: boolean;
}) {
  return (
    <li className={isFirst ? "todo todo--next" : "todo"}>
      <p className="todo-when">
        {kind === "alarm" ? (
          <>
            {t("Alarm")}
            {due && <small>{shortTime(due)}</small>}
          </>
        ) : due ? (
          <>
            {t("Due {day}", {
              day: longDate(due),
            })}
            <small>{clockTime(due)}</small>
          </>
        ) : (
          <span className="quiet">{t("No date")}</span>
        )}
      </p>
      <div className="todo-what">
        <h2>{title}</h2>
        <p>
          {warning && <strong>{warning} </strong>}
          {detail}
        </p>
      </div>
      <Link className="btn" to={action.to} aria-label={`${action.label}: ${title}`}>
        {action.label}
      </Link>
    </li>
  );
}

/** A user with one of these platform-wide gets fewer rows of their own access, to leave room for the platform. */
const OF_OPERATORS = ["core.audit.read", "core.grant.read", "core.projection.read", "core.module.read"];

export function Home() {
  const caller = useCaller();
  const now = useNow();
  const { items, isLoading, error } = useWaiting();
  const isOperator = OF_OPERATORS.some((key) => caller.can(key));
  const access = usePages((cursor) =>
    get("/user/me/access", { query: { cursor, limit: isOperator && !cursor ? 3 : 50 } }),
  );
  const objects = useRead(caller.administrator && get("/objects", { query: { limit: 1 } }));
  if (isLoading || objects.isLoading || (access.isLoading && !isOperator)) return <Loading />;
  const isEmpty = objects.data?.items.length === 0;
  const own = access.data?.pages[0];
  const count = items.length;
  const title = () => {
    if (count > 0) return t("{count} thing waits for you|{count} things wait for you", { count });
    if (error) return t("Home");
    if (isEmpty) return t("Welcome, {name}", { name: userName(caller.user) });
    return own && !isOperator ? reachOf(own, now) : t("Nothing waits for you");
  };
  return (
    <>
      <p className="quiet">{fullTime(now)}</p>
      <Heading title={title()} />
      {error && <Failure error={error} />}
      <div className="cols cols--mine">
        <div>
          {count > 0 && (
            <ol className="todos">
              {items.map((item, index) => (
                <WaitingItem key={item.key} item={item} isFirst={index === 0} />
              ))}
            </ol>
          )}
          {isEmpty ? (
            <FirstSteps />
          ) : (
            <Section title={t("Your access")}>
              <Loaded query={access}>{({ pages }) => <OwnGrants pages={pages} now={now} />}</Loaded>
              <More query={access} />
            </Section>
          )}
          <CanAskFor>{!caller.administrator && <AskAnOwner />}</CanAskFor>
          <Week />
        </div>
        <div>
          {caller.can("core.audit.read") && !isEmpty && <Recent />}
          {!isEmpty && <LastChecks />}
          {caller.can("core.projection.read") && !isEmpty && <Health />}
          {caller.administrator && <Protection />}
          <OwnRequests />
          {!!own?.groups.length && <Groups groups={own.groups} />}
        </div>
      </div>
    </>
  );
}
