// The calls for customers that can take more than one request.

import { containerName, pathSegment, splitObject } from "./arguments.js";
import type { Caller } from "./caller.js";
import { NotFoundError } from "./errors.js";
import { readRemoval, type Removal } from "./responses.js";
import type { CustomerContent } from "./types.js";

export function pathOf(home: string): string {
  return `homes/${pathSegment("customer", containerName(home))}`;
}

/** The first request ends the user's access. The application repeats it until the clean-up is done too. */
export async function removeMember(
  caller: Caller,
  member: { customer: string; user: string; heir: string },
): Promise<void> {
  const changes = [{ member, remove: true }];
  let [result] = await caller.apply(changes);
  while (result?.unfinished) [result] = await caller.asApplication().apply(changes);
}

/** Deletes a large customer in steps, until one item can delete the rest. Returns what the customer had at first. */
export async function removeCustomer(caller: Caller, home: string, isDryRun: boolean): Promise<CustomerContent> {
  const first = await nextRemoval(caller, home);
  if (first === undefined) return { objects: 0, groups: 0, roles: 0 };
  if (isDryRun) return first.content;

  let step: Removal | undefined = first;
  while (step?.more) {
    await caller.apply(step.changes);
    step = await nextRemoval(caller, home);
  }
  const { type, id } = splitObject("customer", home);
  await caller.apply([{ customer: { type, external_id: id }, remove: true }]);
  return first.content;
}

/** Returns `undefined` if there is no such customer. */
async function nextRemoval(caller: Caller, home: string): Promise<Removal | undefined> {
  try {
    return await caller.get(`${pathOf(home)}/removal`, readRemoval);
  } catch (error) {
    // A 404 about anything else, such as a wrong address, must not read as a customer who is gone.
    if (error instanceof NotFoundError && error.resource === "object") return undefined;
    throw error;
  }
}
