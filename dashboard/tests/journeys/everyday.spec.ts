// Twelve everyday jobs in the company, each from Home, and each with the number of clicks that it may take.
//
// The page counts the clicks itself. Typing into the field that has the focus needs no click.

import { expect, test } from "../support/test";
import type { User } from "../support/user";

const LOBBY = "server:eu-production-lobbies-1";
const STAGING = "server:eu-staging-survival-1";
const RESTART = "minecraft.server.restart";
const WEEK_MILLISECONDS = 7 * 86_400_000;

test.use({ withMail: true });

/** Does a job that begins on Home, and returns how many clicks it took. */
async function clicksOf(user: User, job: () => Promise<void>): Promise<number> {
  await user.go("Home");
  const counter = await user.page.evaluateHandle(() => {
    const counted = { clicks: 0 };
    addEventListener("pointerdown", () => counted.clicks++, { capture: true });
    return counted;
  });
  await job();
  return counter.evaluate(({ clicks }) => clicks);
}

/** Types into the picker that has the focus, and clicks an option. */
async function pickInFocus(user: User, name: string) {
  await expect(user.page.locator("input:focus")).toBeVisible();
  await user.typeInFocus(name);
  const listed = user.page.locator("[role=listbox][aria-busy=false]");
  await listed.getByRole("option", { name, exact: true }).first().click({ scroll: "none" });
}

async function openPerson(user: User, name: string) {
  await user.go("People");
  await user.type("Find by name", name);
  await user.follow(name);
  await user.sees(name);
}

async function beginAdding(user: User, person: string) {
  await user.go("People");
  await user.press("Add people");
  await expect(user.page.locator("textarea:focus")).toBeVisible();
  await user.typeInFocus(person);
}

test("an administrator adds, helps and removes people", async ({ site, company: ada }) => {
  await test.step("giving a new contractor a week takes 8 clicks", async () => {
    const clicks = await clicksOf(ada, async () => {
      await beginAdding(ada, "Kim Lund <kim.lund@example.com>");
      await ada.confirm("Add");
      await ada.press("Add a grant");
      await pickInFocus(ada, "Europe");
      await ada.choose(/^Builder/);
      await ada.choose("7 days");
      await ada.confirm("Share");
    });
    expect(clicks).toBe(8);
    const { items } = await site.api<{ items: { expires_at: string }[] }>("GET", "/grants?subject=user:kim.lund");
    const ends = items.map((grant) => Math.round((Date.parse(grant.expires_at) - Date.now()) / WEEK_MILLISECONDS));
    expect(ends).toEqual([1]);
    await expect.poll(() => site.mails).toHaveLength(1);
  });

  await test.step("onboarding a colleague like another takes 5 clicks", async () => {
    const clicks = await clicksOf(ada, async () => {
      await beginAdding(ada, "Noor Haddad <noor@example.com>");
      await ada.pick("Same access as", "Dev Patel");
      await expect(ada.row(/^Developers/, ada.dialog)).toContainText("Builder");
      await ada.confirm("Add");
    });
    expect(clicks).toBe(5);
    await expect(ada.main).toContainText("Developers");
  });

  await test.step("adding a person to a group takes 6 clicks", async () => {
    const clicks = await clicksOf(ada, async () => {
      await openPerson(ada, "Erin Walsh");
      await ada.press("Add to a group");
      await pickInFocus(ada, "Operations");
      await ada.confirm("Add");
    });
    expect(clicks).toBe(6);
    expect(await site.allows("erin.walsh", RESTART, LOBBY)).toBe(true);
  });

  await test.step("undoing that change takes 4 clicks", async () => {
    const clicks = await clicksOf(ada, async () => {
      await ada.go("Audit");
      await ada.press(/^Undo/, await ada.unfold("Erin Walsh"));
      await ada.confirm("Undo");
    });
    expect(clicks).toBe(4);
    expect(await site.allows("erin.walsh", RESTART, LOBBY)).toBe(false);
  });

  await test.step("offboarding takes 5 clicks", async () => {
    const clicks = await clicksOf(ada, async () => {
      await openPerson(ada, "Ольга Петрова");
      await ada.press("Offboard");
      await ada.confirm("Offboard");
    });
    expect(clicks).toBe(5);
    expect(await site.allows("olga.petrova", RESTART, LOBBY)).toBe(false);
  });
});

test("the help desk explains a refusal, and makes a reset link", async ({ useCompany, browse }) => {
  await useCompany();
  const eleni = await browse("eleni.papadaki");

  await test.step("explaining a refusal takes 2 clicks", async () => {
    const clicks = await clicksOf(eleni, async () => {
      await eleni.follow("Find or ask", eleni.page);
      await expect(eleni.page.locator("input:focus")).toBeVisible();
      await eleni.typeInFocus("can Carl Jensen stop Выживание");
      await eleni.follow(/^Carl Jensen: “Stop a server”/);
    });
    expect(clicks).toBe(2);
    await expect(eleni.main).toContainText(/Contractors/);
  });

  await test.step("making a reset link takes 7 clicks", async () => {
    const clicks = await clicksOf(eleni, async () => {
      await openPerson(eleni, "Noah Berg");
      await eleni.follow("Account");
      await eleni.press("Make a reset link");
      expect(await eleni.copySecret("Make a reset link")).toContain("reset-password");
    });
    expect(clicks).toBe(7);
  });
});

test("colleagues ask, approve, share and review", async ({ site, useCompany, browse }) => {
  await useCompany();
  const dev = await browse("dev.patel");
  const mia = await browse("mia.novak");

  await test.step("asking from a link to an object takes 3 clicks", async () => {
    const clicks = await clicksOf(dev, async () => {
      await dev.open(`/objects/${STAGING.replace(":", "/")}`);
      await dev.press("Ask Mia Novák: Restart a server");
      await dev.type("Why you need it", "Players are stuck.");
      await dev.confirm("Ask");
    });
    expect(clicks).toBe(3);
  });

  await test.step("approving takes 2 clicks", async () => {
    const clicks = await clicksOf(mia, async () => {
      await mia.follow(/^Decide: Dev Patel/);
      await mia.seesPreview({ gains: "Dev Patel" });
      await mia.press(/^Approve until/);
    });
    expect(clicks).toBe(2);
    await expect.poll(() => site.allows("dev.patel", RESTART, STAGING)).toBe(true);
  });

  await test.step("sharing an own object with a group takes 4 clicks", async () => {
    const clicks = await clicksOf(mia, async () => {
      await mia.open(`/objects/${STAGING.replace(":", "/")}`);
      await mia.press("Share");
      await pickInFocus(mia, "Support");
      await mia.choose(/^Moderator/);
      await mia.confirm("Share");
    });
    expect(clicks).toBe(4);
    expect(await site.allows("sam.okafor", "minecraft.player.kick", STAGING)).toBe(true);
  });
});

test("a lead reviews break-glass, and an auditor lists past readers", async ({ site, useCompany, browse }) => {
  await useCompany();
  await site.recordDecisions();
  await site.givePassword("omar.haddad");
  const omar = await site.signIn("omar.haddad");
  const scope = "folder:eu-production-player-data";
  const request = {
    role: "game-operator",
    scope,
    break_glass: true,
    seconds: 600,
    reason: "The archive is corrupt, and players wait.",
  };
  const { id } = await site.api("POST", "/escalations", request, omar);
  expect(await site.allows("omar.haddad", RESTART, "server:eu-production-player-data-1")).toBe(true);
  await site.api("POST", `/escalations/${id}/revoke`, { reason: "It runs again." }, omar);
  await site.hasRecorded(1);

  await test.step("reviewing break-glass takes 3 clicks", async () => {
    const lena = await browse("lena.fischer");
    const clicks = await clicksOf(lena, async () => {
      await lena.follow(/^(Look|Review): /);
      await expect(lena.main.getByRole("listitem").filter({ hasText: "Restart a server" })).toContainText("Yes");
      await lena.inspect("break-glass-review");
      await lena.type("Note", "All of it was needed.");
      await lena.press("Close the review");
    });
    expect(clicks).toBe(3);
    await expect(lena.notice).toContainText("The review is closed.");
  });

  await test.step("listing who could read an object last month takes 4 clicks", async () => {
    const aisha = await browse("aisha.khan");
    const clicks = await clicksOf(aisha, async () => {
      await aisha.go("Audit");
      await aisha.follow("Access over time");
      await aisha.pick("Object", "東京ロビー");
    });
    expect(clicks).toBe(4);
    await aisha.sees(/^\d+ users had “See a server” on 東京ロビー in the last 30 days$/);
  });
});
