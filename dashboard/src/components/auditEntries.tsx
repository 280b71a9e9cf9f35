// An entry of the audit history in words: what happened, and the values before and after.

import type { ReactNode } from "react";
import { parseReference } from "../api/references";
import { useRead } from "../api/queries";
import { get } from "../api/requests";
import type { AuditEntry, Schema, UserRef } from "../api/types";
import { usePermissions } from "./catalog";
import { Loaded } from "./states";
import { GroupLink, objectName, objectPage, RoleLink, UserLink, userName } from "./names";
import { shortTime } from "../i18n/format";
import { rich, t, type Text } from "../i18n/texts";
import { Link } from "../shell/address";

/** Events without a sentence here have a summary of the server's, or are shown by their type. */
const SENTENCES: Partial<Record<string, Text>> = {
  "access_request.declined": "{actor} declined a request of {user}",
  "access_request.granted": "{actor} granted a request of {user}",
  "access_request.lapsed": "A request of {user} lapsed",
  "access_request.withdrawn": "{actor} withdrew a request for access",
  "app.deploy_started": "{actor} began to switch {app} to another version",
  "app.deployed": "{actor} deployed {app}",
  "app.rolled_back": "{actor} rolled {app} back",
  "catalog.container_types_registered": "{actor} registered object types",
  "catalog.object_types_registered": "{actor} registered object types",
  "catalog.object_types_removed": "{actor} removed object types",
  "catalog.permissions_deprecated": "{actor} deprecated permissions",
  "catalog.permissions_registered": "{actor} registered permissions",
  "catalog.permissions_removed": "{actor} removed permissions",
  "credential.password_changed": "{actor} changed the password of {user}",
  "credential.session_ended": "{actor} ended a session of {user}",
  "credential.sessions_ended": "{actor} ended all sessions of {user}",
  "credential.token_issued": "{actor} issued a token for {user}",
  "credential.token_renewed": "{actor} renewed a token of {user}",
  "credential.token_kept": "{actor} kept a token of {user} that an inactive user had issued",
  "credential.token_revoked": "{actor} revoked a token of {user}",
  "customer.created": "{actor} created the customer {scope}",
  "customer.ended": "{actor} ended {scope} as a customer",
  "escalation.activated": "{user} took the role {role} on {scope} for a time",
  "escalation.alarm_raised": "{user} used break-glass for {role} on {scope}",
  "escalation.approved": "{actor} approved {role} on {scope} for {user}",
  "escalation.cancelled": "{actor} cancelled the request of {user} for {role} on {scope}",
  "escalation.denied": "{actor} refused {role} on {scope} to {user}",
  "escalation.requested": "{user} asked for {role} on {scope}",
  "escalation.eligibility_given": "{actor} let {subject} ask for {role} on {scope}",
  "escalation.eligibility_withdrawn": "{actor} no longer lets {subject} ask for {role} on {scope}",
  "escalation.expired": "The role {role} of {user} on {scope} expired",
  "escalation.reviewed": "{actor} reviewed the use of {role} on {scope} by {user}",
  "escalation.revoked": "{actor} ended the role {role} of {user} on {scope} early",
  "factor.added": "{user} added {factor}",
  "factor.removed": "{actor} removed {factor} of {user}",
  "grant.ended": "A grant to {subject} on {scope} ended: {content}",
  "grant.expired": "A grant to {subject} on {scope} expired: {content}",
  "grant.issued": "{actor} gave {subject} the role {role} on {scope}",
  "grant.keys_removed": "A grant to {subject} on {scope} lost permissions",
  "grant.revoked": "{actor} revoked a grant to {subject} on {scope}: {content}",
  "group.created": "{actor} created {group}",
  "group.deleted": "{actor} deleted {group}",
  "group.external_id_changed": "{actor} changed the external id of {group}",
  "group.member_added": "{actor} added {user} to {group}",
  "group.member_removed": "{actor} removed {user} from {group}",
  "group.renamed": "{actor} renamed {group}",
  "group.built_in_created": "{actor} first shared something with {group}",
  "group.slug_changed": "{actor} renamed {group}",
  "home.declared": "{actor} made {scope} a home",
  "home.rule_set": "{actor} no longer requires the customer {scope} to keep an administrator",
  "integration.checked": "{actor} passed the application's check for {content} on {scope}",
  "keeper.replaced": "{actor} accepted the account of {user}",
  "installation.created": "{actor} created the installation",
  "installation.format_changed": "{actor} began the new format of the log",
  "object.created": "{actor} created {scope}",
  "object.deleted": "{actor} deleted {scope}",
  "object.inheritance_changed": "{actor} changed the inheritance of {scope}",
  "object.moved": "{actor} moved {scope}",
  "object.renamed": "{actor} renamed {scope}",
  "object.transferred": "{actor} transferred {scope} to {user}",
  "operations.backup_restored": "{actor} restored a backup",
  "operations.backup_taken": "{actor} took a backup",
  "operations.projection_rebuilt": "{actor} rebuilt a projection",
  "operations.clock_corrected": "{actor} corrected the clock",
  "operations.key_rotated": "{actor} replaced a key of the installation",
  "history.grant_restored": "{actor} issued a grant in place of an earlier grant",
  "history.undone": "{actor} undid a change",
  "history.set_applied": "{actor} applied a plan",
  "operations.projection_skipped": "{actor} let a projection skip an event",
  "role.created": "{actor} created the role {role}",
  "role.deleted": "{actor} deleted the role {role}",
  "role.permissions_changed": "{actor} changed the role {role}",
  "role.renamed": "{actor} renamed the role {role}",
  "user.deletion_cancelled": "{actor} restored {user}",
  "user.deletion_scheduled": "{actor} scheduled the deletion of {user}",
  "user.erased": "{actor} erased {user}",
  "user.invited": "{actor} invited {user}",
  "user.profile_changed": "{actor} changed the profile of {user}",
  "user.reactivated": "{actor} reactivated {user}",
  "user.registered": "{actor} created the account of {user}",
  "user.suspended": "{actor} suspended {user}",
  "user.suspended_again": "{actor} also suspended the inactive user {user}",
};

/** Sentences for entries that have the `name` of their review or ceiling, or the `content` that was asked for. */
const NAMING_SENTENCES: Partial<Record<string, Text>> = {
  "access_request.opened": "{user} asked for {name} on {scope}",
  "access_request.granted": "{actor} granted the request of {user} for {name} on {scope}",
  "access_review.answered": "{actor} kept {kept} and revoked {revoked} in the review {name}",
  "access_review.closed": "{actor} closed the review {name}",
  "access_review.started": "{actor} started the review {name}",
  "ceiling.removed": "{actor} removed the ceiling {name} on {scope}",
  "ceiling.set": "{actor} set the ceiling {name} on {scope}",
};

/** The end of a deny takes nothing away, so it must not read like the end of an allow. */
const DENY_SENTENCES: Partial<Record<string, Text>> = {
  "grant.ended": "The deny to {subject} on {scope} ended: {content}",
  "grant.expired": "The deny to {subject} on {scope} expired: {content}",
  "grant.revoked": "{actor} lifted the deny to {subject} on {scope}: {content}",
};

const FACTORS: Partial<Record<string, Text>> = {
  code: "an authenticator app",
  passkey: "a passkey",
  recovery_codes: "recovery codes",
};

type Members = Partial<Record<string, unknown>>;

/** Returns one of an entry's new values, if it is text. */
export function textOf(entry: AuditEntry, member: string): string | undefined {
  const after: Members = entry.new ?? {};
  return typeof after[member] === "string" ? after[member] : undefined;
}

const nameIn = (entry: AuditEntry) => textOf(entry, "name") ?? textOf(entry, "content");

export const resourceName = ({ id, name, path }: Schema<"AuditResource">) => objectName({ name: name ?? id, path });

/** A deleted resource keeps its last name, and has no page. */
function named(
  resource: Schema<"AuditResource"> | null | undefined,
  link: (named: { id: string; name: string; reference: string }) => ReactNode,
) {
  if (!resource) return undefined;
  const { id, reference, historical_name } = resource;
  const name = resourceName(resource);
  return (
    <>
      {reference ? link({ id, name, reference }) : <span className="name">{name}</span>}
      {historical_name && ` (${t("then “{name}”", { name: historical_name })})`}
    </>
  );
}

export const isAboutApp = (entry: AuditEntry) => entry.type.startsWith("app.");

/** Returns the user who made a change, or asked the server for it. */
export function authorOf(entry: AuditEntry): UserRef | undefined {
  const after: Members = entry.new ?? {};
  return entry.actor.user ?? (after.asked_by as UserRef | undefined);
}

export function Author({ entry }: { entry: AuditEntry }) {
  const author = authorOf(entry);
  const { through } = entry.actor;
  if (author && through)
    return rich("{user}, through {integration}", {
      user: <UserLink user={author} />,
      integration: <span className="name">{through}</span>,
    });
  return author ? <UserLink user={author} /> : <span className="name">{entry.actor.module ?? "Charter"}</span>;
}

function madeLinkSentence({ link, shown }: Members): Text {
  if (link === "reset")
    return shown
      ? "{actor} made a reset link for {user}, and was shown the link"
      : "{actor} sent {user} a reset link by e-mail";
  return shown
    ? "{actor} made a new invitation link for {user}, and was shown the link"
    : "{actor} sent {user} a new invitation link by e-mail";
}

/** Tells the deeds about accounts by their values, because an old log has no events of their own for them. */
function accountSentence(entry: AuditEntry): Text | undefined {
  const before: Members = entry.old ?? {};
  const after: Members = entry.new ?? {};
  if (after.offboarded) return "{actor} offboarded {user}";
  if (entry.type === "credential.sessions_ended" && after.suspended_again)
    return "{actor} ended all sessions of the inactive user {user}, which counts as suspending them";
  if (after.may_make_link) return "{actor} ended all sessions and links of {user}, and may have made a new link";
  if (entry.type === "user.erased" && before.status === "invited") return "{actor} withdrew the invitation of {user}";
  if (entry.type === "user.registered" && after.link_from && !entry.actor.user)
    return "{user} accepted their invitation, whose last link was from {maker}";
  if (after.link_proven) return "The password of {user} was set with a link that {maker} had made";
  if (entry.type === "credential.link_made") return madeLinkSentence(after);
  if (entry.type === "credential.link_used") return "{user} set their own password with a reset link";
  if (entry.type !== "credential.password_changed") return undefined;
  if (after.has_password === false) return "{actor} removed the password of {user}";
  if (after.link_from) return "The password of {user} was set, perhaps with a link that {maker} had made";
  return authorOf(entry)?.id === entry.user?.id ? "{user} set their own password" : undefined;
}

function sentenceOf(entry: AuditEntry, hasActor: boolean): Text | undefined {
  const after: Members = entry.new ?? {};
  if (isAboutApp(entry) && !hasActor) return "{actor} found another version of {app} in the bucket";
  // A direct escalation has no role of Charter's, and perhaps no user, so its summary says more.
  if (after.direct === true) return undefined;
  if (entry.type === "escalation.eligibility_given" && entry.old)
    return "{actor} changed the rules by which {subject} may ask for {role} on {scope}";
  if (after.keeps_administrator === true) return "{actor} required the customer {scope} to keep an administrator";
  if (after.handover === true) return "{actor} handed over the account of {user}";
  if (after.untrusted_keeper === true)
    return "{actor} opened the account of {user} with a limited token or without a fresh proof";
  if (entry.type === "escalation.revoked" && authorOf(entry)?.id === entry.user?.id)
    return "{user} gave back {role} on {scope}";
  // A request may be for an object that does not exist, which must not read like the platform.
  const lacksObject = entry.type.startsWith("access_request.") && !entry.object;
  if (nameIn(entry) && !lacksObject && entry.type in NAMING_SENTENCES) return NAMING_SENTENCES[entry.type];
  // The server records a setup and an accepted invitation, and neither is its own doing.
  if (entry.type === "user.registered" && (!hasActor || authorOf(entry)?.id === entry.user?.id))
    return "{user} got an active account";
  const before: Members = entry.old ?? {};
  if (before.effect === "deny") return DENY_SENTENCES[entry.type];
  if (entry.type !== "grant.issued" || entry.role) return SENTENCES[entry.type];
  return after.effect === "deny"
    ? "{actor} denied {subject} {content} on {scope}"
    : "{actor} allowed {subject} {content} on {scope}";
}

interface SentenceProps {
  entry: AuditEntry;
  describe: (key: string) => string;
  /** For how many more users the same command made the same change. */
  otherUsers?: number;
}

export function Sentence({ entry, describe, otherUsers: count = 0 }: SentenceProps) {
  const after: Members = entry.new ?? {};
  const first = entry.user && <UserLink user={entry.user} />;
  const user = count > 0 ? rich("{user} and {count} other|{user} and {count} others", { user: first, count }) : first;
  const group = named(entry.group, ({ id, name, reference }) => <GroupLink group={{ id, name, slug: reference }} />);
  const role = named(entry.role, (it) => <RoleLink role={it} />);
  const object = named(entry.object, ({ id, name, reference }) => (
    <Link to={objectPage({ ...parseReference(reference), id })}>{name}</Link>
  ));
  const actor = <Author entry={entry} />;
  const sentence = accountSentence(entry) ?? sentenceOf(entry, authorOf(entry) !== undefined);
  if (sentence) {
    const { permission, permissions = permission && [permission], kind }: Members = { ...entry.old, ...after };
    const keys = Array.isArray(permissions) ? permissions.map((key) => `“${describe(String(key))}”`).join(", ") : "";
    return rich(sentence, {
      actor,
      user,
      group,
      role,
      subject: user ?? group,
      content: role ?? keys,
      name: (
        <span className="name">
          {textOf(entry, "name") ?? textOf(entry, "content")?.split(", ").map(describe).join(", ")}
        </span>
      ),
      maker: after.link_from ? <UserLink user={after.link_from as UserRef} /> : undefined,
      kept: valueText(after.kept),
      revoked: valueText(after.revoked),
      factor: t(FACTORS[String(kind)] ?? "a second factor"),
      app: <span className="name">{valueText(after.app)}</span>,
      scope: object ?? t("the platform"),
    });
  }
  const about = [entry.user?.id !== authorOf(entry)?.id && user, group, role, object].filter(Boolean);
  return (
    <>
      {actor}: {typeof after.summary === "string" ? valueText(after.summary) : entry.type}
      {about.map((name, index) => (
        <span key={index}> · {name}</span>
      ))}
    </>
  );
}

function valueText(value: unknown): string {
  if (Array.isArray(value)) return value.map(valueText).join(", ");
  if (typeof value === "boolean") return value ? t("yes") : t("no");
  if (typeof value === "string") return value.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => shortTime(time));
  if (value === null || value === undefined) return t("none");
  if (typeof value !== "object") return JSON.stringify(value);
  if ("kind" in value) return valueText(value.kind);
  return "id" in value
    ? userName(value as UserRef)
    : Object.entries(value)
        .map(([name, it]) => `${name} ${valueText(it)}`)
        .join(", ");
}

/** Ids say nothing to people. */
const UNSHOWN = [
  "parent",
  "escalation",
  "eligibility",
  "agent",
  "job",
  "token",
  "session",
  "asked_by",
  "server",
  "keeper",
  "request",
  "review",
  "grant",
  "restores",
  // The sentence tells these.
  "offboarded",
  "suspended_again",
  "may_make_link",
  "link",
  "shown",
  "link_from",
  "link_proven",
];

export function Values({ entry }: { entry: AuditEntry }) {
  const before: Members = entry.old ?? {};
  const after: Members = entry.new ?? {};
  const isLeftOut = (name: string) => {
    if (isAboutApp(entry)) return name === "summary" || name === "app";
    if (entry.type.startsWith("operations.backup") && (name === "hash" || name === "digest")) return true;
    if (entry.type.startsWith("factor.")) return name === "summary" || name === "kind";
    if (entry.type === "home.rule_set" || entry.type === "integration.checked") return true;
    if (after.handover === true) return name === "summary" || name === "handover";
    if (name === "summary") return !SENTENCES[entry.type];
    return entry.type.startsWith("grant.") && (name === "effect" || name === "permissions");
  };
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (name) => !UNSHOWN.includes(name) && !isLeftOut(name),
  );
  return names.map((name) => (
    <span className="value" key={name}>
      <span className="quiet">{name.replace("parent_name", "folder").replaceAll("_", " ")}</span>{" "}
      {name in before && <del>{valueText(before[name])}</del>}
      {name in before && name in after && " → "}
      {name in after && <ins>{valueText(after[name])}</ins>}
    </span>
  ));
}

const EVENTS_SHOWN = 10;

/** All that the command of an entry did, because it is undone as a whole. */
export function Command({ entry }: { entry: AuditEntry }) {
  const first = entry.offset - entry.command_index;
  const { describe } = usePermissions();
  const query = useRead(get("/audit", { query: { from: String(first), to: String(first + EVENTS_SHOWN) } }));
  return (
    <Loaded query={query}>
      {({ items }) => (
        <ul>
          {items
            .filter((it) => it.command_id === entry.command_id)
            .toReversed()
            .map((it) => (
              <li key={it.offset}>
                {it.command_index < EVENTS_SHOWN ? <Sentence entry={it} describe={describe} /> : "…"}
              </li>
            ))}
        </ul>
      )}
    </Loaded>
  );
}
