// The grants to the caller and to their groups. What ends first stands first.

import { objectReference } from "../../api/references";
import type { Schema } from "../../api/types";
import { isCore } from "../../components/catalog";
import { permissionsText } from "../../components/ChoiceField";
import { reaches } from "../../components/grantWords";
import { Mark } from "../../components/Icon";
import { Table } from "../../components/layout";
import { groupName, objectPage, objectPath } from "../../components/names";
import { Note } from "../../components/states";
import { DAY_MILLISECONDS, fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { AskForAccess } from "../access-requests/AskDialog";
import { requestPage } from "../access-requests/words";
import { WEEK_DAYS } from "./waiting";

type OwnGrant = Schema<"OwnGrant">;
type Describe = (keys: string[]) => string;

function Place({ grant: { scope, objects, affects } }: { grant: OwnGrant }) {
  if (scope.kind === "global") return <Link to="/objects">{t("Platform")}</Link>;
  if (scope.kind === "hidden") return t("An object that you can't see");
  const facts = [
    scope.object.path?.every((name) => name === null) && scope.object.path.length > 0
      ? t("In a hidden folder")
      : objectPath(scope.object),
    objects !== undefined && t("{count} object|{count} objects", { count: objects }),
    affects !== "all" && reaches()[affects],
  ];
  return (
    <>
      <Link to={objectPage(scope.object)}>{scope.object.name}</Link>
      <small>{facts.filter(Boolean).join(", ")}</small>
    </>
  );
}

function Content({ grant, describe }: { grant: OwnGrant; describe: Describe }) {
  const shape = grant.effect === "allow" ? "allow" : "deny";
  const allowed = grant.permissions.filter((key) => !grant.denied.includes(key));
  const name = grant.owner_grant ? t("Owner") : (grant.role?.name ?? t("Single permissions"));
  return (
    <>
      <span className={`state ${shape}`}>
        <Mark name={shape} />
        {shape === "deny" ? t("Denied") : name}
      </span>
      {!grant.owner_grant && <small>{describe(allowed)}</small>}
      {grant.denied.length > 0 && (
        <small className="deny">{t("denied: {content}", { content: describe(grant.denied) })}</small>
      )}
    </>
  );
}

function Through({ grant }: { grant: OwnGrant }) {
  if (grant.group) return groupName(grant.group);
  if (grant.through_group) return t("a group of yours");
  if (grant.access_request) return <Link to={requestPage({ id: grant.access_request })}>{t("your request")}</Link>;
  if (grant.escalation_grant) return <Link to="/requests">{t("your request")}</Link>;
  return grant.owner_grant ? t("ownership") : t("a grant to you");
}

function Until({ grant }: { grant: OwnGrant }) {
  const { scope, role, expires_at, not_before } = grant;
  const canAsk = expires_at && grant.effect === "allow" && scope.kind === "object" && !grant.escalation_grant;
  return (
    <>
      {expires_at ? fullTime(expires_at) : <span className="quiet">{t("No end")}</span>}
      {not_before && <small>{t("It begins on {time}.", { time: fullTime(not_before) })}</small>}
      {canAsk && (
        <small>
          <AskForAccess
            label={t("Ask for longer")}
            of={scope.object.name}
            object={objectReference(scope.object)}
            role={role?.id}
            permission={role ? undefined : grant.permissions.findLast((key) => !key.endsWith(".read"))}
          />
        </small>
      )}
    </>
  );
}

export function OwnGrants({ pages, now }: { pages: Schema<"OwnAccess">[]; now: number }) {
  const names = new Map(pages.flatMap((page) => page.permissions).map((it) => [it.key, it.description]));
  const describe: Describe = (keys) =>
    permissionsText(keys.toSorted((a, b) => Number(isCore(a)) - Number(isCore(b))).map((key) => names.get(key) ?? key));
  const rows = pages.flatMap((page) => page.items);
  const total = pages[0]?.total ?? 0;
  return (
    <>
      {pages[0]?.complete === false && <Note icon="warn">{t("You have more grants than can be listed.")}</Note>}
      {rows.length < total && <p className="small">{t("{shown} of {total}", { shown: rows.length, total })}</p>}
      <Table
        label={t("Your access")}
        rows={rows}
        rowKey={(it) => it.id}
        isMarked={(it) => Date.parse(it.expires_at ?? "") < now + WEEK_DAYS * DAY_MILLISECONDS}
        empty={t(
          "Nothing is shared with you yet. If a link leads to something that you can't open, you can ask there.",
        )}
        columns={[
          { head: t("Where"), cell: (it) => <Place grant={it} /> },
          { head: t("You have"), cell: (it) => <Content grant={it} describe={describe} /> },
          { head: t("Through"), cell: (it) => <Through grant={it} /> },
          { head: t("Until"), cell: (it) => <Until grant={it} /> },
        ]}
      />
      {rows.length > 1 && (
        <p className="hint">{t("Where places overlap, the nearest one decides about each permission.")}</p>
      )}
    </>
  );
}
