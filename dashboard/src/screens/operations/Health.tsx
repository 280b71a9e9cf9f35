// The first lines of "System": whether anything needs an operator, and when the last backup was taken.

import { Note } from "../../components/states";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useOperations, useProjections, useStream } from "./status";

export function Health() {
  const projections = useProjections().data?.items;
  const operations = useOperations().data?.items;
  const stream = useStream();
  if (!projections || !operations) return null;
  const stopped = projections.filter((it) => it.status === "stopped").map((it) => it.name);
  const backups = operations
    .filter((it) => it.kind === "backup")
    .toSorted((a, b) => b.started_at.localeCompare(a.started_at));
  const taken = backups.find((it) => it.state === "done");
  const faults = [
    stopped.length > 0 && t("These projections have stopped: {names}.", { names: stopped.join(", ") }),
    stream && !stream.isHealthy && `${t("Stream on NATS")}: ${stream.text}.`,
    backups[0]?.state === "failed" && t("The last backup has failed."),
  ].filter(Boolean);
  return (
    <Note icon={faults.length > 0 ? "warn" : "ok"}>
      <strong>{faults.length > 0 ? faults.join(" ") : t("The projections and the stream report no fault.")}</strong>{" "}
      {taken
        ? t("The last backup in the list below was taken on {time}.", { time: fullTime(taken.started_at) })
        : t("The list below has no finished backup.")}
    </Note>
  );
}
