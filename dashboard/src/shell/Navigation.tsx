// The main navigation: eight entries for an administrator, and three for an ordinary user.

import { t } from "../i18n/texts";
import { useSeesDeploys } from "../screens/apps/app";
import { useWaiting } from "../screens/home/waiting";
import { Link, useMoment, usePath } from "./address";
import { useCaller } from "./caller";

interface Entry {
  name: string;
  /** Its screens, and whether the caller may open each. It leads to the first that they may open. */
  screens: Record<string, boolean>;
}

function useEntryGroups(): Entry[][] {
  const { canRead, uses } = useCaller();
  const isNow = useMoment() === undefined;
  const seesDeploys = useSeesDeploys();
  const isAuditor = canRead("core.audit.read");
  return [
    [
      { name: t("Home"), screens: { "/": isNow } },
      { name: t("Map"), screens: { "/map": canRead("core.decision.read") } },
      { name: t("Objects"), screens: { "/objects": true } },
      {
        name: t("People"),
        screens: {
          "/people": canRead("core.user.read"),
          "/groups": canRead("core.group.read"),
          "/roles": canRead("core.role.read"),
        },
      },
    ],
    [
      { name: t("Requests"), screens: { "/requests": true } },
      { name: t("Audit"), screens: { "/history": isAuditor, "/reviews": isAuditor, "/findings": isAuditor } },
    ],
    [
      {
        name: t("Applications"),
        screens: {
          "/applications": ["core.module.read", "core.permission.read", "core.user.read"].some((key) => canRead(key)),
        },
      },
      {
        name: t("System"),
        screens: {
          "/system": isNow && canRead("core.projection.read"),
          "/system/agents": isNow && canRead("core.agent.read") && uses("agents"),
          "/system/deploys": seesDeploys,
        },
      },
    ],
  ];
}

export function Navigation() {
  const waiting = useWaiting().items.length;
  const section = `/${usePath().split("/")[1] ?? ""}`;
  const link = ({ name, screens }: Entry) => {
    const to = Object.keys(screens).find((path) => screens[path]);
    if (!to) return [];
    return (
      <li key={to}>
        <Link to={to} aria-current={section in screens ? "page" : undefined}>
          {name}
          {to === "/" && waiting > 0 && (
            <b className="marked-n">
              {waiting}
              <span className="vh"> {t("waiting")}</span>
            </b>
          )}
        </Link>
      </li>
    );
  };
  const groups = useEntryGroups().map((entries) => entries.flatMap(link));
  return (
    <nav className="nav" id="navigation" aria-label={t("Main")}>
      {groups.map((links, index) => links.length > 0 && <ul key={index}>{links}</ul>)}
    </nav>
  );
}
