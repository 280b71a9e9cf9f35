// Two cells that say who set a row, when and why.

import { UserLink } from "../../../components/names";
import { actorName } from "../../../components/origins";
import { longDate } from "../../../i18n/format";
import { address, Link } from "../../../shell/address";
import { useCaller } from "../../../shell/caller";
import type { KnownOrigin } from "./gifts";

export function OriginCells({ origin }: { origin?: KnownOrigin }) {
  const isAuditor = useCaller().can("core.audit.read");
  const offset = String(origin?.offset);
  const day = origin && longDate(origin.at);
  return (
    <>
      <td>
        {origin && (
          <>
            {origin.by.user ? <UserLink user={origin.by.user} /> : actorName(origin.by)},{" "}
            <time className="quiet" dateTime={origin.at}>
              {isAuditor && origin.offset ? (
                <Link to={address("/history", { from: offset, to: offset })}>{day}</Link>
              ) : (
                day
              )}
            </time>
          </>
        )}
      </td>
      <td className="gives-reason">{origin?.reason && <q>{origin.reason}</q>}</td>
    </>
  );
}
