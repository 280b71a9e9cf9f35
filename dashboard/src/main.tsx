// Starts the dashboard. The screens are addressed behind `#`, so the server and proxies need to know only one page.

import "./styles/index.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { I18nProvider } from "react-aria-components";
import { createRoot } from "react-dom/client";
import { cache } from "./api/queries";
import { language, loadTexts, locale } from "./i18n/texts";
import { LinkPage, takeLink } from "./screens/sign-in/LinkPage";
import { keepGatewayRequest } from "./screens/sign-in/OpenApplication";
import { followHistory, shownAddress, split } from "./shell/history";
import { LazyScreen, loadScreens } from "./shell/LazyScreen";
import { applyPreferences } from "./shell/preferences";
import { Session } from "./shell/Session";

const FIRST_PAGE_MILLISECONDS = 200;

document.documentElement.lang = language;
applyPreferences();

const link = takeLink();
keepGatewayRequest();
followHistory();

function start() {
  createRoot(document.getElementById("root") ?? document.body).render(
    <QueryClientProvider client={cache}>
      <I18nProvider locale={locale}>
        {link ? (
          <LinkPage {...link} />
        ) : (
          <Session>
            <LazyScreen />
          </Session>
        )}
      </I18nProvider>
    </QueryClientProvider>,
  );
  // Other screens are needed at once. On the first one, they wait until it is drawn.
  setTimeout(() => void loadScreens(), split(shownAddress.get()).path === "/" ? FIRST_PAGE_MILLISECONDS : 0);
}

// If the translations fail to load, the page is shown in English.
void loadTexts().catch(console.warn).then(start);
