// Reads the bodies of responses. What lacks a member, or has one of another type, is no answer.

import type { Catalog, CatalogResult } from "./catalog-types.js";
import type { Comparison, Difference } from "./comparison-types.js";
import { badResponse, type CharterError, errorOfStatus } from "./errors.js";
import type { Effective, Explanation } from "./explanation-types.js";
import type { FeedCause, FeedChange, FeedPage, FeedRow } from "./feed-types.js";
import { Filter } from "./filter.js";
import type {
  CustomerContent,
  HistoryEntry,
  Member,
  AccessRequest,
  Change,
  ChangeResult,
  Grant,
  RequestAnswer,
  UserRef,
} from "./types.js";

type Json = Record<string, unknown>;
type Test<T> = (value: unknown) => value is T;

export interface Page<Row> {
  items: Row[];
  next: string | undefined;
}

const OUTCOMES: unknown[] = ["created", "changed", "removed", "unchanged", "repeated"];
const DIFFERENCES: unknown[] = ["created", "changed", "removed"];
const REQUEST_STATES: unknown[] = ["pending", "granted", "declined", "withdrawn", "lapsed"];

const isObject = (value: unknown): value is Json => typeof value === "object" && value !== null;
const isString = (value: unknown) => typeof value === "string";
const isBoolean = (value: unknown) => typeof value === "boolean";
const isInteger = (value: unknown): value is number => Number.isSafeInteger(value);
const isTime = (value: unknown): value is string => isString(value) && !Number.isNaN(Date.parse(value));
const isOutcome = (value: unknown): value is ChangeResult["outcome"] => OUTCOMES.includes(value);
const isDifference = (value: unknown): value is Difference["outcome"] => DIFFERENCES.includes(value);
const isRequestState = (value: unknown): value is AccessRequest["state"] => REQUEST_STATES.includes(value);
const isGrant = (value: unknown): value is Grant => isObject(value) && isString(value.id) && isObject(value.subject);

function listOf<T>(test: Test<T>): Test<T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(test);
}

function member<T>(body: unknown, name: string, test: Test<T>): T {
  const value = isObject(body) ? body[name] : undefined;
  if (!test(value)) throw badResponse(`the response has no valid \`${name}\``);
  return value;
}

function optional<T>(body: unknown, name: string, test: Test<T>): T | undefined {
  const isAbsent = isObject(body) && (body[name] === undefined || body[name] === null);
  return isAbsent ? undefined : member(body, name, test);
}

function optionalTime(body: unknown, name: string): Date | undefined {
  const text = optional(body, name, isTime);
  return text === undefined ? undefined : new Date(text);
}

function optionalPart<T>(body: unknown, name: string, read: (part: Json) => T): T | undefined {
  const part = optional(body, name, isObject);
  return part === undefined ? undefined : read(part);
}

function exactly<T>(count: number, answers: T[]): T[] {
  if (answers.length !== count) throw badResponse(`the response has ${answers.length} answers, and not ${count}`);
  return answers;
}

export function readAllowed(body: unknown, count: number): boolean[] {
  return exactly(count, member(body, "allowed", listOf(isBoolean)));
}

function isListsByType(value: unknown): value is Record<string, string[]> {
  return isObject(value) && !Array.isArray(value) && Object.values(value).every(listOf(isString));
}

export function readFilter(body: unknown, parentTypes: readonly string[] | undefined): Filter {
  return new Filter({
    all: member(body, "all", isBoolean),
    top: member(body, "top", isBoolean),
    parents: member(body, "parents", listOf(isString)),
    allow: member(body, "allow", listOf(isString)),
    deny: member(body, "deny", listOf(isString)),
    complete: member(body, "complete", isBoolean),
    policyVersion: member(body, "policy_version", isInteger),
    validUntil: optionalTime(body, "valid_until"),
    containerParents: optional(body, "container_parents", isListsByType) ?? {},
    applicationFolder: optional(body, "application_folder", isString),
    parentTypes,
  });
}

export function readCatalog(body: unknown): Catalog {
  member(body, "namespace", isString);
  return body as Catalog;
}

export function readCatalogResult(body: unknown): CatalogResult {
  return {
    revision: optional(body, "revision", isInteger),
    outdated: optional(body, "outdated", isBoolean) ?? false,
    changes: member(body, "changes", listOf(isObject)).map((row) => ({
      kind: member(row, "kind", isString),
      name: member(row, "name", isString),
      change: member(row, "change", isString),
      added: optional(row, "added", listOf(isString)) ?? [],
      removed: optional(row, "removed", listOf(isString)) ?? [],
    })),
    warnings: optional(body, "warnings", listOf(isString)) ?? [],
  };
}

export function readFeedPage(body: unknown): FeedPage {
  return {
    reset: member(body, "reset", isBoolean),
    changes: member(body, "changes", listOf(isObject)).map(readFeedChange),
    cursor: member(body, "cursor", isString),
    caughtUp: member(body, "caught_up", isBoolean),
  };
}

function readFeedChange(change: Json): FeedChange {
  return {
    version: member(change, "version", isInteger),
    at: new Date(member(change, "at", isTime)),
    cause: readFeedCause(member(change, "cause", isObject)),
    lost: member(change, "lost", listOf(isObject)).map(readFeedRow),
    gained: member(change, "gained", listOf(isObject)).map(readFeedRow),
    continues: member(change, "continues", isBoolean),
  };
}

function readFeedCause(cause: Json): FeedCause {
  return {
    kind: member(cause, "kind", isString),
    event: optional(cause, "event", isString),
    actorId: optional(cause, "actor_id", isString),
    actor: optional(cause, "actor", isString),
    reason: optional(cause, "reason", isString),
    began: optional(cause, "began", listOf(isString)) ?? [],
    ended: optional(cause, "ended", listOf(isString)) ?? [],
  };
}

function readFeedRow(row: Json): FeedRow {
  return {
    userId: member(row, "user_id", isString),
    user: optional(row, "user", isString),
    objectId: optional(row, "object_id", isString),
    type: optional(row, "type", isString),
    object: optional(row, "object", isString),
    ...(optional(row, "renamed", isBoolean) ? { renamed: true } : {}),
  };
}

export function readResults(body: unknown, count: number): ChangeResult[] {
  return exactly(count, member(body, "results", listOf(isObject))).map((row) => ({
    outcome: member(row, "outcome", isOutcome),
    id: optional(row, "id", isString),
    changed: optional(row, "changed", listOf(isString)) ?? [],
    ...(optional(row, "unfinished", isBoolean) && { unfinished: true }),
    ...(optional(row, "active", isBoolean) === false && { active: false }),
    ...readLeftBehind(optional(row, "left_behind", isObject)),
  }));
}

function readLeftBehind(counts: unknown): Pick<ChangeResult, "leftBehind"> {
  if (counts === undefined) return {};
  const count = (name: string) => member(counts, name, isInteger);
  return {
    leftBehind: {
      objects: count("objects"),
      grants: count("grants"),
      groups: count("groups"),
      eligibilities: count("eligibilities"),
    },
  };
}

/** A difference, with the place of its item. */
export interface Found {
  place: number;
  difference: Difference;
}

export interface ComparedPage {
  cursor: string;
  receipt: string;
  found: Found[];
  readAgainInMs: number | undefined;
}

/** What only Charter has. With a cursor, there is more. */
export interface Surplus extends Comparison {
  cursor: string | undefined;
  readAgainInMs: number | undefined;
}

export function readCursor(body: unknown): string {
  return member(body, "cursor", isString);
}

export function readComparedPage(body: unknown, changes: readonly Change[]): ComparedPage {
  const found = member(body, "differences", listOf(isObject)).map((row) => {
    const place = member(row, "item", isInteger);
    const change = changes[place];
    if (change === undefined) throw badResponse("the response names an item that was not sent");
    return { place, difference: readDifference(row, change) };
  });
  const readAgainInMs = optional(body, "read_again_in_ms", isInteger);
  return { cursor: readCursor(body), receipt: member(body, "receipt", isString), found, readAgainInMs };
}

export function readSurplus(body: unknown): Surplus {
  const rows = member(body, "differences", listOf(isObject));
  return {
    cursor: optional(body, "cursor", isString),
    differences: rows.map((row) => readDifference(row, member(row, "change", isObject) as Change)),
    warnings: optional(body, "warnings", listOf(isString)) ?? [],
    readAgainInMs: optional(body, "read_again_in_ms", isInteger),
  };
}

function readDifference(row: Json, change: Change): Difference {
  return {
    outcome: member(row, "outcome", isDifference),
    change,
    changed: optional(row, "changed", listOf(isString)) ?? [],
    notRepaired: optionalPart(row, "not_repaired", (refusal) => ({
      code: member(refusal, "code", isString),
      detail: member(refusal, "detail", isString),
    })),
  };
}

export function readExplanation(body: unknown): Explanation {
  member(member(body, "decision", isObject), "allowed", isBoolean);
  return body as Explanation;
}

export function readEffective(body: unknown): Effective {
  member(body, "permissions", listOf(isObject));
  return body as Effective;
}

/** Reads the response of any route. */
export function readJson(body: unknown): unknown {
  if (body === undefined) throw badResponse("the response is no JSON");
  return body;
}

export function readGrants(body: unknown): Page<Grant> {
  return { items: member(body, "items", listOf(isGrant)), next: optional(body, "next", isString) };
}

/** Reads a page of users, objects or the like, which are passed on as the API spells them. */
export function readResources<Row extends { id: string }>(body: unknown): Page<Row> {
  const isRow = (value: unknown): value is Row => isObject(value) && isString(value.id);
  return { items: member(body, "items", listOf(isRow)), next: optional(body, "next", isString) };
}

export function readAllowedUsers(body: unknown): Page<{ user: Member }> {
  const isRow = (value: unknown): value is { user: Member } => isObject(value) && isObject(value.user);
  return { items: member(body, "users", listOf(isRow)), next: optional(body, "next", isString) };
}

export function readHistory(body: unknown): Page<HistoryEntry> {
  const isRow = (value: unknown): value is HistoryEntry => isObject(value) && isString(value.type);
  return { items: member(body, "items", listOf(isRow)), next: optional(body, "next", isString) };
}

export interface Removal {
  content: CustomerContent;
  changes: unknown[];
  more: boolean;
}

export function readRemoval(body: unknown): Removal {
  const count = (name: string) => member(body, name, (value) => typeof value === "number");
  return {
    content: { objects: count("objects"), groups: count("groups"), roles: count("roles") },
    changes: member(body, "changes", listOf(isObject)),
    more: member(body, "more", isBoolean),
  };
}

function readUser(body: unknown): UserRef {
  return {
    id: member(body, "id", isString),
    externalId: optional(body, "external_id", isString),
    username: optional(body, "username", isString),
    displayName: optional(body, "display_name", isString),
  };
}

function readRequestAnswer(body: unknown): RequestAnswer {
  return {
    by: readUser(member(body, "by", isObject)),
    at: new Date(member(body, "at", isTime)),
    reason: member(body, "reason", isString),
    grant: optional(body, "grant", isString),
    grantActive: optional(body, "grant_active", isBoolean) ?? false,
    expiresAt: optionalTime(body, "expires_at"),
  };
}

export function readAccessRequest(body: unknown): AccessRequest {
  return {
    id: member(body, "id", isString),
    state: member(body, "state", isRequestState),
    user: readUser(member(body, "user", isObject)),
    reference: member(body, "reference", isString),
    object: optionalPart(body, "object", (object) => ({
      id: member(object, "id", isString),
      type: member(object, "type", isString),
      externalId: member(object, "external_id", isString),
      name: member(object, "name", isString),
    })),
    owner: optionalPart(body, "owner", readUser),
    hidden: optional(body, "hidden", isBoolean) ?? false,
    role: optionalPart(body, "role", (role) => ({
      id: member(role, "id", isString),
      slug: member(role, "slug", isString),
      name: member(role, "name", isString),
    })),
    permissions: member(body, "permissions", listOf(isObject)).map((permission) => ({
      key: member(permission, "key", isString),
      description: member(permission, "description", isString),
    })),
    seconds: optional(body, "seconds", isInteger),
    reason: member(body, "reason", isString),
    openedAt: new Date(member(body, "opened_at", isTime)),
    lapsesAt: new Date(member(body, "lapses_at", isTime)),
    lapseCause: optional(body, "lapse_cause", isString),
    answer: optionalPart(body, "answer", readRequestAnswer),
    canAnswer: optional(body, "can_answer", isBoolean) ?? false,
  };
}

export function readAccessRequests(body: unknown): Page<AccessRequest> {
  const items = member(body, "items", listOf(isObject)).map(readAccessRequest);
  return { items, next: optional(body, "next", isString) };
}

/** Reads the id of the object or user that a change returns. */
export function readId(body: unknown): string {
  return member(body, "id", isString);
}

export function readProblem(body: unknown, status: number, retryAfter: number | undefined): CharterError {
  if (status < 400 || !isObject(body) || !isString(body.code)) {
    return badResponse(`the response has the status ${status}, and is not Charter's`, { status, retryAfter });
  }
  return errorOfStatus(status, {
    code: body.code,
    status,
    retryAfter,
    detail: optional(body, "detail", isString),
    field: optional(body, "field", isString),
    resource: optional(body, "resource", isString),
    missing: optional(body, "missing", listOf(isString)),
  });
}
