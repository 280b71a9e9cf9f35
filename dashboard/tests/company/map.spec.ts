// The map of the company, and the palette.

import { expect, test } from "../support/test";
import type { User } from "../support/user";

/** Several regions have folders of the same name. `skipped` says how many of those lie above. */
async function cell(user: User, row: RegExp, column: string, skipped = 0) {
  const names = await user.page.locator(".map .slant > span").allTextContents();
  return user.page.getByRole("row", { name: row }).nth(skipped).locator("td[data-at]").nth(names.indexOf(column));
}

test("the map shows grants, their reasons, one person and the past", async ({ site, company: ada }) => {
  const { page } = ada;
  await ada.go("Map");
  await ada.sees(/^Grants to \d+ groups and \d+ people, in \d+ folders$/);
  await expect(await cell(ada, /^Europe/, "Operations")).toHaveAccessibleName("Game operator, set here");
  await expect(await cell(ada, /^Lobbies/, "Contractors", 2)).toHaveAccessibleName(/^denied: .*, from Europe/);
  await expect(await cell(ada, /^Player data/, "Operations", 2)).toHaveAccessibleName("Not set");
  await ada.inspect("map");
  await page.setViewportSize({ width: 1440, height: 1_000 });
  if (process.env.PICTURES) await page.screenshot({ path: `${process.env.PICTURES}/map.png` });

  await (await cell(ada, /^Europe/, "Operations")).click();
  const reason = page.getByRole("complementary", { name: "Why" });
  await expect(reason).toContainText(/Operations.*Allowed.*Game operator/);
  await page.keyboard.press("ArrowDown");
  await expect(reason).toContainText("Europe / Production");
  await page.reload();
  await expect(reason).toContainText("Europe / Production");
  await ada.inspect("map-why");
  await page.setViewportSize({ width: 1440, height: 900 });
  await ada.press("Close", reason);
  for (const key of ["Home", "ArrowUp", "ArrowLeft"]) await page.keyboard.press(key);
  await expect(page.getByRole("row", { name: /^Europe/ })).toHaveAttribute("aria-expanded", "false");
  await expect(await cell(ada, /^Europe/, "Developers")).toHaveAccessibleName(/grants? further in/);

  await ada.press("All");
  await ada.pick("View as a person or group", "Carl Jensen");
  await ada.sees("What Carl Jensen can reach");
  await expect(page.getByRole("row", { name: /^Europe/ })).toContainText("Game viewer, some denied");
  await ada.inspect("map-as");

  await site.api("DELETE", "/groups/contractors/members/carl.jensen");
  await expect(page.getByRole("row", { name: /^Europe/ })).not.toContainText("denied");
  await page.getByRole("slider", { name: "Moment" }).focus();
  await expect(async () => {
    await page.keyboard.press("ArrowLeft");
    await expect(page.getByRole("row", { name: /^Europe/ })).toContainText("some denied", { timeout: 2_000 });
  }).toPass();
  await expect(ada.main).toContainText("You are looking at");
});

test("the palette answers a question", async ({ company: ada }) => {
  await ada.page.keyboard.press("/");
  await ada.type("A name, or a question", "can ana.souza restart north production lobby 1?");
  await expect(ada.section("Answers").getByRole("listitem").first()).toHaveText(
    /^Yes\.Ana Souza: “Restart a server” on North America \/ Production \/ Lobbies \/ Lobby 01$/,
  );
  await ada.inspect("palette");
  await ada.page.keyboard.press("Enter");
  await expect(ada.page).toHaveURL(/#\/why\?/);
  await expect(ada.main).toContainText("Moderators Americas");
});
