// The folders and files of an object. The open folder is in the address.

import type { Schema } from "../../api/types";
import { Change, DialogButton } from "../../changes/Change";
import { dialog } from "../../changes/feedback";
import { locale, t } from "../../i18n/texts";
import { address, Link, useAddress } from "../../shell/address";
import { announceAgain } from "./actions";
import { memberOf, rowsOf, textOf } from "./answers";
import { say, type Scope } from "./description";
import { FileDialog, type FileRequest } from "./FileEditor";
import { Answer, Panel, Rows, usePolled } from "./frame";
import { Upload, useDownloads } from "./TransferButtons";
import { BODY_BYTES_MAX } from "./transfers";
import { Value } from "./values";

const READ_EVERY_MILLISECONDS = 15_000;

const nameOf = (entry: unknown) => textOf(entry, "name");
const isFolder = (entry: unknown) => memberOf(entry, "folder") === true;
const foldersFirst = (one: unknown, other: unknown) =>
  Number(isFolder(other)) - Number(isFolder(one)) || nameOf(one).localeCompare(nameOf(other), locale);
const folderPage = (folders: string[]) => address("", { folder: folders.join("/") });

function Way({ top, folders }: { top: string; folders: string[] }) {
  return (
    <ol className="way" aria-label={t("Folder")}>
      {[top, ...folders].map((name, depth) => (
        <li key={depth}>
          <Link to={folderPage(folders.slice(0, depth))} aria-current={depth === folders.length ? "page" : undefined}>
            {name}
          </Link>
        </li>
      ))}
    </ol>
  );
}

export function FilesPanel({ scope, files }: { scope: Scope; files: Schema<"ScreenFiles"> }) {
  const [{ folder = "" }] = useAddress();
  const folders = folder.split("/").filter(Boolean);
  const query = usePolled(scope.request("GET", files.path, { below: folders }), READ_EVERY_MILLISECONDS);
  const downloads = useDownloads();
  const entries = rowsOf(query.data, "entries")?.toSorted(foldersFirst);
  const mayWrite = !!files.needs_to_write && scope.may(files.needs_to_write);
  const request: FileRequest = (method, name) => scope.request(method, files.path, { below: [...folders, name] });

  const opener = (entry: unknown) => {
    const name = nameOf(entry);
    if (isFolder(entry)) return <Link to={folderPage([...folders, name])}>{`${name}/`}</Link>;
    if (Number(memberOf(entry, "bytes")) > BODY_BYTES_MAX) return name;
    const open = () => dialog.set(<FileDialog request={request} name={name} mayWrite={mayWrite} />);
    return (
      <button className="file-name" onClick={open}>
        {name}
      </button>
    );
  };
  const buttonsOf = (name: string) => (
    <>
      {downloads.button({ name, request: request("GET", name) })}
      {mayWrite && (
        <Change
          label={t("Delete")}
          of={name}
          title={t("Delete {name}", { name })}
          about={t("This can't be undone.")}
          done={t("The file is deleted.")}
          preview="none"
          withoutReason
          request={() => request("DELETE", name)}
          onDone={announceAgain}
        />
      )}
    </>
  );
  const aboveTable = mayWrite && entries && (
    <>
      <Upload
        place={folders.at(-1) ?? say(files.title)}
        request={(name) => request("PUT", name)}
        taken={entries.map(nameOf)}
      />
      <DialogButton label={t("New file")}>
        <FileDialog request={request} mayWrite />
      </DialogButton>
    </>
  );
  return (
    <Panel panel={files} actions={aboveTable}>
      {folders.length > 0 && <Way top={say(files.title)} folders={folders} />}
      {downloads.outcome}
      <Answer query={query}>
        {() => (
          <Rows
            key={folder}
            label={say(files.title)}
            rows={entries}
            rowKey={nameOf}
            empty={t("The folder is empty.")}
            columns={[
              { head: t("Name"), cell: opener },
              { head: t("Size"), cell: (it) => <Value of={it} member="bytes" format="bytes" /> },
              { head: t("Changed"), cell: (it) => <Value of={it} member="modified_at" format="time" /> },
              { head: t("Actions"), actions: true, cell: (it) => !isFolder(it) && buttonsOf(nameOf(it)) },
            ]}
          />
        )}
      </Answer>
    </Panel>
  );
}
