// The heading of the pages under "System". Agents and deploys get their tabs once the installation has a use for them.

import type { ReactNode } from "react";
import { Heading, Tabs } from "../../components/layout";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { useSeesDeploys } from "../apps/app";

export function SystemHeading({ title, children }: { title: string; children?: ReactNode }) {
  const caller = useCaller();
  // An agent runs modules, so the first agent is enrolled once there is a module.
  const showsAgents = caller.can("core.agent.read") && (caller.uses("agents") || caller.uses("modules"));
  const seesDeploys = useSeesDeploys();
  return (
    <>
      <Heading title={title}>{children}</Heading>
      {(showsAgents || seesDeploys) && (
        <Tabs
          label={t("System")}
          tabs={[
            caller.can("core.projection.read") && ["/system", t("System")],
            showsAgents && ["/system/agents", t("Agents")],
            seesDeploys && ["/system/deploys", t("Deploys")],
          ]}
        />
      )}
    </>
  );
}
