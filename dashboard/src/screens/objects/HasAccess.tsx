// Who has access to an object now, in the dialog that shares it. Denies are never folded away.

import { useState } from "react";
import { changeGrants } from "../../api/grants";
import { usePages, useRead } from "../../api/queries";
import { objectReference, pathOf } from "../../api/references";
import { get, post } from "../../api/requests";
import type { CharterObject, Grant } from "../../api/types";
import { Change } from "../../changes/Change";
import { usePermissions } from "../../components/catalog";
import { grantSummary, isDeny, period } from "../../components/grantWords";
import { Icon, Mark } from "../../components/Icon";
import { grantContent, scopeName, subjectName } from "../../components/names";
import { Loaded, More } from "../../components/states";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

const INHERITED_SHOWN = 5;

function Line({ grant, object, isHere }: { grant: Grant; object: CharterObject; isHere: boolean }) {
  const { describe } = usePermissions(object);
  const content = grant.owner_grant ? t("Owner") : grantContent(grant, describe);
  const origin = isHere ? t("set here") : t("from {scope}", { scope: scopeName(grant.scope) });
  const shape = isDeny(grant) ? "deny" : grant.active ? "allow" : "unset";
  const { request, inverse } = changeGrants([], [grant]);
  return (
    <li>
      <Icon name={grant.subject.user ? "user" : "group"} />
      <p>
        {subjectName(grant.subject)}
        <small>{[origin, period(grant), !grant.active && t("not active now")].filter(Boolean).join(", ")}</small>
      </p>
      <span className={`state ${shape}`}>
        <Mark name={shape} />
        {isDeny(grant) ? t("denied: {content}", { content }) : content}
      </span>
      {isHere && !grant.owner_grant && (
        <Change
          label={t("Remove")}
          of={grantSummary(grant, describe)}
          title={t("Remove {grant}", { grant: grantSummary(grant, describe) })}
          done={t("The grant is removed.")}
          object={object}
          request={() => request}
          inverse={inverse}
        />
      )}
    </li>
  );
}

/** An owner sees few of the grants, which would make the object seem more private than it is. */
function Total({ object }: { object: CharterObject }) {
  const caller = useCaller();
  const permission = caller.object_types?.find((type) => type.name === object.type)?.read;
  const mayAsk = permission !== undefined && caller.can("core.decision.read", object);
  const { data } = useRead(
    mayAsk &&
      post("/who-can", { body: { permission, object: objectReference(object), limit: 1 }, query: { details: "true" } }),
  );
  const count = data?.details?.total;
  return (
    count !== undefined && (
      <p>
        <strong>{t("{count} user can see it.|{count} users can see it.", { count })}</strong>
      </p>
    )
  );
}

export function HasAccess({ object }: { object: CharterObject }) {
  const [showsAll, setShowsAll] = useState(false);
  const query = usePages((cursor) =>
    get("/objects/{type}/{id}/access", { path: pathOf(object), query: { cursor, limit: 500 } }),
  );
  return (
    <div className="has-access" role="group" aria-label={t("Who has access now")}>
      <h3>{t("Who has access now")}</h3>
      <Total object={object} />
      <Loaded query={query}>
        {({ pages }) => {
          const inherited = pages.flatMap((page) => page.inherited);
          const folded = showsAll ? [] : inherited.filter((grant) => !isDeny(grant)).slice(INHERITED_SHOWN);
          const hidden = pages[0]?.hidden_grants ?? 0;
          return (
            <>
              {hidden > 0 && (
                <p className="small">
                  {t(
                    "{count} more grant applies from a scope that you may not see.|{count} more grants apply from scopes that you may not see.",
                    { count: hidden },
                  )}
                </p>
              )}
              {query.hasNextPage && (
                <p className="small">{t("More grants apply than are listed, maybe denies too.")}</p>
              )}
              <ul className="has">
                {pages
                  .flatMap((page) => page.own)
                  .map((grant) => (
                    <Line key={grant.id} grant={grant} object={object} isHere />
                  ))}
                {inherited
                  .filter((grant) => !folded.includes(grant))
                  .map((grant) => (
                    <Line key={grant.id} grant={grant} object={object} isHere={false} />
                  ))}
              </ul>
              {folded.length > 0 && (
                <button type="button" className="btn btn--bare" onClick={() => setShowsAll(true)}>
                  {t("Show {count} more inherited allow|Show {count} more inherited allows", { count: folded.length })}
                </button>
              )}
              <More query={query} />
            </>
          );
        }}
      </Loaded>
    </div>
  );
}
