// Builds the company before its tests begin, so that their workers don't each do it.

import { existsSync } from "node:fs";
import { expect, test } from "@playwright/test";
import { companyData } from "./support/company";

test("charter demo --company fills an installation", async () => {
  expect(existsSync(await companyData())).toBe(true);
});
