// Ceilings in the company: setting them with a preview, and what the other screens then say.

import { expect, test } from "../support/test";

const STOP = "minecraft.server.stop";
const LOBBY = "server:eu-staging-lobbies-1";
const NEVER = "Contractors may never have “Stop a server” in Europe";

test("a ceiling takes away what an owner gave, and its removal gives it back", async ({
  site,
  company: ada,
  browse,
}) => {
  await site.api("POST", "/grants", { subject: "user:carl.jensen", permissions: [STOP], scope: "folder:eu-staging" });
  const carl = await browse("carl.jensen");
  const wanted = { object: "server:eu-production-lobbies-1", permissions: [STOP] };
  const request = await site.api("POST", "/access-requests", wanted, await site.signIn("carl.jensen"));
  await ada.go("Map");
  await ada.follow("Ceilings");
  await ada.follow("New ceiling");
  await ada.pick("Bound groups", "Contractors");
  await ada.pick("Permissions", "Stop a server");
  await ada.pick("Folder", "Europe");
  await expect(ada.section("Who loses what")).toContainText("Carl Jensen");
  await expect(ada.main).toContainText("1 open access request could no longer be granted");
  await ada.inspect("ceiling-new");
  await ada.press(/^Save 1 change/);

  await expect(ada.row(new RegExp(NEVER))).toContainText(/\d users?/);
  await expect(ada.section("Grants that give nothing")).toContainText("Carl Jensen");
  await ada.inspect("ceilings");
  expect(await site.allows("carl.jensen", STOP, LOBBY)).toBe(false);
  await ada.open(`/why?user=carl.jensen&permission=${STOP}&object=${LOBBY}`);
  await expect(ada.main).toContainText(`${NEVER}. Without ceilings the answer would be yes.`);
  await ada.inspect("ceiling-why");
  await ada.open("/map");
  await expect(ada.main.getByRole("gridcell", { name: /1 capped by a ceiling/ }).first()).toBeVisible();
  await ada.inspect("ceiling-map");
  await ada.open(`/access-requests/${request.id}`);
  await expect(ada.main).toContainText("No one can approve this");
  await expect(ada.main.getByRole("button", { name: "Approve" })).toBeDisabled();
  await carl.open(`/why?permission=${STOP}&object=${LOBBY}`);
  await expect(carl.main).toContainText("A ceiling forbids it. Without ceilings");
  await expect(carl.main).not.toContainText("How to get it");

  await ada.open("/map/ceilings");
  await ada.press(`Remove: ${NEVER}`);
  await expect(ada.dialog).toContainText("Carl Jensen");
  await ada.confirm("Remove");
  expect(await site.allows("carl.jensen", STOP, LOBBY)).toBe(true);
});

test("a ceiling for only some groups gets a further group", async ({ company: ada }) => {
  await ada.open("/map/ceilings");
  await ada.follow(/^Edit: Only Data protection/);
  await ada.pick("Excepted groups", "Auditors");
  await expect(ada.main).toContainText("also binds services");
  await ada.inspect("ceiling-only");
  await ada.press(/^Save 1 change/);
  await expect(ada.row(/^Only .*Auditors.* may have access/)).toBeVisible();
});
