// One object: where it lies, and its tabs.

import { isContainer } from "../../api/containers";
import { problemOf } from "../../api/client";
import { objectReference } from "../../api/references";
import type { CharterObject } from "../../api/types";
import { Heading, Tabs } from "../../components/layout";
import { objectPage } from "../../components/names";
import { current, Failure, Loading, NoPermission } from "../../components/states";
import { t } from "../../i18n/texts";
import { address, Link, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AskForAccess } from "../access-requests/AskDialog";
import { APP_TYPE, appPage } from "../apps/app";
import { DecisionList } from "../decisions/Decisions";
import { AuditList } from "../history/AuditList";
import { GroupsAndRoles } from "../homes/GroupsAndRoles";
import { useModuleTabs } from "../modules/ObjectTabs";
import { NewObject } from "./Browser";
import { ObjectSettings } from "./ObjectSettings";
import { OwnAccess } from "./OwnAccess";
import { useObjectPath } from "./path";
import { Share } from "./Share";
import { Sharing } from "./Sharing";
import { WhoCan } from "./WhoCan";

function Folders({ path: [, ...folders], top }: { path: CharterObject[]; top: CharterObject }) {
  return (
    <ol className="place" aria-label={t("Lies in")}>
      <li>
        <Link to="/objects">{t("Platform")}</Link>
      </li>
      {(top.parent_hidden ?? top.parent) && <li>{top.parent?.name ?? t("A hidden folder")}</li>}
      {folders.toReversed().map((folder) => (
        <li key={folder.id}>
          <Link to={objectPage(folder)}>{folder.name}</Link>
        </li>
      ))}
    </ol>
  );
}

export function ObjectPage() {
  const { type = "", id = "", tab } = useSegments();
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const query = useObjectPath();
  const path = current(query);
  const page = objectPage({ type, id });
  const ofModule = useModuleTabs(path?.[0], page, tab);
  if (!path)
    return query.error ? (
      <>
        <Heading title={t("Object")} />
        <Failure error={query.error} />
        {[403, 404].includes(problemOf(query.error)?.status ?? 0) && (
          <p className="actions actions--start">
            <AskForAccess object={`${type}:${id}`} main />
          </p>
        )}
      </>
    ) : (
      <Loading />
    );
  const [object] = path;
  const may = (permission: string) => caller.canRead(permission, object);
  const content = () => {
    switch (tab) {
      case "sharing":
        return may("core.grant.read") ? (
          <Sharing key={object.id} object={object} />
        ) : (
          <NoPermission missing={["core.grant.read"]} />
        );
      case "groups-and-roles":
        return <GroupsAndRoles home={object} />;
      case "decisions":
        return <DecisionList about={{ object: objectReference(object) }} />;
      case "history":
        return <AuditList filter={{ object: objectReference(object) }} />;
      case "settings":
        return <ObjectSettings object={object} />;
      default:
        return may("core.decision.read") ? <WhoCan object={object} /> : <OwnAccess object={object} />;
    }
  };
  return (
    <>
      <Heading title={object.name} beside={<Folders path={path} top={path.at(-1) ?? object} />}>
        {isContainer(object) && !tab && <NewObject folder={object} />}
        {object.type === APP_TYPE && !isPast && object.external_id.includes("/") && (
          <Link className="btn" to={appPage(object.external_id)}>
            {t("Versions and nodes")}
          </Link>
        )}
        <Link className="btn" to={address("/why", { object: objectReference(object) })}>
          {t("Ask why")}
        </Link>
        {isContainer(object) && may("core.decision.read") && (
          <Link className="btn" to={address("/map", { root: objectReference(object) })}>
            {t("Map")}
          </Link>
        )}
        {caller.can("core.grant.manage", object) ? (
          <Share object={object} />
        ) : (
          <AskForAccess object={objectReference(object)} />
        )}
      </Heading>
      <Tabs
        label={object.name}
        tabs={[
          ...ofModule.tabs,
          [
            ofModule.tabs.length > 0 ? `${page}/access` : page,
            may("core.decision.read") ? t("Who may do what") : t("What you may do"),
          ],
          may("core.grant.read") && [`${page}/sharing`, t("Grants")],
          !!object.home &&
            (may("core.group.read") || may("core.role.read")) && [`${page}/groups-and-roles`, t("Groups and roles")],
          !isPast && caller.can("core.audit.read") && [`${page}/decisions`, t("Decisions")],
          may("core.audit.read") && [`${page}/history`, t("History")],
          [`${page}/settings`, t("Settings")],
        ]}
      />
      {ofModule.note}
      {ofModule.content ?? content()}
    </>
  );
}
