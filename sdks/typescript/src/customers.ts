// The items of the calls for customers. docs/integrate/customers.md explains what a customer consists of.

import { nonEmpty, objectKey, pathSegment } from "./arguments.js";
import type { Removal } from "./responses.js";
import type { NewCustomer } from "./types.js";

export const NOTHING_TO_REMOVE: Removal = { content: { objects: 0, groups: 0, roles: 0 }, changes: [], more: false };

/** The ceiling comes last. If it is new, the customer is new. */
export function structure(key: string, { parent, name }: NewCustomer): unknown[] {
  pathSegment("customer", key);
  return [
    { object: { type: "folder", external_id: key, parent: objectKey("parent", parent), name, home: true } },
    { group: { slug: `${key}/members` } },
    { ceiling: { slug: "only", scope: `folder:${key}`, excepts: [`${key}/members`] } },
  ];
}

export function membership(key: string, user: string): { member: unknown } {
  return { member: { group: `${nonEmpty("customer", key)}/members`, user: nonEmpty("user", user) } };
}

export function firstAdministrator(key: string, { administrator, role }: NewCustomer): unknown[] {
  return [
    membership(key, administrator),
    { grant: { subject: `user:${administrator}`, scope: `folder:${key}`, role } },
  ];
}

export function homeQuery(customer: string | undefined): Record<string, string> {
  return customer === undefined ? {} : { home: `folder:${customer}` };
}
