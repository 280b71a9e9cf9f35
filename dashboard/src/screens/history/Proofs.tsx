// What auditors keep to show later that the log was not rewritten: its key, checkpoints, and the proof of an event.

import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { read } from "../../api/client";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { Copy } from "../../components/Copy";
import { download } from "../../components/files";
import { Facts, Option, Section } from "../../components/layout";
import { Failure, Loaded } from "../../components/states";
import { fullTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { HistoryHeading } from "./HistoryHeading";
import { Prove } from "./Prove";

export function Proofs() {
  const [offset, setOffset] = useState("1");
  const saved = useMutation({
    async mutationFn() {
      const time = new Date().toISOString().slice(0, 19).replaceAll(":", "-");
      download(`${time}.checkpoint`, await read(get("/log/checkpoint")));
    },
  });
  return (
    <>
      <HistoryHeading title={t("Proofs")} />
      <Loaded query={useRead(get("/log"))}>
        {(log) => (
          <Section title={t("The log has {count} events", { count: log.head })}>
            <Facts
              facts={[
                [t("Last event"), fullTime(log.recorded_at)],
                [t("Its hash"), <code>{log.head_hash}</code>],
                [t("Id of the log"), <code>{log.log_id}</code>],
                [
                  t("Key that verifies checkpoints"),
                  log.verifier_key && <Copy label={t("Key that verifies checkpoints")} text={log.verifier_key} />,
                ],
              ]}
            />
          </Section>
        )}
      </Loaded>
      <Section title={t("Keep evidence elsewhere")}>
        {saved.error && <Failure error={saved.error} />}
        <ul className="options">
          <Option
            title={t("Checkpoint")}
            about={rich(
              "Keep it where the database's administrators can't write. {command} then notices a rewritten log.",
              { command: <code>{"charter system replay verify --checkpoint"}</code> },
            )}
          >
            <button className="btn" onClick={() => saved.mutate()}>
              {t("Save a checkpoint")}
            </button>
          </Option>
          <Option
            title={t("Proof of one event")}
            about={t("It shows that the event is in the signed log, without the rest of the log.")}
          >
            <label className="when">
              {t("Event")}
              <input
                className="in"
                type="number"
                min={1}
                value={offset}
                onChange={(event) => setOffset(event.target.value)}
              />
            </label>
            <Prove offset={Number(offset)} />
          </Option>
        </ul>
      </Section>
    </>
  );
}
