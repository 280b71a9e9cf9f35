// The caller's latest requests, to owners and by eligibilities.

import type { ReactNode } from "react";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { Section } from "../../components/layout";
import { Failure } from "../../components/states";
import { clockTime, fullTime, shortDate } from "../../i18n/format";
import { useNow } from "../../components/hooks";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Withdraw } from "../access-requests/Withdraw";
import { type AccessRequest, lapseOf, requestPage, statusOf, targetOf } from "../access-requests/words";
import { isOpen, stateName, target } from "../requests/words";
import { startOfDay } from "./waiting";

const SHOWN_MAX = 6;

interface Line {
  to: string;
  at: string;
  isOpen: boolean;
  status: string;
  target: string;
  detail?: ReactNode;
}

function detailOf(request: AccessRequest): ReactNode {
  if (request.state !== "pending") return lapseOf(request) ?? (request.answer?.reason && `“${request.answer.reason}”`);
  return (
    <>
      {t("It lapses on {time}.", { time: fullTime(request.lapses_at) })} <Withdraw request={request} />
    </>
  );
}

export function OwnRequests() {
  const today = startOfDay(useNow(60_000));
  const user = useCaller().user.id;
  const requests = useRead(get("/access-requests", { query: { view: "own", limit: 50 } }));
  const escalations = useRead(get("/escalations", { query: { user, limit: 50 } }));
  const lines: Line[] = [
    ...(requests.data?.items ?? []).map((it) => ({
      to: requestPage(it),
      at: it.opened_at,
      isOpen: it.state === "pending",
      status: statusOf(it),
      target: targetOf(it),
      detail: detailOf(it),
    })),
    ...(escalations.data?.items ?? []).map((it) => ({
      to: `/requests/${it.id}`,
      at: it.requested_at,
      isOpen: isOpen(it),
      status: stateName(it.state),
      target: target(it),
    })),
  ].toSorted((a, b) => Number(b.isOpen) - Number(a.isOpen) || b.at.localeCompare(a.at));
  const error = requests.error ?? escalations.error;
  if (lines.length === 0 && !error) return null;
  const all = lines.length > SHOWN_MAX && (
    <Link className="small" to="/requests">
      {t("All requests")}
    </Link>
  );
  return (
    <Section title={t("Your requests")} actions={all}>
      {error && <Failure error={error} />}
      <ol className="log">
        {lines.slice(0, SHOWN_MAX).map((line) => (
          <li key={line.to}>
            <time dateTime={line.at}>{(Date.parse(line.at) >= today ? clockTime : shortDate)(line.at)}</time>
            <p>
              <Link to={line.to}>{line.status}</Link>
              <br />
              {line.target}
              {line.detail && <small>{line.detail}</small>}
            </p>
          </li>
        ))}
      </ol>
    </Section>
  );
}
