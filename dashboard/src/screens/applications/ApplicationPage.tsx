// The lasting page of an application: its overview, its permissions and roles, and its customers.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Heading, Resource, Tabs } from "../../components/layout";
import { objectPage } from "../../components/names";
import { NoPermission, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { CatalogEditor, CatalogSummary } from "./CatalogEditor";
import { Checks } from "./Checks";
import { Connect } from "./Connect";
import { applicationPage, shownName, useMayWatch, WATCHING_PERMISSIONS } from "./connection";
import { Customers, useHasCustomers } from "./Customers";
import { ModulePage } from "./Modules";
import { Served } from "./Served";
import { Tokens } from "./Tokens";

interface Props {
  application: Schema<"Integration">;
}

function NoWatching() {
  const caller = useCaller();
  return <NoPermission missing={WATCHING_PERMISSIONS.filter((key) => !caller.can(key))} />;
}

function Overview({ application }: Props) {
  const mayWatch = useMayWatch();
  return (
    <div className="cols">
      <div>{mayWatch ? <Checks application={application} /> : <NoWatching />}</div>
      <div>
        <Served application={application} />
        <Tokens application={application} />
        <CatalogSummary application={application} />
      </div>
    </div>
  );
}

function Application({ application, tab }: Props & { tab: string | undefined }) {
  const { name, folder, status } = application;
  const mayWatch = useMayWatch();
  const hasCustomers = useHasCustomers(name);
  if (tab === "connect" && mayWatch) return <Connect application={application} />;
  return (
    <div className="application">
      <Heading title={shownName(name)}>
        {mayWatch && (
          <Link className="btn" to={applicationPage(name, "connect")}>
            {t("Example code")}
          </Link>
        )}
        {folder.kind === "object" && (
          <Link className="btn" to={objectPage(folder.object)}>
            {t("Open its folder")}
          </Link>
        )}
      </Heading>
      <Tabs
        label={shownName(name)}
        tabs={[
          [applicationPage(name), t("Overview")],
          [applicationPage(name, "permissions"), t("Permissions and roles")],
          hasCustomers && [applicationPage(name, "customers"), t("Customers")],
        ]}
      />
      {status !== "active" && (
        <Note icon="warn">{t("The application is not active, so all its calls are refused.")}</Note>
      )}
      {tab === "permissions" && <CatalogEditor application={application} />}
      {tab === "customers" && <Customers application={application} />}
      {tab !== "permissions" && tab !== "customers" && <Overview application={application} />}
    </div>
  );
}

export function ApplicationPage() {
  const { name = "", tab } = useSegments();
  return (
    <Resource title={name} query={useRead(get("/integrations"))}>
      {({ items }) => {
        const application = items.find((it) => it.name === name);
        return application ? <Application key={name} application={application} tab={tab} /> : <ModulePage />;
      }}
    </Resource>
  );
}
