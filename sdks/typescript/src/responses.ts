// Reads the bodies of responses. What lacks a member, or has one of another type, is no answer.

import { badResponse, type CharterError, errorOfStatus } from "./errors.js";
import { Filter } from "./filter.js";
import type { ChangeResult, Grant } from "./types.js";

type Json = Record<string, unknown>;
type Test<T> = (value: unknown) => value is T;

const OUTCOMES: unknown[] = ["created", "changed", "removed", "unchanged", "repeated"];

const isObject = (value: unknown): value is Json => typeof value === "object" && value !== null;
const isString = (value: unknown) => typeof value === "string";
const isBoolean = (value: unknown) => typeof value === "boolean";
const isVersion = (value: unknown): value is number => Number.isSafeInteger(value);
const isTime = (value: unknown): value is string => isString(value) && !Number.isNaN(Date.parse(value));
const isOutcome = (value: unknown): value is ChangeResult["outcome"] => OUTCOMES.includes(value);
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

function exactly<T>(count: number, answers: T[]): T[] {
  if (answers.length !== count) throw badResponse(`the response has ${answers.length} answers, and not ${count}`);
  return answers;
}

export function readAllowed(body: unknown, count: number): boolean[] {
  return exactly(count, member(body, "allowed", listOf(isBoolean)));
}

export function readFilter(body: unknown): Filter {
  const validUntil = optional(body, "valid_until", isTime);
  return new Filter({
    all: member(body, "all", isBoolean),
    top: member(body, "top", isBoolean),
    parents: member(body, "parents", listOf(isString)),
    allow: member(body, "allow", listOf(isString)),
    deny: member(body, "deny", listOf(isString)),
    complete: member(body, "complete", isBoolean),
    policyVersion: member(body, "policy_version", isVersion),
    validUntil: validUntil === undefined ? undefined : new Date(validUntil),
  });
}

export function readResults(body: unknown, count: number): ChangeResult[] {
  return exactly(count, member(body, "results", listOf(isObject))).map((row) => ({
    outcome: member(row, "outcome", isOutcome),
    id: optional(row, "id", isString),
    changed: optional(row, "changed", listOf(isString)) ?? [],
  }));
}

export function readGrants(body: unknown): { items: Grant[]; next: string | undefined } {
  return { items: member(body, "items", listOf(isGrant)), next: optional(body, "next", isString) };
}

/** Reads the id of the object or role that a change returns. */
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
