// package.test.ts compiles this program as CommonJS, with the resolution of modules that ignores `exports`.

import type { PrismaClient } from "@prisma/client";
import { Charter } from "charter-sdk";
import { createGuard } from "charter-sdk/express";
import { prismaFilter } from "charter-sdk/prisma";
import { startDevServer } from "charter-sdk/testing";

export async function countTasks(charter: Charter<"tracker.task.read">, prisma: PrismaClient): Promise<number> {
  // @ts-expect-error -- the permission is mistyped
  await charter.can("ann", "tracker.task.raed", "task:1");
  const filter = await charter.filter("ann", "tracker.task.read", "task", { parentTypes: ["project"] });
  const { id, projectId } = prisma.task.fields;
  // @ts-expect-error -- a table with a parent says which rows are private
  prismaFilter(filter, { id, parents: { project: projectId } });
  const readable = prismaFilter(filter, { id, parents: { project: projectId }, private: null });
  await prisma.task.findMany({ where: readable });
  return await prisma.task.count({ where: { AND: [{ id: { gt: 0 } }, readable] } });
}

console.log([Charter, createGuard, prismaFilter, startDevServer].map((item) => item.name).join());
