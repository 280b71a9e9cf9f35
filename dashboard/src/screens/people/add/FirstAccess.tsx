// What new people will have: a row for each group and grant that gives it. What is copied from a colleague has a tick.

import { type ReactNode, useState } from "react";
import { problemOf } from "../../../api/client";
import { useAll, useRead } from "../../../api/queries";
import { scopeReference } from "../../../api/references";
import { get } from "../../../api/requests";
import type { Grant, Schema } from "../../../api/types";
import { Fold, PreviewFrame, Sign } from "../../../changes/PreviewTable";
import { exceptions, type Summary } from "../../../changes/summaryWords";
import { covers, usePermissions } from "../../../components/catalog";
import { grantContent, groupName, isBuiltIn, onScope, userName } from "../../../components/names";
import { ErrorText } from "../../../components/states";
import { shortDate } from "../../../i18n/format";
import { t } from "../../../i18n/texts";
import { type Gift, giftOfGrant, giftsOf } from "../group/gifts";
import { useMembership } from "../memberships";

const ALL_PEOPLE = "@people";

export interface Ticks {
  leftOut: string[];
  onChange: (leftOut: string[]) => void;
}

function useKeysOf(gift: Gift): string[] {
  const { permissions } = usePermissions();
  const id = gift.roleReference;
  const role = useRead(!!id && get("/roles/{id}", { path: { id } })).data;
  return permissions.filter(({ key }) => role?.permissions.some((it) => covers(it, key))).map((it) => it.description);
}

function GiftRows({ gift, head, summary }: { gift: Gift; head: ReactNode; summary?: Summary }) {
  const { describe } = usePermissions();
  const [isOpen, setIsOpen] = useState(false);
  const names = useKeysOf(gift);
  // The preview knows which places inside the grant's scope the new people won't reach.
  const line = summary?.lines.find((it) => it.causes.some((cause) => cause.grant.id === gift.grant?.id));
  const places = line?.places.filter(
    (it) => gift.grant && scopeReference(it.scope) === scopeReference(gift.grant.scope),
  );
  return (
    <>
      <tr data-change={gift.isLimit ? "limited" : "gained"}>
        {head}
        <td className="preview-content">
          <Sign isLoss={!!gift.isLimit} />
          <span>
            {gift.kind !== "allowed" && `${gift.how} `}
            <b>{gift.what}</b>
          </span>
        </td>
        <td className="preview-where">
          <span>{gift.where}</span>
          <small className="preview-but">{line && places && exceptions({ ...line, places }, describe)}</small>
          <small>{gift.terms}</small>
        </td>
        <td className="preview-more">
          {names.length > 0 && (
            <Fold isOpen={isOpen} onChange={setIsOpen}>
              {t("{count} permission|{count} permissions", { count: names.length })}
            </Fold>
          )}
        </td>
      </tr>
      <tr className="preview-keys" hidden={!isOpen}>
        <td />
        <td colSpan={3}>
          <ul>
            {names.map((name, index) => (
              <li key={index}>{name}</li>
            ))}
          </ul>
        </td>
      </tr>
    </>
  );
}

interface SourceProps {
  id: string;
  name: string;
  remarks?: (string | null | undefined)[];
  gifts: Gift[];
  /** What stands in place of the gifts if there is none, or beside them if they are not all. */
  note?: ReactNode;
  ticks?: Ticks;
  summary?: Summary;
}

function Source({ id, name, remarks = [], gifts, note, ticks, summary }: SourceProps) {
  const isLeftOut = !!ticks?.leftOut.includes(id);
  const toggle = () => ticks?.onChange(isLeftOut ? ticks.leftOut.filter((it) => it !== id) : [...ticks.leftOut, id]);
  const head = (
    <th scope="rowgroup">
      {ticks ? (
        <label className="tick">
          <input type="checkbox" checked={!isLeftOut} onChange={toggle} />
          <b>{name}</b>
        </label>
      ) : (
        <b>{name}</b>
      )}
      {remarks.map((remark, index) => (
        <small key={index}>{remark}</small>
      ))}
    </th>
  );
  return (
    <tbody className={isLeftOut ? "preview-left-out" : undefined}>
      {gifts.map((gift, index) => (
        <GiftRows key={gift.key} gift={gift} head={index === 0 ? head : <td />} summary={summary} />
      ))}
      {(!!note || gifts.length === 0) && (
        <tr>
          {gifts.length === 0 ? head : <td />}
          <td colSpan={3} className="quiet">
            {note}
          </td>
        </tr>
      )}
    </tbody>
  );
}

interface GroupProps extends Pick<SourceProps, "id" | "ticks" | "summary"> {
  /** The colleague whose membership is copied. */
  colleague?: Schema<"User">;
}

function GroupSource({ colleague, ...source }: GroupProps) {
  const { describe } = usePermissions();
  const { data: group, error } = useRead(get("/groups/{id}", { path: { id: source.id }, query: { details: "true" } }));
  const origin = useMembership(source.id, colleague?.id);
  // Charter creates its own group of all people only when that group is first used.
  if (source.id === ALL_PEOPLE && problemOf(error)?.status === 404) return null;
  if (error) return <Source {...source} name={t("Group")} gifts={[]} note={<ErrorText error={error} />} />;
  if (!group?.gives) return null;
  const gifts = giftsOf(group, group.gives, describe);
  const unlisted = group.gives.hidden + group.gives.more;
  if (isBuiltIn(group) && gifts.length + unlisted === 0) return null;
  const none = gifts.length === 0 && t("No access yet");
  const joined =
    origin && colleague && t("{name} joined on {day}", { name: userName(colleague), day: shortDate(origin.at) });
  return (
    <Source
      {...source}
      name={groupName(group)}
      remarks={[joined, origin?.reason && t("“{name}”", { name: origin.reason })]}
      gifts={gifts}
      note={unlisted > 0 ? t("{count} more are not listed.", { count: unlisted }) : none}
    />
  );
}

const isCopied = (grant: Grant) => !grant.owner_grant && !grant.escalation_grant && !grant.access_request;

interface Props {
  groups: string[];
  /** The id of the colleague whose access is copied. */
  sameAs?: string;
  ticks: Ticks;
  summary?: Summary;
}

export function FirstAccess({ groups, sameAs, ticks, summary }: Props) {
  const { describe } = usePermissions();
  const colleague = useRead(!!sameAs && get("/users/{id}", { path: { id: sameAs } })).data;
  const subject = `user:${sameAs ?? ""}`;
  const own = useAll((cursor) => get("/grants", { query: { subject, cursor, limit: 500 } }), !!sameAs).data ?? [];
  const lasting = own.filter((grant) => grant.active || !!grant.not_before || colleague?.status !== "active");
  const copiedGroups = (colleague?.groups ?? []).filter((group) => !isBuiltIn(group) && !groups.includes(group.id));
  const name = colleague ? userName(colleague) : "";
  const notCopied = lasting.filter((grant) => !isCopied(grant));
  const named = notCopied.slice(0, 3).map((grant) => `${grantContent(grant, describe)} ${onScope(grant.scope)}`);
  return (
    <>
      <PreviewFrame first={t("Through")}>
        {[ALL_PEOPLE, ...groups].map((id) => (
          <GroupSource key={id} id={id} summary={summary} />
        ))}
        {copiedGroups.map(({ id }) => (
          <GroupSource key={id} id={id} colleague={colleague} ticks={ticks} summary={summary} />
        ))}
        {lasting.filter(isCopied).map((grant) => (
          <Source
            key={grant.id}
            id={grant.id}
            name={grant.effect === "deny" ? t("Own deny of {name}", { name }) : t("Own grant of {name}", { name })}
            remarks={[t("Set on {day}", { day: shortDate(grant.issued_at) })]}
            gifts={[giftOfGrant(grant, describe)]}
            ticks={ticks}
          />
        ))}
      </PreviewFrame>
      {notCopied.length > 0 && (
        <p className="preview-end">
          {t("Not copied, because {name} owns it or asked for it: {grants}.", {
            name,
            grants: [...named, ...(notCopied.length > named.length ? ["…"] : [])].join("; "),
          })}
        </p>
      )}
    </>
  );
}
