// Who gains and who loses what by a change, as the server previews it.

import { useQuery } from "@tanstack/react-query";
import { queryOf } from "../api/queries";
import { type ApiRequest, preview } from "../api/requests";
import type { AccessChange, CharterObject, Grant, Schema } from "../api/types";
import { usePermissions } from "../components/catalog";
import { Unlisted } from "../components/eligibilities";
import { useSettled } from "../components/hooks";
import { scopeName, subjectName, userName } from "../components/names";
import { fullTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { target } from "../screens/requests/words";
import { useCaller } from "../shell/caller";

const NAMES_SHOWN = 6;

export const previewQuery = (request: ApiRequest) => ({ ...queryOf(preview(request)), gcTime: 0, staleTime: 1_000 });

/** Previews a change 300 ms after its last edit. Until then, there is neither a result nor an error. */
export function usePreview(request: ApiRequest | undefined, isAutomatic = true) {
  const text = request && JSON.stringify(request);
  const isSettled = useSettled(text, 300) === text;
  const query = useQuery({
    ...previewQuery(request ?? { method: "", path: "" }),
    enabled: !!request && isSettled && isAutomatic,
  });
  return {
    result: query.error ? undefined : query.data,
    error: query.error,
    isChecking: !!request && query.isPending && (isAutomatic || query.isFetching),
  };
}

/** A wildcard also matches permissions that mean nothing on an object. They are left out. */
export const relevant = (changes: AccessChange[]) => changes.filter((change) => !change.does_not_apply);

function few(names: string[]): string {
  const shown = names.length > NAMES_SHOWN + 1 ? names.slice(0, NAMES_SHOWN) : names;
  return shown.length === names.length
    ? shown.join(", ")
    : t("{names} and {count} more", { names: shown.join(", "), count: names.length - shown.length });
}

/** Groups changes by user, and puts users with the same changes together. */
function summarize(changes: AccessChange[]) {
  const byUser = new Map<string, { name: string; changes: AccessChange[] }>();
  for (const change of changes) {
    const entry = byUser.get(change.user.id) ?? { name: userName(change.user), changes: [] };
    entry.changes.push(change);
    byUser.set(change.user.id, entry);
  }
  const alike = new Map<string, { names: string[]; changes: AccessChange[] }>();
  for (const { name, changes } of byUser.values()) {
    const key = JSON.stringify(changes.map((change) => [change.permission, change.scope]));
    alike.set(key, { names: [...(alike.get(key)?.names ?? []), name], changes });
  }
  return [...alike.values()];
}

function Side({ title, changes, object }: { title: string; changes: AccessChange[]; object?: CharterObject }) {
  const { describe } = usePermissions(object);
  const distinct = (texts: string[]) => [...new Set(texts)];
  return (
    <div role="group" aria-label={title}>
      <h3>{title}</h3>
      {changes.length === 0 && <p className="quiet">{t("No one")}</p>}
      {summarize(changes).map(({ names, changes }, index) => {
        const permissions = distinct(changes.map((change) => change.permission));
        const scopes = distinct(changes.map((change) => scopeName(change.scope)));
        const isShortened = Math.max(names.length, permissions.length, scopes.length) > NAMES_SHOWN + 1;
        return (
          <div className="who" key={index}>
            <strong>{few(names)}</strong>
            <p>{few(permissions.map(describe))}</p>
            <p className="small">{few(scopes)}</p>
            {isShortened && (
              <details className="small">
                <summary>{t("Show all")}</summary>
                <p>{names.join(", ")}</p>
                <ul>
                  {permissions.map((key) => (
                    <li key={key}>
                      {describe(key)}:{" "}
                      {changes
                        .filter((it) => it.permission === key)
                        .map((it) => scopeName(it.scope))
                        .join(", ")}
                    </li>
                  ))}
                </ul>
              </details>
            )}
          </div>
        );
      })}
    </div>
  );
}

function EligibilityChanges({ changes }: { changes: Schema<"EligibilityChanges"> }) {
  return (
    <>
      <Unlisted {...changes} />
      {changes.items.map(({ change, member, eligibility }, index) => {
        const values = {
          name: member ? userName(member) : subjectName(eligibility.subject),
          target: target(eligibility),
        };
        return (
          <p key={index}>
            {change === "gained"
              ? t("{name} could get more by asking for {target}.", values)
              : t("{name} could get less by asking for {target}.", values)}
          </p>
        );
      })}
    </>
  );
}

/** Says in words when the new grants begin and end. */
function laterTimes(result: Schema<"PreviewResponse"> | undefined): string[] {
  const issued = (result?.events ?? []).filter((event) => event.type === "grant.issued");
  const texts = issued.flatMap(({ payload }) => {
    const { not_before, expires_at } = payload as Pick<Grant, "not_before" | "expires_at">;
    return [
      not_before ? t("The new grant begins on {time}.", { time: fullTime(not_before) }) : [],
      expires_at
        ? t("The new grant ends on {time}.", { time: fullTime(expires_at) })
        : result?.changes.length || result?.others_hidden
          ? []
          : t("The new grant has no end."),
    ].flat();
  });
  return [...new Set(texts)];
}

export function Consequences(props: {
  result?: Schema<"PreviewResponse">;
  isChecking: boolean;
  object?: CharterObject;
}) {
  const { result, isChecking, object } = props;
  const caller = useCaller();
  const changes = relevant(result?.changes ?? []);
  const [lost, gained] = [changes.filter((it) => it.change === "lost"), changes.filter((it) => it.change === "gained")];
  const seesAll =
    caller.can("core.decision.read") || (object !== undefined && caller.can("core.decision.read", object));
  return (
    <div className="consequences" aria-live="polite" aria-busy={isChecking}>
      {isChecking && <p className="quiet">{t("Checking who gains and who loses…")}</p>}
      {result?.others_hidden && <p>{t("You may not see the members of groups.")}</p>}
      {result && !result.others_hidden && changes.length === 0 && (
        <p>
          {seesAll
            ? t("No one gains or loses access right now.")
            : t("Your own access stays the same right now. You may not see all changes for others.")}
        </p>
      )}
      {lost.some((change) => change.user.id === caller.user.id) && (
        <p>
          <strong className="marked">{t("You lose access yourself.")}</strong>
        </p>
      )}
      {changes.length > 0 && !result?.others_hidden && (
        <>
          <Side title={t("Who loses")} changes={lost} object={object} />
          <Side title={t("Who gains")} changes={gained} object={object} />
        </>
      )}
      {result?.later?.items.map(({ from, changes }) => (
        <Side
          key={from}
          title={t("Who gains from {time}", { time: fullTime(from) })}
          changes={relevant(changes)}
          object={object}
        />
      ))}
      {result?.eligibilities && <EligibilityChanges changes={result.eligibilities} />}
      {laterTimes(result).map((text) => (
        <p key={text}>{text}</p>
      ))}
      {(result?.complete === false || result?.later?.complete === false) && (
        <p>
          <strong>{t("There are more changes than can be listed.")}</strong>
        </p>
      )}
    </div>
  );
}
