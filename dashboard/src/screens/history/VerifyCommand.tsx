// What the downloads of signed files share: the wait for a checkpoint, and the command that verifies a file.

import { problemOf } from "../../api/client";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { Copy } from "../../components/Copy";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";

const RETRIES_MAX = 4;

/** The checkpoint that covers an event is signed a moment after the event. */
export const untilSigned = (failures: number, error: Error) =>
  failures < RETRIES_MAX && problemOf(error)?.code === "checkpoint_not_made";

const shellQuoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;

export function VerifyCommand({ label, command }: { label: string; command: string }) {
  return (
    <>
      <Loaded query={useRead(get("/log"))}>
        {({ verifier_key }) => <Copy label={label} text={`${command} --key ${shellQuoted(verifier_key ?? "KEY")}`} />}
      </Loaded>
      <p className="hint">
        {t("This is the server's current key. An auditor should compare it with the key that they saved earlier.")}
      </p>
    </>
  );
}
