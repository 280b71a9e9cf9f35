// A table of a module, with its buttons.

import type { Schema } from "../../api/types";
import { t } from "../../i18n/texts";
import { Otherwise, useActions } from "./actions";
import { rowsOf, textOf } from "./answers";
import { say, type Scope } from "./description";
import { Answer, Panel, Rows, usePolled } from "./frame";
import { Upload, useDownloads } from "./TransferButtons";
import { columnsOf } from "./values";

const READ_EVERY_MILLISECONDS = 10_000;

export function ListPanel({ scope, list }: { scope: Scope; list: Schema<"ScreenList"> }) {
  const query = usePolled(scope.request("GET", list.path), READ_EVERY_MILLISECONDS);
  const { buttons, outcome } = useActions(scope);
  const downloads = useDownloads();
  const { download, upload, actions = [], row_actions: rowActions = [] } = list;
  const rows = rowsOf(query.data, list.member ?? undefined);
  const keyOf = (row: unknown) => textOf(row, list.key);
  const mayDownload = !!download && scope.may(download.needs);
  const buttonsOf = (row: string) => (
    <>
      {mayDownload &&
        downloads.button({
          name: row,
          request: scope.request("GET", download.path, { row }),
          inParts: download.in_parts,
        })}
      {buttons(rowActions, row)}
    </>
  );
  const hasButtons = mayDownload || rowActions.some((action) => scope.may(action.needs));
  const aboveTable = (
    <>
      {upload && scope.may(upload.needs) && (
        <Upload
          place={say(list.title)}
          request={(row) => scope.request("PUT", upload.path, { row })}
          inParts={upload.in_parts}
          taken={rows?.map(keyOf) ?? []}
        />
      )}
      {buttons(actions)}
    </>
  );
  return (
    <Panel panel={list} actions={aboveTable}>
      {outcome}
      {downloads.outcome}
      <Answer query={query}>
        {() => (
          <Rows
            label={say(list.title)}
            rows={rows}
            rowKey={keyOf}
            empty={say(list.empty)}
            columns={[
              ...columnsOf(list.columns),
              hasButtons && { head: t("Actions"), actions: true, cell: (row) => buttonsOf(keyOf(row)) },
            ]}
          />
        )}
      </Answer>
      <Otherwise scope={scope} of={rows?.length ? [...actions, ...rowActions] : actions} />
    </Panel>
  );
}
