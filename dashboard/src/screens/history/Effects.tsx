// Who lost and who gained access by one command of the history.

import { useRead } from "../../api/queries";
import type { SummaryPage } from "../../api/requests";
import { Limits, LineDetails, type PageRequest, useMoreLines } from "../../changes/Summary";
import * as words from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { type AuditCommand, isExpiry } from "../../components/commands";
import { Loaded } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { diffRequest } from "./Differences";

const NAMES_SHOWN = 3;

interface Props {
  summary: words.Summary;
  request: PageRequest;
}

function contentOf(line: words.Line, describe: (key: string) => string): string {
  const { kind, role, permissions, causes, cause_count } = line;
  if (role) return kind === "eligibility" ? t("May ask for {role}", { role: role.name }) : role.name;
  const source = cause_count === 1 && permissions.length > 2 ? causes[0]?.grant.role : undefined;
  return source
    ? t("{count} permissions of {role}", { count: permissions.length, role: source.name })
    : words.what(line, describe, 2);
}

function Side({ change, summary, request }: Props & { change: words.Line["change"] }) {
  const { describe } = usePermissions();
  const isLoss = change === "lost";
  const count = isLoss ? summary.losing : summary.gaining;
  const lines = summary.lines.map((line, index) => ({ line, index })).filter(({ line }) => line.change === change);
  const ofAll = lines.find(({ line }) => line.kind === "access" && line.users.count === count)?.line;
  const users = ofAll && count <= NAMES_SHOWN ? words.who(ofAll) : t("{count} user|{count} users", { count });
  const values = { count, who: <b>{users}</b> };
  const none = isLoss ? t("No one lost access") : t("No one gained access");
  return (
    <div className="effect" role="group" aria-label={isLoss ? t("Who loses") : t("Who gains")}>
      {count === 0 ? (
        <h3 className="quiet">{summary.exact ? none : t("Not known")}</h3>
      ) : (
        <h3>
          <b className="effect-sign" aria-hidden="true">
            {isLoss ? "−" : "+"}
          </b>
          {rich(isLoss ? "{who} lost access|{who} lost access" : "{who} gained access|{who} gained access", values)}
        </h3>
      )}
      {lines.map(({ line, index }) => (
        <div className="effect-line" key={index}>
          <p>{contentOf(line, describe)}</p>
          <p>
            {words.where(line, NAMES_SHOWN)}
            {words.hasExceptions(line) && <span className="quiet"> ({t("with exceptions")})</span>}
            <small>
              {(count > 1 || line.kind !== "access") && words.who(line, NAMES_SHOWN)} {words.when(line)}
            </small>
          </p>
          <LineDetails line={line} index={index} request={request} describe={describe} />
        </div>
      ))}
    </div>
  );
}

function Sides(props: Props) {
  const { summary, button } = useMoreLines(props.summary, props.request);
  return (
    <>
      <Limits summary={summary} />
      <Side change="lost" summary={summary} request={props.request} />
      <Side change="gained" summary={summary} request={props.request} />
      {button}
    </>
  );
}

const justBefore = (time: string) => new Date(Date.parse(time) - 1).toISOString();

function Between({ from, to }: { from: string; to: string }) {
  const request = (page: SummaryPage) => diffRequest({ from, to }, page);
  return (
    <div className="effects">
      <Loaded query={useRead(request({}))}>{({ summary }) => <Sides summary={summary} request={request} />}</Loaded>
    </div>
  );
}

function OfCommand({ first, last, main }: AuditCommand) {
  // Grants may have begun or ended since the previous command, so the comparison starts just before this command.
  // That time names another version if several commands share it.
  const byTime = { from: justBefore(main.recorded_at), to: String(last) };
  const { isLoading, data } = useRead(diffRequest(byTime));
  const isTimeUsable = isLoading || data?.from.policy_version === first - 1;
  return <Between {...byTime} from={isTimeUsable ? byTime.from : String(first - 1)} />;
}

export function Effects({ command }: { command: AuditCommand }) {
  if (!isExpiry(command.main)) return <OfCommand {...command} />;
  // An expiry is recorded after it took effect, so the comparison is made at the end of the grant.
  const { expires_at: end } = (command.main.old ?? {}) as { expires_at?: string };
  return end && command.changes === 1 && <Between from={justBefore(end)} to={end} />;
}
