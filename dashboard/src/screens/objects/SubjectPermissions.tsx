// The permissions of one user or group on an object: what is set here, and what results. The result is always the
// server's.

import { useState } from "react";
import { changeGrants } from "../../api/grants";
import { objectReference, pathOf } from "../../api/references";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { CharterObject, Grant, PermissionState, Schema } from "../../api/types";
import { Dock, DOCK_FORM, unsaved } from "../../changes/Dock";
import { byResource, capitalized, isCore, usePermissions, useSharingOptions } from "../../components/catalog";
import { origin, type Outcome, SHAPES, State, stateName, toStops, Track, TrackHeads } from "../../components/decisions";
import { useNow } from "../../components/hooks";
import { Icon, Mark } from "../../components/Icon";
import { Section } from "../../components/layout";
import { isBuiltIn, PermissionKey, subjectName } from "../../components/names";
import { CantSeeNote, readKeysFor } from "../../components/seeing";
import { Loaded, Note } from "../../components/states";
import { fromLocalInput } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { isEditable, plan, stateIn } from "./sharingPlan";

const STATES = ["allowed", "denied", "not_set"] as const;

function ThreeWay(props: {
  name: string;
  label: string;
  value: PermissionState;
  disabled: boolean;
  takesDeny: boolean;
  isByRole: boolean;
  onChange: (state: PermissionState) => void;
}) {
  return (
    <div className="tri" role="radiogroup" aria-label={props.label}>
      {STATES.map((state) => (
        <label key={state} className={`o-${SHAPES[state]}`}>
          <input
            type="radio"
            name={props.name}
            checked={props.value === state}
            disabled={props.disabled || (state === "denied" && !props.takesDeny)}
            onChange={() => props.onChange(state)}
          />
          <Mark name={SHAPES[state]} />
          <span>{state === "not_set" && props.isByRole ? t("By role") : stateName(state)}</span>
        </label>
      ))}
    </div>
  );
}

interface Props {
  object: CharterObject;
  subject: string;
  /** The subject's grants on the object itself. */
  own: Grant[];
}

function Editor({
  object,
  subject,
  own,
  access,
  of,
}: Props & { access: Schema<"ObjectAccess">; of: Schema<"SubjectAccess"> }) {
  const moment = useMoment();
  const now = useNow();
  const { describe } = usePermissions(object);
  const grantable = new Map(useSharingOptions(object).data?.permissions.map((it) => [it.key, it]));
  const { object_types } = useCaller();
  const [edits, setEdits] = useState<ReadonlyMap<string, Edit>>(new Map());
  const [end, setEnd] = useState("");
  const editable = own.filter((grant) => (moment ? grant.active && !grant.role : isEditable(grant, now)));
  const wanted = new Map(
    [...edits].flatMap(([key, { to }]) => (to === stateIn(editable, key) ? [] : [[key, to] as const])),
  );
  const { issue, revoke } = plan(editable, wanted, {
    subject,
    scope: objectReference(object),
    expires_at: fromLocalInput(end),
  });

  const known = new Map([...access.own, ...access.inherited].map((grant) => [grant.id, grant]));
  const find = (ids: string[] = []) => ids.flatMap((id) => known.get(id) ?? []);
  const rows = of.permissions.map(({ permission: key, state, source }) => {
    const outcome: Outcome = {
      state,
      reason: source?.reason_code ?? "not_set",
      scope: source?.scope,
      grants: find(source?.grants),
      overruled: find(source?.overruled),
    };
    return { key, outcome, here: stateIn(editable, key) };
  });
  // Charter's own permissions are folded away, unless they are in use or all there is.
  const [showsAll, setShowsAll] = useState(
    () => rows.every((row) => isCore(row.key)) || rows.some((row) => isCore(row.key) && row.here !== "not_set"),
  );
  const core = rows.filter((row) => isCore(row.key));
  const others = rows.filter((row) => !isCore(row.key));
  const stops = toStops(
    of.permissions.some((it) => it.source) ? (access.scopes ?? []) : [],
    rows.map((row) => row.outcome),
  );
  const takesDeny = !of.subject.group || !isBuiltIn(of.subject.group);
  const title = t("What {subject} may do on {object}", { subject: subjectName(of.subject), object: object.name });

  const readKeysOf = (key: string) => {
    const permission = grantable.get(key);
    return permission ? readKeysFor(permission, object, object_types) : [];
  };
  /** Returns the rows of the permissions to see what a permission applies to, if the subject would lack all. */
  const missingToSee = (key: string) => {
    const keys = readKeysOf(key);
    const reads = rows.filter((row) => keys.includes(row.key));
    const wouldHave = (row: (typeof rows)[number]) => (wanted.get(row.key) ?? row.outcome.state) === "allowed";
    return keys.includes(key) || reads.some(wouldHave) ? [] : reads;
  };
  const unseen = [...wanted].flatMap(([key, state]) => (state === "allowed" ? missingToSee(key) : []));

  const drawRow = ({ key, outcome, here }: (typeof rows)[number]) => {
    const edit = edits.get(key);
    const choose = (to: PermissionState) => {
      const next = new Map(edits);
      if (to === here) next.delete(key);
      else next.set(key, { from: here, to });
      // A deny, and what the user has chosen, are not changed for them.
      for (const read of to === "allowed" && to !== here ? missingToSee(key) : []) {
        if (read.outcome.state === "not_set" && grantable.has(read.key) && !next.has(read.key)) {
          next.set(read.key, { from: read.here, to, isImplied: true });
          if (isCore(read.key)) setShowsAll(true);
        }
      }
      // The arrow keys pass "Allowed" on their way to "Denied", which must not leave an allow behind.
      const chosenAllows = [...next].filter(([, it]) => it.to === "allowed" && !it.isImplied);
      const needed = chosenAllows.flatMap(([allowed]) => readKeysOf(allowed));
      setEdits(new Map([...next].filter(([edited, it]) => !it.isImplied || needed.includes(edited))));
    };
    const isByRole = outcome.grants.some((grant) => grant.role && own.some((it) => it.id === grant.id));
    const isLocked = grantable.size > 0 && !grantable.has(key);
    return (
      <>
        <th className="perm" scope="row">
          {describe(key)}
          <small className="key">
            <PermissionKey value={key} />
          </small>
          {isLocked && <small>{t("You can't set a permission that you don't have.")}</small>}
        </th>
        <td className="here">
          {grantable.size > 0 ? (
            <ThreeWay
              name={key}
              label={describe(key)}
              value={edit?.to ?? here}
              disabled={isLocked}
              takesDeny={takesDeny}
              isByRole={isByRole}
              onChange={choose}
            />
          ) : isByRole && here === "not_set" ? (
            t("By role")
          ) : (
            <State state={here} />
          )}
        </td>
        <Track stops={stops} outcome={outcome} />
        <td className="res">
          {wanted.has(key) ? (
            <span className="quiet">{stateName(outcome.state)}</span>
          ) : (
            <State state={outcome.state} />
          )}
          <small>
            {!wanted.has(key)
              ? origin(outcome, subject)
              : edit?.from === here
                ? t("until you save")
                : t("Changed meanwhile to “{state}”", { state: stateName(here) })}
          </small>
        </td>
      </>
    );
  };

  const aboutGroup = takesDeny
    ? t("Members may have more or less through other grants.")
    : t("This group includes users who join later. It can't be given a deny.");
  return (
    <Section title={title} actions={of.subject.group && <p className="small">{aboutGroup}</p>}>
      <table className="grid" aria-label={title}>
        <thead>
          <tr>
            <th colSpan={2} scope="col">
              {t("Permission")}
            </th>
            <th className="here" scope="col">
              <strong>{t("Set here")}</strong>
              {grantable.size > 0 && (
                <span className="tri" aria-hidden="true">
                  {STATES.map((state) => (
                    <i key={state}>{stateName(state)}</i>
                  ))}
                </span>
              )}
            </th>
            <TrackHeads stops={stops} />
            <th className="res" scope="col">
              {t("Result")}
            </th>
          </tr>
        </thead>
        {byResource(showsAll ? [...others, ...core] : others).map(({ namespace, resource, items }) => (
          <tbody key={`${namespace}.${resource}`}>
            {items.map((row, index) => (
              <tr key={row.key} className={wanted.has(row.key) ? "changed" : undefined}>
                {index === 0 && (
                  <th className="grp" scope="rowgroup" rowSpan={items.length}>
                    {capitalized(resource)}
                  </th>
                )}
                {drawRow(row)}
              </tr>
            ))}
          </tbody>
        ))}
      </table>
      {unseen.length > 0 && <CantSeeNote permissions={unseen.map((row) => describe(row.key))} />}
      <div className="actions">
        {!showsAll && (
          <button className="fold" aria-expanded={false} onClick={() => setShowsAll(true)}>
            <Icon name="down" />
            {t("{count} more, such as sharing and history: {allowed} allowed", {
              count: core.length,
              allowed: core.filter((row) => row.outcome.state === "allowed").length,
            })}
          </button>
        )}
        {[...wanted.values()].some((state) => state !== "not_set") && (
          <label className="when">
            {t("What you set ends (optional)")}
            <input
              className="in"
              type="datetime-local"
              form={DOCK_FORM}
              value={end}
              onChange={(event) => setEnd(event.target.value)}
            />
          </label>
        )}
      </div>
      {wanted.size > 0 && (
        <Dock
          count={wanted.size}
          {...changeGrants(issue, revoke)}
          object={object}
          onSaved={() => {
            setEdits((now) => unsaved(now, edits));
            setEnd("");
          }}
          onDiscard={() => {
            setEdits(new Map());
            setEnd("");
          }}
        />
      )}
    </Section>
  );
}

interface Edit {
  /** What it began with, to notice a change by another user. */
  from: PermissionState;
  to: PermissionState;
  /** Whether it was only made for another allow, so that the subject sees the object. */
  isImplied?: boolean;
}

export function SubjectPermissions(props: Props) {
  const query = useRead(
    get("/objects/{type}/{id}/access", {
      path: pathOf(props.object),
      query: { subject: props.subject, limit: 500, as_of: useMoment() },
    }),
  );
  return (
    <Loaded query={query}>
      {(access) =>
        access.subjects[0] ? (
          <Editor {...props} access={access} of={access.subjects[0]} />
        ) : (
          <Note icon="lock">{t("They have no grant here that you may see.")}</Note>
        )
      }
    </Loaded>
  );
}
