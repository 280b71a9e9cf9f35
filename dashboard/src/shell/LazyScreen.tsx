// Loads the screens after the first page is shown. They are one file, whose name is its hash.
//
// So a page never runs the screens of another build, and once it has them, an upgrade can't take one away. All editors
// are among them: a page that lacks them has no unsaved edit to lose by loading again.

import { useSyncExternalStore } from "react";
import { urlOf } from "../api/client";
import { Heading } from "../components/layout";
import { Loading, Note } from "../components/states";
import { t } from "../i18n/texts";
import { Home } from "../screens/home/Home";
import { usePath } from "./address";
import { Boundary, Gate } from "./Gate";
import type * as Routes from "./routes";
import { store } from "./store";

/** The build puts the name of the file here. */
const SCREENS_FILE = "SCREENS_FILE_OF_THIS_BUILD";
/** Behind a load balancer, only the servers of this page's build have the file. */
const TRIES = 12;
const PAUSE_MILLISECONDS = 150;

const screens = store<typeof Routes | "loading" | "missing">();
let tries = 0;

function importScreens(): Promise<typeof Routes> {
  if (tries++ === 0) return import("./routes");
  // A browser remembers that an address failed. With a fragment it is another one, for the same file.
  return import(/* @vite-ignore */ `${urlOf({ path: `/${SCREENS_FILE}` }).href}#${tries}`) as Promise<typeof Routes>;
}

export async function loadScreens() {
  if (screens.get() !== undefined && screens.get() !== "missing") return;
  screens.set("loading");
  for (let left = TRIES; left > 0; left--) {
    try {
      screens.set(await importScreens());
      return;
    } catch (error) {
      console.warn(error);
      await new Promise((resume) => setTimeout(resume, PAUSE_MILLISECONDS));
    }
  }
  screens.set("missing");
}

function Missing() {
  return (
    <>
      <Heading title={t("This page could not be loaded")} />
      <Note icon="warn" alert>
        {t("Charter may have been upgraded since you opened it, or the server does not respond.")}
      </Note>
      <p className="actions">
        <button className="btn btn--main" onClick={() => location.reload()}>
          {t("Load the dashboard again")}
        </button>
        <button className="btn" onClick={() => void loadScreens()}>
          {t("Try again")}
        </button>
      </p>
    </>
  );
}

export function LazyScreen() {
  const loaded = useSyncExternalStore(screens.subscribe, screens.get);
  const path = usePath();
  if (path === "/") {
    return (
      <Boundary>
        <Gate presentOnly>
          <Home />
        </Gate>
      </Boundary>
    );
  }
  if (loaded === "missing") return <Missing />;
  return typeof loaded === "object" ? <loaded.Screen /> : <Loading />;
}
