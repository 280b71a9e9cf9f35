// The two pages under "Map".

import { Tabs } from "../../components/layout";
import { t } from "../../i18n/texts";
import { CEILINGS_PAGE } from "../ceilings/words";

export function MapTabs() {
  return (
    <Tabs
      label={t("Map")}
      tabs={[
        ["/map", t("Map")],
        [CEILINGS_PAGE, t("Ceilings")],
      ]}
    />
  );
}
