// What surrounds every screen: the navigation, the bar of the past, notices and dialogs.

import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from "react";
import { useLiveUpdates } from "../api/live";
import { dialog, useDialog } from "../changes/feedback";
import { NoticeBar } from "../changes/NoticeBar";
import { Brand, Icon } from "../components/Icon";
import { Note } from "../components/states";
import { t } from "../i18n/texts";
import { useMayReadApps } from "../screens/apps/app";
import { useWaitingReviews } from "../screens/reviews/review";
import { providerFailure } from "../screens/sign-in/Provider";
import { useWaiting } from "../screens/today/waiting";
import { AccountMenu } from "./AccountMenu";
import { Link, useAddress, useGoTo, useMoment, usePath } from "./address";
import { useCaller } from "./caller";
import { leaveGuard } from "./history";
import { useHome, useScreenPath } from "./home";
import { ChooseMoment, PastBar } from "./Past";

interface Item {
  name: string;
  /** The screens of the item, each with its permission. It leads to the first that the caller may open. */
  screens: Record<string, string | undefined>;
  presentOnly?: boolean;
}

const firstItems = (): Item[] => [
  { name: t("Today"), screens: { "/today": undefined }, presentOnly: true },
  { name: t("My access"), screens: { "/my-access": undefined }, presentOnly: true },
];

const itemGroups = (home: string): Item[][] => [
  [
    ...(home === "/today" ? firstItems() : firstItems().toReversed()),
    { name: t("Map"), screens: { "/map": "core.decision.read" } },
    { name: t("Objects"), screens: { "/objects": undefined } },
    {
      name: t("People"),
      screens: {
        "/people": "core.user.read",
        "/groups": "core.group.read",
        "/services": "core.user.read",
        "/invitations": "core.user.read",
      },
    },
    { name: t("Roles"), screens: { "/roles": "core.role.read" } },
  ],
  [
    { name: t("Why"), screens: { "/why": undefined } },
    { name: t("History"), screens: { "/history": "core.audit.read" } },
    { name: t("Reviews"), screens: { "/reviews": undefined, "/findings": "core.audit.read" }, presentOnly: true },
    { name: t("Requests"), screens: { "/requests": undefined, "/access-requests": undefined, "/ask": undefined } },
  ],
  [
    {
      name: t("Modules"),
      screens: {
        "/modules": "core.module.read",
        "/integrations": "core.module.read",
        "/catalog": "core.permission.read",
      },
    },
    { name: t("Agents"), screens: { "/agents": "core.agent.read" }, presentOnly: true },
    { name: t("Apps"), screens: { "/apps": undefined }, presentOnly: true },
    { name: t("System"), screens: { "/system": "core.projection.read" }, presentOnly: true },
    { name: t("Settings"), screens: { "/account": undefined, "/settings": undefined }, presentOnly: true },
  ],
];

function Navigation() {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const waiting: Partial<Record<string, number>> = {
    "/today": useWaiting().items.length,
    "/reviews": useWaitingReviews().reviews.length,
  };
  const mayReadApps = useMayReadApps();
  const home = useHome();
  const section = `/${useScreenPath().split("/")[1] ?? ""}`;
  const link = ({ name, screens, presentOnly }: Item) => {
    const isOpen = ([path, permission]: [string, string | undefined]) =>
      (!permission || caller.canRead(permission)) &&
      !(isPast && ["/modules", "/integrations"].includes(path)) &&
      (path !== "/apps" || mayReadApps);
    const to = Object.entries(screens).find(isOpen)?.[0];
    if (!to || (isPast && presentOnly)) return [];
    return (
      <li key={to}>
        <Link to={to === home ? "/" : to} aria-current={section in screens ? "page" : undefined}>
          {name}
          {!!waiting[to] && (
            <b className="marked-n">
              {waiting[to]}
              <span className="vh"> {t("waiting")}</span>
            </b>
          )}
        </Link>
      </li>
    );
  };
  const groups = itemGroups(home)
    .map((items) => items.flatMap(link))
    .filter((links) => links.length > 0);
  return (
    <nav className="nav" id="navigation" aria-label={t("Main")}>
      {groups.map((links, index) => (
        <ul key={index}>{links}</ul>
      ))}
    </nav>
  );
}

function useShortcuts() {
  const goTo = useGoTo();
  const [{ at }, setAddress] = useAddress();
  const onKey = useEffectEvent((event: KeyboardEvent) => {
    const isBusy = event.target instanceof Element && event.target.closest("input, textarea, select, .modal");
    if (isBusy || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === "Escape" && at) setAddress({ at: undefined }, { replace: false });
    if (event.key === "/") {
      event.preventDefault();
      goTo("/find");
    }
  });
  useEffect(() => {
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}

export function Shell({ children }: { children: ReactNode }) {
  const caller = useCaller();
  const openDialog = useDialog();
  const path = usePath();
  // A step-up at the provider that fails ends here, in a session that goes on.
  const [{ sign_in_error }] = useAddress();
  const isReachable = useLiveUpdates(caller.can("core.audit.read"));
  const [menuOpenAt, setMenuOpenAt] = useState<string>();
  const main = useRef<HTMLElement>(null);
  useShortcuts();

  // A new screen begins at its top, for the eye and for the keyboard, unless the user is still working in a part of it.
  useEffect(() => {
    if (main.current?.contains(document.activeElement)) return;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);
  // The browser's back button leaves the screen that a dialog belongs to.
  useEffect(() => {
    const close = () => {
      if (!leaveGuard.get()) dialog.set(undefined);
    };
    addEventListener("popstate", close);
    return () => removeEventListener("popstate", close);
  }, []);

  const isMenuOpen = menuOpenAt === path;
  return (
    <div className="app">
      <header className={isMenuOpen ? "side side--open" : "side"}>
        <button className="skip" onClick={() => main.current?.focus()}>
          {t("Skip to content")}
        </button>
        <Link className="brand" to="/">
          <Brand />
        </Link>
        <Link className="ask" to="/find" aria-label={t("Find or ask")}>
          <Icon name="find" />
          <span>{t("Find or ask")}</span>
          <kbd aria-hidden="true">/</kbd>
        </Link>
        <button
          className="menu"
          aria-expanded={isMenuOpen}
          aria-controls="navigation"
          onClick={() => setMenuOpenAt(isMenuOpen ? undefined : path)}
        >
          <Icon name="menu" />
          {t("Menu")}
        </button>
        <Navigation />
        {caller.can("core.audit.read") && <ChooseMoment />}
        <AccountMenu />
      </header>
      <main className="main" ref={main} tabIndex={-1}>
        <div className="bars">
          <PastBar />
          {sign_in_error && (
            <Note icon="warn" alert>
              {providerFailure(sign_in_error)}
            </Note>
          )}
          {!isReachable && (
            <Note icon="warn" alert>
              <strong>{t("The server does not respond.")}</strong> {t("What you see may be out of date.")}
            </Note>
          )}
        </div>
        <div className="page">{children}</div>
        <div className="bottom">
          <NoticeBar />
          <div id="dock" />
        </div>
      </main>
      {openDialog}
    </div>
  );
}
