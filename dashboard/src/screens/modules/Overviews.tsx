// The lists of the modules' objects, and their states for other lists.

import { useQueries } from "@tanstack/react-query";
import { isUserAway, queryOf } from "../../api/queries";
import type { CharterObject, Schema } from "../../api/types";
import { objectPage } from "../../components/names";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { rowsOf, textOf } from "./answers";
import { type Described, say, useDescriptions } from "./description";
import { Answer, Panel, Rows, usePolled } from "./frame";
import { NewModuleObject } from "./lifecycle";
import { moduleRequest } from "./requests";
import { columnsOf, type State, StateName, stateNamed } from "./values";

const READ_EVERY_MILLISECONDS = 10_000;

type Listed = Described & { overview: Schema<"ScreenOverview"> };

const hasOverview = (described: Described): described is Listed => !!described.overview;
const listRequest = ({ module, overview }: Listed) => moduleRequest("GET", module.module, overview.path);

function Overview({ listed, withCreation }: { listed: Listed; withCreation: boolean }) {
  const caller = useCaller();
  const query = usePolled(listRequest(listed), READ_EVERY_MILLISECONDS);
  const { overview, create, object_type: type } = listed;
  const mayCreate = withCreation && caller.can(caller.object_types?.find((it) => it.name === type)?.create ?? "");
  const link = (row: unknown) => <Link to={objectPage({ type, id: textOf(row, "id") })}>{textOf(row, "name")}</Link>;
  const state = (row: unknown) => {
    const named = stateNamed(listed, textOf(row, "state"));
    return named && <StateName {...named} />;
  };
  return (
    <Panel panel={overview} actions={mayCreate && create && <NewModuleObject described={listed} create={create} />}>
      <Answer query={query}>
        {(answer) => (
          <Rows
            label={say(overview.title)}
            rows={rowsOf(answer)}
            rowKey={(row) => textOf(row, "id")}
            empty={t("There is none that you may see.")}
            columns={[
              { head: t("Name"), cell: link },
              !!listed.status && { head: t("Status"), cell: state },
              ...columnsOf(overview.columns),
            ]}
          />
        )}
      </Answer>
    </Panel>
  );
}

/** Lists the objects of some modules, or of all. */
export function Overviews({ modules, withCreation = false }: { modules?: string[]; withCreation?: boolean }) {
  const all = useDescriptions().described.filter(hasOverview);
  return all
    .filter((it) => modules?.includes(it.module.module) ?? true)
    .map((listed) => <Overview key={listed.object_type} listed={listed} withCreation={withCreation} />);
}

const statesById = (answer: unknown) =>
  new Map(rowsOf(answer)?.map((row) => [textOf(row, "id"), textOf(row, "state")]));

type AnyObject = Pick<CharterObject, "type" | "id" | "external_id">;

/** Returns a function for the state of each of these objects. It asks only the modules that have one of them. */
export function useStates(objects: (AnyObject | undefined)[]): (object: AnyObject | undefined) => State | undefined {
  const all = useDescriptions().described.filter(hasOverview);
  const needed = all.filter((it) => it.status && objects.some((object) => object?.type === it.object_type));
  const queries = useQueries({
    queries: needed.map((listed) => ({
      ...queryOf(listRequest(listed)),
      select: statesById,
      refetchInterval: () => (isUserAway() ? false : READ_EVERY_MILLISECONDS),
    })),
  });
  return (object) => {
    const index = needed.findIndex((it) => it.object_type === object?.type);
    const listed = needed[index];
    const query = queries[index];
    // After a failure, the last state may no longer be true.
    if (!object || !listed || !query?.isSuccess) return undefined;
    return stateNamed(listed, query.data.get(object.id) ?? query.data.get(object.external_id) ?? "");
  };
}
