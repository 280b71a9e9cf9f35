// The screens and tasks that the palette finds by their names.

import type { Schema } from "../../api/types";
import type { Choices } from "../../components/Picker";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

const SCREENS: { name: string; id: string; permission?: string; feature?: Schema<"OptionalFeature"> }[] = [
  { name: t("Ask for access"), id: "/requests?ask=1" },
  { name: t("Approve or decline requests"), id: "/requests" },
  { name: t("Share an object"), id: "/objects" },
  { name: t("Ask why something is allowed or not"), id: "/why" },
  { name: t("Your account: password, passkeys, tokens and settings"), id: "/account" },
  { name: t("Access reviews"), id: "/reviews" },
  { name: t("Add or invite people"), id: "/people", permission: "core.user.create" },
  { name: t("Offboard a person"), id: "/people", permission: "core.user.suspend" },
  { name: t("Groups"), id: "/groups", permission: "core.group.read" },
  { name: t("Roles"), id: "/roles", permission: "core.role.read" },
  { name: t("Ceilings"), id: "/map/ceilings", permission: "core.grant.read" },
  { name: t("History"), id: "/history", permission: "core.audit.read" },
  { name: t("Access over time"), id: "/history/access", permission: "core.audit.read" },
  { name: t("Compare two moments"), id: "/history/compare", permission: "core.audit.read" },
  { name: t("Findings"), id: "/findings", permission: "core.audit.read" },
  { name: t("Add your application"), id: "/applications/new", permission: "core.module.install" },
  { name: t("Services and the catalog"), id: "/applications", permission: "core.module.read" },
  { name: t("Install a module"), id: "/applications?install=1", permission: "core.module.install" },
  { name: t("Backup"), id: "/system", permission: "core.projection.read" },
  { name: t("Agents"), id: "/system/agents", permission: "core.agent.read", feature: "agents" },
  { name: t("Deploys"), id: "/system/deploys", permission: "core.app.read", feature: "deploys" },
];

export function useScreens(text: string): Choices {
  const caller = useCaller();
  const permitted = SCREENS.filter(
    ({ permission, feature }) => (!permission || caller.canRead(permission)) && (!feature || caller.uses(feature)),
  );
  return { choices: permitted.filter(({ name }) => ` ${name.toLowerCase()}`.includes(` ${text.toLowerCase()}`)) };
}
