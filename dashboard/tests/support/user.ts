// A person at the dashboard. They find everything by its role and name, and use either the mouse or the keyboard alone.

import { join } from "node:path";
import { expect, type Locator, type Page } from "@playwright/test";
import { findViolations } from "./accessibility";
import { savedText } from "./downloads";
import { type Installation, PASSWORD } from "./installation";

export type Input = "mouse" | "keyboard";
type Name = string | RegExp;
type Within = Page | Locator;

const TABS_MAX = 400;
const WIDTHS = [1024, 390, 1440];

export class User {
  constructor(
    readonly page: Page,
    private readonly input: Input,
    private readonly site: Installation,
  ) {}

  get main() {
    return this.page.getByRole("main");
  }

  get dialog() {
    return this.page.locator(".modal");
  }

  get notice() {
    return this.page.getByRole("status", { name: "Last change" });
  }

  row(name: Name, within: Within = this.main) {
    return within.getByRole("row", { name });
  }

  /** Finds the commands of the history that have a text. */
  command(text: Name = "", within: Within = this.main) {
    return within.locator(".change").filter({ hasText: text });
  }

  /** Opens the newest command of the history that has a text, and returns it. */
  async unfold(text: Name) {
    await this.settled();
    const command = this.command(text).first();
    await this.press(/^\d+ events?$/, command);
    return command;
  }

  /** Chooses a value in one of the history's chips. */
  async filterBy(chip: string, name: string) {
    await this.press(chip);
    await this.pick(chip, name);
    await expect(this.page.locator(".chip-picker")).toBeHidden();
  }

  async searchHistory(text: string) {
    await this.type("Search names and reasons", text);
    await this.page.keyboard.press("Enter");
    await this.sees(new RegExp(`changes? .*with “${text}”`));
  }

  section(name: Name) {
    return this.main.getByRole("region", { name, exact: true });
  }

  /** Types an address, as for a link that another person sent. */
  async open(address: string) {
    await this.page.goto(`${this.site.url}#${address}`);
  }

  async signIn(username: string, password = PASSWORD) {
    if (!this.page.url().startsWith(this.site.url)) await this.open("/");
    await this.type("Username", username);
    await this.type("Password", password);
    await this.press("Sign in");
  }

  async sees(heading: Name) {
    await expect(this.page.getByRole("heading", { level: 1 })).toHaveText(heading);
  }

  /** Moves the focus to an element with the Tab key. */
  async tabTo(target: Locator) {
    await expect(target).toBeEnabled();
    let element = await target.elementHandle();
    for (let tabs = 0; tabs < TABS_MAX; tabs++) {
      const key = await element.evaluate((it) => {
        const focused = document.activeElement ?? document.body;
        if (!it.isConnected) return "gone";
        return it === focused
          ? ""
          : it.compareDocumentPosition(focused) & Node.DOCUMENT_POSITION_FOLLOWING
            ? "Shift+Tab"
            : "Tab";
      });
      if (!key) return;
      if (key === "gone") element = await target.elementHandle();
      else await this.page.keyboard.press(key);
    }
    throw new Error(`the keyboard does not reach ${String(target)}`);
  }

  async activate(target: Locator, key = "Enter") {
    if (this.input === "mouse") return target.click();
    await this.tabTo(target);
    await this.page.keyboard.press(key);
  }

  press(name: Name, within: Within = this.page) {
    return this.activate(within.getByRole("button", { name, exact: true }));
  }

  follow(name: Name, within: Within = this.main) {
    return this.activate(within.getByRole("link", { name, exact: true }).first());
  }

  go(name: string) {
    return this.follow(new RegExp(`^${name}`), this.page.getByRole("navigation", { name: "Main" }));
  }

  async openAccount() {
    await this.activate(this.page.locator(".me summary"));
    await this.follow("Your account", this.page);
    await expect(this.section("Appearance")).toBeVisible();
  }

  tick(name: Name, within: Within = this.page) {
    return this.activate(within.getByRole("checkbox", { name, exact: true }), "Space");
  }

  /** Chooses one of several radio buttons. The keyboard enters them at the chosen one. */
  async choose(name: Name) {
    const radio = this.page.getByRole("radio", { name });
    if (this.input === "mouse") return radio.click();
    await this.tabTo(this.page.locator("fieldset", { has: radio }).last().getByRole("radio", { checked: true }));
    await expect(async () => {
      if (!(await radio.isChecked())) await this.page.keyboard.press("ArrowDown");
      await expect(radio).toBeChecked({ timeout: 150 });
    }).toPass({ intervals: [0], timeout: 20_000 });
  }

  private field(label: string, within: Within) {
    // The page behind a dialog may have a field of the same name.
    const reachable = this.page.locator(":is(input, textarea, select):not([inert] *)");
    const name = new RegExp(`^${label.replace(/[.?()]/g, "\\$&")}( \\(optional\\))?$`);
    return within.getByLabel(name).and(reachable);
  }

  async type(label: string, text: string, within: Within = this.page) {
    const field = this.field(label, within);
    await (this.input === "mouse" ? field.click() : this.tabTo(field));
    await this.page.keyboard.press("ControlOrMeta+a");
    await (text ? this.typeInFocus(text) : this.page.keyboard.press("Delete"));
  }

  /** Types into the field that has the focus. */
  async typeInFocus(text: string) {
    if (this.page.context().browser()?.browserType().name() !== "firefox") return this.page.keyboard.insertText(text);
    // In Firefox, Playwright only imitates an insertion, and React does not notice it. Playwright has keys only for
    // ASCII, so the browser's own editor inserts other texts.
    if (/^[ -~\n]*$/.test(text)) return this.page.keyboard.type(text);
    await this.page.evaluate(`document.execCommand("insertText", false, ${JSON.stringify(text)})`);
  }

  /** Enters a time as `2031-05-17T09:30`, which has to be before noon. */
  async typeTime(label: string, time: string, within: Within = this.page) {
    const field = this.field(label, within);
    if (this.input === "mouse") return field.fill(time);
    await this.tabTo(field);
    const [year, month, day, ...clock] = time.split(/\D/);
    for (let part = 0; part < 7; part++) await this.page.keyboard.press("ArrowLeft");
    await this.page.keyboard.type([month, day, year].join(""));
    await this.page.keyboard.press("ArrowRight");
    await this.page.keyboard.type(`${clock.join("")}A`);
    await expect(field).toHaveValue(time);
  }

  async select(label: string, option: string, within: Within = this.page) {
    const field = within.getByRole("combobox", { name: label, exact: true });
    if (this.input === "keyboard") await this.tabTo(field);
    await (this.input === "mouse" ? field.selectOption({ label: option }) : this.page.keyboard.type(option));
  }

  /** Searches in a picker, and chooses what has this name. */
  async pick(label: string, name: string, within: Within = this.page) {
    // Typing at the edge of the window scrolls the page, which closes the list until the next key is pressed.
    await this.field(label, within).evaluate((field) => field.scrollIntoView({ block: "center" }));
    await this.type(label, name, within);
    // An option that is listed before the search has ended is about to move.
    const found = this.page.locator("[role=listbox][aria-busy=false]");
    const option = found.getByRole("option", { name, exact: true }).first();
    // Playwright would scroll the page before it repeats a click, and so close the list.
    if (this.input === "mouse") return option.click({ scroll: "none" });
    await expect(async () => {
      await expect(option).toBeVisible();
      if ((await option.getAttribute("data-focused")) === null) await this.page.keyboard.press("ArrowDown");
      await expect(option).toHaveAttribute("data-focused", { timeout: 150 });
    }).toPass({ intervals: [0], timeout: 20_000 });
    await this.page.keyboard.press("Enter");
  }

  /** Chooses the place in the dialog that shares. */
  pickPlace(name: string) {
    return this.pick("Where", name, this.dialog);
  }

  /** Adds a person without an invitation. That leads to their page. */
  async addPerson(name: string) {
    await this.press("Add people");
    await this.type("People", name);
    await this.tick("Send an invitation");
    await this.confirm("Add");
  }

  /** Sets a permission in the three-way control. */
  async set(permission: string, state: string) {
    const group = this.page.getByRole("radiogroup", { name: permission, exact: true });
    const radio = group.getByRole("radio", { name: state });
    if (this.input === "mouse") return radio.check();
    await this.tabTo(group.getByRole("radio", { checked: true }));
    for (let step = 0; step < 2 && !(await radio.isChecked()); step++) await this.page.keyboard.press("ArrowRight");
  }

  /** Selects an object in the tree. A folder opens when it is selected. */
  async selectInTree(...names: string[]) {
    const tree = this.page.getByRole("tree");
    for (const name of names) {
      const item = tree.getByRole("treeitem", { name, exact: true });
      await expect(item).toBeVisible();
      if (this.input === "mouse") await item.locator(".node-name").click();
      else {
        await this.activate(tree, "Home");
        for (
          let step = 0;
          step < TABS_MAX && (await tree.getAttribute("aria-activedescendant")) !== (await item.getAttribute("id"));
          step++
        ) {
          await this.page.keyboard.press("ArrowDown");
        }
        await this.page.keyboard.press("Enter");
      }
      await this.sees(name);
    }
  }

  async chooseFile(label: string, file: string | { name: string; mimeType: string; buffer: Buffer }) {
    const [chooser] = await Promise.all([
      this.page.waitForEvent("filechooser"),
      this.activate(this.field(label, this.page), "Space"),
    ]);
    await chooser.setFiles(file);
  }

  /** Presses a button, and returns the text of the file that it saves. */
  download(name: string): Promise<string> {
    return savedText(this.page, () => this.press(name));
  }

  /** Waits until nothing loads, and no preview is being made. What is below the question for a proof waits for it. */
  async settled() {
    await expect(this.page.locator(":is(body:not(:has(.overlay--top)), .overlay--top) [aria-busy=true]")).toHaveCount(
      0,
    );
  }

  /** Reads the preview of the open dialog, and saves. */
  async confirm(button: Name) {
    await this.settled();
    await this.press(button, this.dialog);
    await expect(this.dialog).toBeHidden();
  }

  /** Confirms that a change overrules a deny. */
  async overrule() {
    await this.activate(this.page.getByRole("checkbox", { name: /^Overrule the deny/ }), "Space");
  }

  /** Opens a dialog that needs no input, and saves. Its button has the first word of `name`. */
  async change(name: string, within: Within = this.main) {
    await this.press(name, within);
    await this.confirm(name.split(":")[0] ?? name);
  }

  /** Saves a dialog that then shows a secret, and returns that. */
  async copySecret(button: string): Promise<string> {
    await this.press(button, this.dialog);
    await expect(this.dialog).toContainText("It is shown only now.");
    await this.page.keyboard.press("Escape");
    const secret = await this.dialog.getByRole("textbox").inputValue();
    await this.confirm("I have copied it");
    return secret;
  }

  /** Expects who loses and who gains in the preview. A side's text has each name, followed by that row's lines. */
  async seesPreview({ loses = /^$/, gains = /^$/ }: { loses?: Name; gains?: Name }) {
    const preview = this.page.getByRole("table", { name: "Preview" }).last();
    const textOf = (change: string) =>
      preview.locator("tbody").evaluateAll((rows, change) => {
        const texts = rows.map((row) => {
          const cells = [...row.querySelectorAll(`[data-change=${change}] > td`)];
          const parts = [row.querySelector("th"), row.querySelector(".preview-names"), ...cells];
          return cells.length > 0 ? parts.map((part) => part?.textContent ?? "").join(" ") : "";
        });
        return texts.join("");
      }, change);
    await expect(preview).toBeVisible();
    await expect.poll(() => textOf("lost")).toMatch(loses);
    await expect.poll(() => textOf("gained")).toMatch(gains);
  }

  /** Expects who lost and who gained by the command of the history that is open. */
  async seesEffects({ loses = "No one", gains = "No one" }: { loses?: Name; gains?: Name }) {
    await expect(this.page.getByRole("group", { name: "Who loses" }).last()).toContainText(loses);
    await expect(this.page.getByRole("group", { name: "Who gains" }).last()).toContainText(gains);
  }

  /**
   * Checks the screen as it is: axe finds nothing, no name became markup, and it fits three widths. With `SCREENSHOTS`,
   * that folder gets a picture of each.
   */
  async inspect(name: string) {
    await this.settled();
    expect.soft(await findViolations(this.page), name).toEqual([]);
    await expect(this.page.locator("[onload], [onerror]")).toHaveCount(0);
    const { SCREENSHOTS } = process.env;
    for (const width of this.input === "mouse" ? WIDTHS : [1440]) {
      await this.page.setViewportSize({ width, height: 900 });
      // The timeline places its words again after it has measured its new width, so the check waits for that.
      await expect
        .configure({ soft: true })
        .poll(() => this.page.evaluate(() => document.documentElement.scrollWidth), `${name} fits`)
        .toBeLessThanOrEqual(width);
      if (SCREENSHOTS)
        await this.page.screenshot({
          path: join(SCREENSHOTS, `${name}-${this.input}-${width}.png`),
          animations: "disabled",
        });
    }
  }
}
