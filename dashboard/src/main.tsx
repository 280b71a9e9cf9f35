// Starts the dashboard. The screens are addressed behind `#`, so the server and proxies need to know only one page.

import "./styles/index.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { I18nProvider } from "react-aria-components";
import { createRoot } from "react-dom/client";
import { cache } from "./api/queries";
import { language, locale } from "./i18n/texts";
import { LinkPage, takeLink } from "./screens/sign-in/LinkPage";
import { keepGatewayRequest } from "./screens/sign-in/OpenApplication";
import { followHistory } from "./shell/history";
import { applyPreferences } from "./shell/preferences";
import { Screen } from "./shell/routes";
import { Session } from "./shell/Session";

document.documentElement.lang = language;
applyPreferences();

const link = takeLink();
keepGatewayRequest();
followHistory();
createRoot(document.getElementById("root") ?? document.body).render(
  <QueryClientProvider client={cache}>
    <I18nProvider locale={locale}>
      {link ? (
        <LinkPage {...link} />
      ) : (
        <Session>
          <Screen />
        </Session>
      )}
    </I18nProvider>
  </QueryClientProvider>,
);
