// Settings: their values for all who may see them, and a dialog for those who may change them.

import type { Schema } from "../../api/types";
import { Facts } from "../../components/layout";
import { current } from "../../components/states";
import { ActionWithDialog, Otherwise } from "./actions";
import { memberOf } from "./answers";
import { say, type Scope } from "./description";
import { valueInWords } from "./fields";
import { Answer, Panel, Unexpected, usePolled } from "./frame";

const READ_EVERY_MILLISECONDS = 15_000;

export function FormPanel({ scope, form }: { scope: Scope; form: Schema<"ScreenForm"> }) {
  const query = usePolled(scope.request("GET", form.path), READ_EVERY_MILLISECONDS);
  const stored = form.member ? memberOf(current(query), form.member) : current(query);
  const hasValues = typeof stored === "object" && stored !== null;
  const { edit } = form;
  const button = hasValues && scope.may(edit.needs) && scope.isIn(edit.states) && (
    <ActionWithDialog scope={scope} action={edit} form={{ title: say(form.title), stored }} />
  );
  return (
    <Panel panel={form} actions={button}>
      <Answer query={query}>
        {() =>
          hasValues ? (
            <Facts facts={(edit.fields ?? []).map((field) => [say(field.label), valueInWords(field, stored)])} />
          ) : (
            <Unexpected />
          )
        }
      </Answer>
      <Otherwise scope={scope} of={[edit]} />
    </Panel>
  );
}
