// Leads an administrator to their first application, and keeps each application in sight until it has asked.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Icon } from "../../components/Icon";
import { Option, Section } from "../../components/layout";
import { errorMessage, Failure } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { applicationPage, useConnection, useMayWatch } from "../applications/connection";
import { LoadCompany } from "./LoadCompany";

const APPLICATIONS_SHOWN = 5;
const POLL_MILLISECONDS = 15_000;

export function FirstSteps() {
  return (
    <>
      <Section title={t("Charter is running. Give it an application to protect.")}>
        <p className="intro">
          {t(
            "Your application asks “May Alice read this document?” Charter answers yes or no, and says why. The first answer is a few minutes away.",
          )}
        </p>
        <p className="actions">
          <Link className="btn btn--main" to="/applications/new">
            {t("Add your application")}
          </Link>
        </p>
      </Section>
      <Section title={t("Other ways to begin")}>
        <ul className="options">
          <Option
            title={t("Use the command line")}
            about={rich("{command} takes the same steps.", { command: <code>{"charter init"}</code> })}
          />
          <Option
            title={t("Look around a made-up company")}
            about={rich(
              "{command} starts a temporary installation with 300 people and six weeks of history. Or load the company here, without its history.",
              { command: <code>{"charter serve --dev --company"}</code> },
            )}
          >
            <LoadCompany />
          </Option>
        </ul>
      </Section>
    </>
  );
}

function LastCheck({ application: { name, created_at } }: { application: Schema<"Integration"> }) {
  const { data, error } = useConnection(name, POLL_MILLISECONDS);
  const state = data?.last_check ? "ok" : "warn";
  const text = ({ last_check, watched_since }: Schema<"ApplicationConnection">) =>
    last_check
      ? t("asked {time}", { time: shortTime(last_check.at) })
      : t("no check here since {time}", {
          time: shortTime(Math.max(Date.parse(watched_since), Date.parse(created_at))),
        });
  return (
    <div className={state}>
      <dt>
        {data && <Icon name={state} />}
        <Link to={applicationPage(name)}>{name}</Link>
      </dt>
      <dd>{data ? text(data) : error && errorMessage(error)}</dd>
    </div>
  );
}

export function LastChecks() {
  const { administrator } = useCaller();
  const { data, error } = useRead(useMayWatch() && get("/integrations"));
  if (!data) return error && <Failure error={error} />;
  const total = data.items.length;
  if (total === 0 && !administrator) return null;
  const newest = data.items.toSorted((a, b) => b.created_at.localeCompare(a.created_at)).slice(0, APPLICATIONS_SHOWN);
  const add = administrator && (
    <Link className="small" to="/applications/new">
      {t("Add")}
    </Link>
  );
  return (
    <Section title={t("Applications")} actions={add}>
      {total > newest.length && <p className="small">{t("{shown} of {total}", { shown: newest.length, total })}</p>}
      {total === 0 ? (
        <p className="quiet">{t("None")}</p>
      ) : (
        <dl className="sys">
          {newest.map((it) => (
            <LastCheck key={it.name} application={it} />
          ))}
        </dl>
      )}
    </Section>
  );
}
