// The files that a page saves.

import { mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, type Page } from "@playwright/test";
import { ROOT } from "./programs";

/** The folder in which Firefox saves files. Each worker has its own folder, so tests don't see each other's files. */
export const FIREFOX_DOWNLOADS = join(ROOT, "dashboard/test-results", `downloads-${process.pid}`);

/** Calls `save`, and returns the text of the file that the page then saves. */
export async function savedText(page: Page, save: () => Promise<void>): Promise<string> {
  if (page.context().browser()?.browserType().name() === "firefox") return savedByFirefox(save);
  const [download] = await Promise.all([page.waitForEvent("download"), save()]);
  return (await (await download.createReadStream()).toArray()).join("");
}

/** Waits for a new file in the folder. Firefox 153 gives a download no id, so Playwright does not report it. */
async function savedByFirefox(save: () => Promise<void>): Promise<string> {
  await mkdir(FIREFOX_DOWNLOADS, { recursive: true });
  const earlier = await readdir(FIREFOX_DOWNLOADS);
  await save();
  let text = "";
  await expect(async () => {
    const added = (await readdir(FIREFOX_DOWNLOADS)).filter((name) => !earlier.includes(name));
    // Until the download is complete, the file is empty, and its content is in a second file that ends with ".part".
    expect(added).toEqual([expect.not.stringMatching(/\.part$/)]);
    text = await readFile(join(FIREFOX_DOWNLOADS, added[0] ?? ""), "utf8");
    expect(text).not.toBe("");
  }).toPass({ timeout: 20_000 });
  return text;
}
