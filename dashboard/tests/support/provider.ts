// The pages of the identity provider. They are not ours, so they are filled in the quickest way.

import type { Page } from "@playwright/test";

export async function enterLogin(page: Page, login: string) {
  await page.locator("[name=login]").fill(login);
  await page.locator("[name=password]").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
}

/** The provider asks for consent at the first sign-in of each of its sessions. */
export async function signInAtProvider({ page }: { page: Page }, login: string) {
  await enterLogin(page, login);
  await page.getByRole("button", { name: "Continue" }).click();
}
