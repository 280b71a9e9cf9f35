// All that a person may do: the grants to them and to their groups, and what they own.

import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { scopeReference } from "../../api/references";
import { get } from "../../api/requests";
import type { Grant, Schema, User } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { State, stateOfGrant } from "../../components/decisions";
import { conditions } from "../../components/eligibilities";
import { ExportButton } from "../../components/ExportButton";
import { readParts } from "../../components/exportParts";
import { type Cell, type Export, readPages } from "../../components/files";
import { period, reachLimits } from "../../components/grantWords";
import { Section, Table } from "../../components/layout";
import { grantContent, GroupLink, RoleLink, ScopeLink, scopeName, userName } from "../../components/names";
import { Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { scopeOf, target } from "../requests/words";

/** The rows that a table shows at first, and then each time more. */
const ROWS_STEP = 50;

const readGrants = (subject: string, as_of?: string) =>
  readPages((cursor) => get("/grants", { query: { subject, cursor, limit: 500, as_of } }));

const groupsOf = (user: User) => (user.groups ?? []).map((group) => `group:${group.id}`);
const byScope = (a: Grant, b: Grant) =>
  Number(b.scope.kind === "global") - Number(a.scope.kind === "global") ||
  scopeName(a.scope).localeCompare(scopeName(b.scope));

function useGrantsOf(subjects: string[]) {
  const as_of = useMoment();
  return useQuery({
    queryKey: ["grants of", subjects, as_of],
    async queryFn() {
      const lists = await Promise.all(subjects.map((subject) => readGrants(subject, as_of)));
      const grants = lists.flatMap((list) => list.pages.flatMap((page) => page.items));
      return { grants: grants.toSorted(byScope), gaps: [...new Set(lists.flatMap((list) => list.gaps))] };
    },
  });
}

function Warnings({ texts }: { texts: string[] }) {
  return texts.map((text) => (
    <Note key={text} icon="warn">
      {text}
    </Note>
  ));
}

function ShowMore({ shown, total, onMore }: { shown: number; total: number; onMore: () => void }) {
  return (
    total > shown && (
      <p className="actions">
        <button className="btn" onClick={onMore}>
          {t("Show more")}
        </button>
        <span className="small">{t("{shown} of {total} lines", { shown, total })}</span>
      </p>
    )
  );
}

const ownSource = (grant: Grant) => (grant.escalation_grant ? t("from a request") : t("own grant"));

function GrantTable({ grants, empty }: { grants: Grant[]; empty: string }) {
  const { describe } = usePermissions();
  const [shown, setShown] = useState(ROWS_STEP);
  return (
    <>
      <Table
        label={t("Grants")}
        rows={grants.slice(0, shown)}
        rowKey={(grant) => grant.id}
        empty={empty}
        columns={[
          {
            head: t("On"),
            cell: (grant) => (
              <>
                <ScopeLink scope={grant.scope} />
                <small>{reachLimits(grant).join(", ")}</small>
              </>
            ),
          },
          {
            head: t("Effect"),
            cell: (grant) => (
              <>
                <State state={stateOfGrant(grant)} />
                {!grant.active && <small>{t("not active now")}</small>}
              </>
            ),
          },
          {
            head: t("What"),
            cell: (grant) => (grant.role ? <RoleLink role={grant.role} /> : grantContent(grant, describe)),
          },
          {
            head: t("Through"),
            cell: (grant) => (grant.subject.group ? <GroupLink group={grant.subject.group} /> : ownSource(grant)),
          },
          { head: t("Time"), cell: (grant) => period(grant) || t("no end") },
        ]}
      />
      <ShowMore shown={shown} total={grants.length} onMore={() => setShown(shown + ROWS_STEP)} />
    </>
  );
}

export function GroupGrants({ user }: { user: User }) {
  const query = useGrantsOf(groupsOf(user));
  if (groupsOf(user).length === 0) return null;
  return (
    <Section title={t("Grants through groups")}>
      <Loaded query={query}>
        {({ grants, gaps }) => (
          <>
            <Warnings texts={gaps} />
            <GrantTable grants={grants} empty={t("Their groups have no grant that you may see.")} />
          </>
        )}
      </Loaded>
    </Section>
  );
}

function Owned({ user, grants }: { user: User; grants: Grant[] }) {
  const [shown, setShown] = useState(ROWS_STEP / 5);
  const { administrator } = useCaller();
  return (
    <Section title={t("What {name} owns", { name: userName(user) })}>
      <Table
        label={t("Objects")}
        rows={grants.slice(0, shown)}
        rowKey={(grant) => grant.id}
        empty={administrator ? t("None") : t("Nothing that you may see.")}
        columns={[
          { head: t("Object"), cell: (grant) => <ScopeLink scope={grant.scope} /> },
          { head: t("Type"), cell: ({ scope }) => scope.kind === "object" && scope.object.type },
        ]}
      />
      <ShowMore shown={shown} total={grants.length} onMore={() => setShown(shown + ROWS_STEP)} />
    </Section>
  );
}

const HEAD = ["username", "status", "access", "scope", "scope_id", "role", "permissions", "through"];
const TERMS = ["not_before", "until", "active", "terms"];

function grantCells(grant: Grant): Cell[] {
  return [
    grant.owner_grant ? "owner" : stateOfGrant(grant),
    scopeName(grant.scope),
    scopeReference(grant.scope),
    grant.role?.name,
    grant.permissions?.join(" "),
    grant.subject.group?.name,
    grant.not_before,
    grant.expires_at,
    String(grant.active),
    [...reachLimits(grant), ...(grant.escalation_grant ? [t("from a request")] : [])].join(", "),
  ];
}

function eligibilityCells(it: Schema<"Eligibility">): Cell[] {
  const role = it.role_display_name ?? it.role;
  const terms = `${target(it)}: ${conditions(it)}`;
  return ["may_ask", scopeOf(it), it.scope, role, "", it.subject.group?.name, "", "", "", terms];
}

async function readReport(id: string, unseen: string[], as_of?: string): Promise<Export> {
  const readAll = async () => {
    const account = await readPages<User & { next?: null }>(() =>
      get("/users/{id}", { path: { id }, query: { as_of } }),
    );
    const subjects = [`user:${id}`, ...account.pages.flatMap(groupsOf)];
    const grants = await Promise.all(subjects.map((subject) => readGrants(subject, as_of)));
    const eligibilities = await readPages((cursor) =>
      get("/eligibilities", { query: { user: id, cursor, limit: 500, as_of } }),
    );
    return { account, grants, eligibilities };
  };
  const { parts, stamp } = await readParts(readAll, (it) => [it.account, ...it.grants, it.eligibilities]);
  const [user] = parts.account.pages;
  const grants = parts.grants.flatMap((list) => list.pages.flatMap((page) => page.items)).toSorted(byScope);
  const eligibilities = parts.eligibilities.pages.flatMap((page) => page.items);
  const rows = [...grants.map(grantCells), ...eligibilities.map(eligibilityCells)];
  return {
    ...stamp,
    gaps: [...unseen, ...stamp.gaps],
    name: `access_${user.username ?? id}`,
    question: t("Which grants does {name} have, and what may they ask for?", { name: user.username ?? id }),
    head: [...HEAD, ...TERMS],
    rows: rows.map((cells) => [user.username ?? id, user.status, ...cells]),
  };
}

export function ReportExport({ user }: { user: User }) {
  const as_of = useMoment();
  const gaps = user.groups ? [] : [t("Grants through groups are missing, because you may not see groups.")];
  return <ExportButton read={() => readReport(user.id, gaps, as_of)} />;
}

export function OwnedObjects({ user }: { user: User }) {
  return (
    <Loaded query={useGrantsOf([`user:${user.id}`])}>
      {({ grants, gaps }) => (
        <>
          <Warnings texts={gaps} />
          <Owned user={user} grants={grants.filter((grant) => grant.owner_grant)} />
        </>
      )}
    </Loaded>
  );
}
