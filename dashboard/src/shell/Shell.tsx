// What surrounds every screen: the navigation, the bar of the past, notices and dialogs.

import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from "react";
import { useLiveUpdates } from "../api/live";
import { dialog, useDialog } from "../changes/feedback";
import { NoticeBar } from "../changes/NoticeBar";
import { Brand, Icon } from "../components/Icon";
import { Note } from "../components/states";
import { t } from "../i18n/texts";
import { providerFailure } from "../screens/sign-in/Provider";
import { AccountMenu } from "./AccountMenu";
import { Link, useAddress, useGoTo, usePath } from "./address";
import { useCaller } from "./caller";
import { leaveGuard } from "./history";
import { ManualLink } from "./ManualLink";
import { Navigation } from "./Navigation";
import { PastBar } from "./Past";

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
        <ManualLink />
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
