// The tabs that a module adds to its object, each below the object's state.

import type { ReactNode } from "react";
import type { CharterObject, Schema } from "../../api/types";
import { asSentence, Failure, Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { Otherwise, useActions } from "./actions";
import { textOf } from "./answers";
import { type Described, isPermitted, say, type Scope, useDescriptions, useScope } from "./description";
import { FilesPanel } from "./FilesPanel";
import { FormPanel } from "./FormPanel";
import { usePolled } from "./frame";
import { JobsPanel } from "./JobsPanel";
import { ListPanel } from "./ListPanel";
import { LogPanel } from "./LogPanel";
import { StateName, stateNamed, Value } from "./values";

const READ_EVERY_MILLISECONDS = 3_000;

type Panel = Schema<"ScreenPanel">;
type Tab = Schema<"ScreenTab">;

/** A panel has one member, which is named by its kind. */
const needsOf = (panel: Panel) => (Object.values(panel) as { needs?: string[] }[])[0]?.needs;

function PanelOfKind({ scope, panel, object }: { scope: Scope; panel: Panel; object: CharterObject }) {
  if ("log" in panel) return <LogPanel scope={scope} log={panel.log} />;
  if ("form" in panel) return <FormPanel scope={scope} form={panel.form} />;
  if ("list" in panel) return <ListPanel scope={scope} list={panel.list} />;
  if ("files" in panel) return <FilesPanel scope={scope} files={panel.files} />;
  return <JobsPanel scope={scope} jobs={panel.jobs} object={object} />;
}

function TabContent({ described, tab, object }: { described: Described; tab: Tab; object: CharterObject }) {
  const { module, status } = described;
  const stateless = useScope(module, object);
  const query = usePolled(!!status && stateless.request("GET", status.path), READ_EVERY_MILLISECONDS);
  // After a failure, the last state may no longer be true.
  const answer = query.error ? undefined : query.data;
  const stateName = textOf(answer, "state");
  const scope = useScope(module, object, stateName || undefined);
  const { buttons, outcome } = useActions(scope);
  if (query.isLoading) return <Loading />;

  const state = stateNamed(described, stateName) ?? { word: t("The state is not known"), tone: "failed" };
  const facts = (status?.facts ?? []).filter((fact) => textOf(answer, fact.member));
  return (
    <>
      {status && (
        <section className="run" aria-label={t("Status")}>
          <div className="sechead">
            <h2 aria-live="polite">
              <StateName {...state} />
            </h2>
            <div className="actions">{buttons(status.actions)}</div>
          </div>
          {facts.length > 0 && (
            <dl>
              {facts.map((fact, index) => (
                <div key={index}>
                  <dt>{say(fact.label)}</dt>
                  <dd>
                    <Value of={answer} {...fact} />
                  </dd>
                </div>
              ))}
            </dl>
          )}
          <Otherwise scope={scope} of={status.actions ?? []} />
          {query.error && <Failure error={query.error} />}
          {outcome}
        </section>
      )}
      {tab.panels.map(
        (panel, index) =>
          scope.may(needsOf(panel)) && <PanelOfKind key={`${tab.name} ${index}`} {...{ scope, panel, object }} />,
      )}
    </>
  );
}

interface ModuleTabs {
  /** The first one is at the object's own address. */
  tabs: [to: string, name: string][];
  /** It is missing while one of Charter's own tabs is open. */
  content?: ReactNode;
  /** Says why the module's tabs are missing. */
  note?: ReactNode;
}

/** `page` is the address of the object, and `openTab` the segment after it. */
export function useModuleTabs(object: CharterObject | undefined, page: string, openTab?: string): ModuleTabs {
  const caller = useCaller();
  const { query, modules, of } = useDescriptions();
  const namespace = caller.object_types?.find((type) => type.name === object?.type)?.namespace;
  if (!object || namespace === "core") return { tabs: [] };
  if (query.isLoading && !query.isFetched) return { tabs: [], content: openTab ? undefined : <Loading /> };

  const described = of(object.type);
  if (!described) {
    const { title = "", cause } = modules.find((it) => it.module === namespace) ?? {};
    const missing = cause && (
      <Note icon="warn">
        <strong>{t("The screens of {module} are missing.", { module: title })}</strong> {asSentence(cause)}
      </Note>
    );
    return { tabs: [], note: query.error && !query.data ? <Failure error={query.error} /> : missing };
  }
  const may = (panel: Panel) => isPermitted(caller, described.module, object, needsOf(panel));
  // The first tab always stays, because it also has the state and its buttons.
  const tabs = described.tabs.filter((tab, index) => tab.panels.some(may) || (index === 0 && described.status));
  // The namespace keeps a module's names apart from Charter's own.
  const segmentOf = (tab: Tab) => `${described.module.module}.${tab.name}`;
  const open = openTab ? tabs.find((tab) => segmentOf(tab) === openTab) : tabs[0];
  return {
    tabs: tabs.map((tab, index) => [index === 0 ? page : `${page}/${segmentOf(tab)}`, say(tab.title)]),
    content: open && <TabContent key={object.id} described={described} tab={open} object={object} />,
  };
}
