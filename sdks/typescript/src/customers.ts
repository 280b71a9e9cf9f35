// The items of the calls for customers. docs/integrate/customers.md explains what a customer consists of.

import { containerName, nonEmpty, objectKey, pathSegment, splitObject } from "./arguments.js";
import type { Removal } from "./responses.js";
import type { NewCustomer } from "./types.js";

export const NOTHING_TO_REMOVE: Removal = { content: { objects: 0, groups: 0, roles: 0 }, changes: [], more: false };

/** The ceiling comes last. If it is new, the customer is new. */
export function structure(home: string, { parent, name }: NewCustomer<string>): unknown[] {
  const { type, id } = splitObject("customer", home);
  return [
    { object: { type, external_id: id, parent: objectKey("parent", parent), name, home: true } },
    { group: { slug: membersOf(home) } },
    { ceiling: { slug: "only", scope: home, excepts: [membersOf(home)] } },
  ];
}

export function membership(home: string, user: string): { member: unknown } {
  return { member: { group: membersOf(home), user: nonEmpty("user", user) } };
}

export function firstAdministrator(home: string, { administrator, role }: NewCustomer<string>): unknown[] {
  return [membership(home, administrator), { grant: { subject: `user:${administrator}`, scope: home, role } }];
}

export function pathOf(home: string): string {
  return `homes/${pathSegment("customer", containerName(home))}`;
}

function membersOf(home: string): string {
  return `${containerName(home)}/members`;
}
