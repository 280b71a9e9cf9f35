// Who may do one thing on an object, each with the line to the scope that decides.

import { useMutation } from "@tanstack/react-query";
import { objectReference, pathOf, subjectReference } from "../../api/references";
import { read } from "../../api/client";
import { usePages, useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { CharterObject, Schema, ScopeRef } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { type Outcome, State, toStops, Track, TrackHeads } from "../../components/decisions";
import { EligibleAccess } from "../../components/eligibilities";
import { download, toCsv } from "../../components/files";
import { PermissionFilter } from "../../components/filters";
import { Section, Table } from "../../components/layout";
import { onScope, subjectName, UserLink, userName } from "../../components/names";
import { Failure, Loaded, More } from "../../components/states";
import { list } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { target } from "../requests/words";

type UserAccess = Schema<"UserAccess">;

function how({ reason_code, by_wildcard, through = [], scope }: UserAccess): string {
  if (reason_code === "administrator") return by_wildcard ? t("A platform-wide wildcard") : t("Administrator");
  const subject =
    through.length > 0 ? t("through {group}", { group: list(through.map((group) => group.name)) }) : t("own grant");
  return scope ? `${subject}, ${onScope(scope)}` : subject;
}

const outcomeOf = ({ reason_code, scope }: UserAccess): Outcome => ({
  state: "allowed",
  reason: reason_code,
  scope,
  grants: [],
  overruled: [],
});

export function WhoCan({ object }: { object: CharterObject }) {
  const [caller, as_of, [parameters, setAddress]] = [useCaller(), useMoment(), useAddress()];
  const permission =
    parameters.permission ?? caller.object_types?.find((type) => type.name === object.type)?.read ?? "";
  const [reference, description] = [objectReference(object), usePermissions(object).describe(permission)];
  const page = (cursor: string | undefined, limit?: number) =>
    post("/who-can", { body: { permission, object: reference, cursor, limit }, query: { as_of } });
  const query = usePages(page, { enabled: permission !== "" });
  const access = useRead(
    caller.canRead("core.grant.read", object) &&
      get("/objects/{type}/{id}/access", { path: pathOf(object), query: { limit: 1, as_of } }),
  );
  const scopes: ScopeRef[] = access.data?.scopes ?? [];
  const exported = useMutation({
    async mutationFn() {
      const rows = [[t("Username"), t("Name"), t("Permission"), t("Object"), t("From")]];
      for (let cursor: string | undefined, isFirst = true; isFirst || cursor; isFirst = false) {
        const { users, next, eligibilities } = await read(page(cursor, 500));
        rows.push(
          ...users.map((it) => [it.user.username ?? it.user.id, userName(it.user), permission, object.name, how(it)]),
        );
        for (const it of eligibilities?.items ?? []) {
          const from = t("May ask for {target}", { target: target(it) });
          rows.push([subjectReference(it.subject), subjectName(it.subject), permission, object.name, from]);
        }
        const unlisted = (eligibilities?.hidden ?? 0) + (eligibilities?.more ?? 0);
        if (unlisted > 0) {
          rows.push([
            "",
            "",
            permission,
            object.name,
            t("Rights to ask that are not listed: {count}", { count: unlisted }),
          ]);
        }
        cursor = next ?? undefined;
      }
      download(`${permission}.csv`, toCsv(rows));
    },
  });
  return (
    <>
      <div className="filters">
        <PermissionFilter
          label={t("Permission")}
          value={permission}
          object={object}
          onChange={(permission) => setAddress({ permission })}
        />
      </div>
      <Loaded query={query}>
        {({ pages }) => {
          const users = pages.flatMap((it) => it.users);
          const [stops, values] = [
            toStops(scopes, users.map(outcomeOf)),
            { count: users.length, permission: description },
          ];
          const title = query.hasNextPage
            ? t("More than {count} users have “{permission}”", values)
            : t("{count} user has “{permission}”|{count} users have “{permission}”", values);
          return (
            <Section
              title={title}
              actions={
                <button className="btn btn--bare" aria-busy={exported.isPending} onClick={() => exported.mutate()}>
                  {t("Export")}
                </button>
              }
            >
              {exported.error && <Failure error={exported.error} />}
              <table className="grid reach" aria-label={title}>
                <thead>
                  <tr>
                    <th scope="col">{t("Person")}</th>
                    <TrackHeads stops={stops} />
                    <th className="res" scope="col">
                      {t("Result")}
                    </th>
                  </tr>
                </thead>
                <tbody>
                  {users.map((it) => (
                    <tr key={it.user.id}>
                      <th scope="row">
                        <UserLink user={it.user} />
                      </th>
                      {stops.length > 0 && <Track stops={stops} outcome={outcomeOf(it)} />}
                      <td className="res">
                        <State state="allowed" />
                        <small>
                          <Link to={address("/why", { user: it.user.id, permission, object: reference })}>
                            {how(it)}
                          </Link>
                        </small>
                      </td>
                    </tr>
                  ))}
                </tbody>
              </table>
              <More query={query} />
            </Section>
          );
        }}
      </Loaded>
      <EligibleAccess access={query.data?.pages[0]?.eligibilities} />
    </>
  );
}

/** For callers who may not check others. */
export function OwnAccess({ object }: { object: CharterObject }) {
  const { describe } = usePermissions(object);
  return (
    <Section title={t("What you may do on {object}", { object: object.name })}>
      <Table
        label={t("Permissions")}
        rows={object.permissions}
        rowKey={(key) => key}
        empty={t("You have no permission here.")}
        columns={[
          {
            head: t("Permission"),
            cell: (permission) => (
              <Link to={address("/why", { permission, object: objectReference(object) })}>{describe(permission)}</Link>
            ),
          },
          { head: t("Result"), cell: () => <State state="allowed" /> },
        ]}
      />
    </Section>
  );
}
