// The screens that `LazyScreen` loads, by address, each with the platform-wide permission that it needs.

import type { ReactNode } from "react";
import { Heading } from "../components/layout";
import { t } from "../i18n/texts";
import { AskPage } from "../screens/access-requests/AskPage";
import { Account } from "../screens/Account";
import { ApplicationPage } from "../screens/applications/ApplicationPage";
import { Applications } from "../screens/applications/Applications";
import { NewApplication } from "../screens/applications/NewApplication";
import { AppPage } from "../screens/apps/AppPage";
import { Apps } from "../screens/apps/Apps";
import { Differences } from "../screens/apps/Differences";
import { CeilingEditor } from "../screens/ceilings/CeilingEditor";
import { Ceilings } from "../screens/ceilings/Ceilings";
import { DecisionPage } from "../screens/decisions/DecisionPage";
import { Decisions } from "../screens/decisions/Decisions";
import { Find } from "../screens/find/Find";
import { Findings } from "../screens/findings/Findings";
import { Audit } from "../screens/history/Audit";
import { Compare } from "../screens/history/Compare";
import { Proofs } from "../screens/history/Proofs";
import { Sets } from "../screens/history/Sets";
import { SignInRecord } from "../screens/history/SignInRecord";
import { MapPage } from "../screens/map/MapPage";
import { Browser, Platform } from "../screens/objects/Browser";
import { ObjectPage } from "../screens/objects/ObjectPage";
import { Agents } from "../screens/operations/Agents";
import { System } from "../screens/operations/System";
import { GroupPage, Groups } from "../screens/people/Groups";
import { UserPage } from "../screens/people/UserPage";
import { Invitations, People } from "../screens/people/Users";
import { AccessOverTime } from "../screens/periods/AccessOverTime";
import { Eligibilities } from "../screens/requests/Eligibilities";
import { RequestPage } from "../screens/requests/RequestPage";
import { Requests } from "../screens/requests/Requests";
import { ReportPage } from "../screens/reviews/ReportPage";
import { ReviewPage } from "../screens/reviews/ReviewPage";
import { Reviews } from "../screens/reviews/Reviews";
import { RolePage, Roles } from "../screens/roles/Roles";
import { Why } from "../screens/Why";
import "../styles/later";
import { SegmentsContext, useAddress, usePath, useSegments } from "./address";
import { Boundary, Gate, type Needs } from "./Gate";
import { match } from "./history";

function PlatformOrObject() {
  return useSegments().id ? <ObjectPage /> : <Platform />;
}

function RequestsOrAsk() {
  const [{ ask, object }] = useAddress();
  return ask === undefined && !object ? (
    <Requests />
  ) : (
    <Gate presentOnly>
      <AskPage />
    </Gate>
  );
}

function PeopleOrInvitations() {
  const [{ state }] = useAddress();
  return state === "invited" ? (
    <Gate presentOnly>
      <Invitations />
    </Gate>
  ) : (
    <People />
  );
}

const screen = (pattern: string, element: ReactNode, needs: Needs = {}) => ({ pattern, element, needs });
const present = (permission?: string): Needs => ({ permission, presentOnly: true });

const SCREENS = [
  screen("/find", <Find />),
  screen("/map", <MapPage />),
  screen("/map/ceilings", <Ceilings />),
  screen("/map/ceilings/:id", <CeilingEditor />, present()),
  screen(
    "/objects/:type?/:id?",
    <Browser>
      <PlatformOrObject />
    </Browser>,
  ),
  screen("/objects/:type/:id/:tab", <ObjectPage />),
  screen("/people", <PeopleOrInvitations />, { permission: "core.user.read" }),
  screen("/people/:id/:tab?", <UserPage />, { permission: "core.user.read" }),
  screen("/groups", <Groups />, { permission: "core.group.read" }),
  screen("/groups/:id/:tab?", <GroupPage />),
  screen("/roles", <Roles />, { permission: "core.role.read" }),
  screen("/roles/:id/:tab?", <RolePage />),
  screen("/why", <Why />),
  screen("/history", <Audit />, { permission: "core.audit.read" }),
  screen("/history/access", <AccessOverTime />, present("core.audit.read")),
  screen("/history/compare", <Compare />, { permission: "core.audit.read" }),
  screen("/history/sets", <Sets />, present("core.audit.read")),
  screen("/history/proofs", <Proofs />, present("core.audit.read")),
  screen("/history/sign-ins", <SignInRecord />, present("core.audit.read")),
  screen("/history/decisions", <Decisions />, present("core.audit.read")),
  screen("/history/decisions/:id", <DecisionPage />, present("core.audit.read")),
  screen("/findings", <Findings />, present("core.audit.read")),
  screen("/reviews", <Reviews />, present()),
  screen("/reviews/:id", <ReviewPage />, present()),
  screen("/reviews/:id/report", <ReportPage />, present()),
  screen("/requests", <RequestsOrAsk />),
  screen("/requests/eligibilities", <Eligibilities />),
  screen("/requests/:id", <RequestPage />),
  screen("/applications", <Applications />),
  screen("/applications/new", <NewApplication />, present("core.module.install")),
  screen("/applications/:name/:tab?", <ApplicationPage />, present("core.module.read")),
  screen("/system/agents", <Agents />, present("core.agent.read")),
  screen("/system/deploys", <Apps />, present()),
  screen("/system/deploys/:tenant/:app", <AppPage />, present()),
  screen("/system/deploys/:tenant/:app/:from/:to", <Differences />, present()),
  screen("/system", <System />, present("core.projection.read")),
  screen("/account", <Account />, present()),
];

export function Screen() {
  const path = usePath();
  for (const { pattern, element, needs } of SCREENS) {
    const segments = match(pattern, path);
    if (!segments) continue;
    return (
      <SegmentsContext key={pattern} value={segments}>
        <Boundary>
          <Gate {...needs}>{element}</Gate>
        </Boundary>
      </SegmentsContext>
    );
  }
  return <Heading title={t("There is no such page")} />;
}
