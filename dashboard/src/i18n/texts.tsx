// Translates texts. The English text is the key, so the compiler refuses one that `de.json` lacks.
//
// `{name}` stands for a value. With `|`, the first form is for a `count` of one and the second for all others.

import { Fragment, type ReactNode } from "react";
import { preferences } from "../shell/preferences";
import type German from "./de.json";
import { textId } from "./textId";

export type Text = keyof typeof German;

/** Each language in its own words. */
export const LANGUAGES = { en: "English", de: "Deutsch" };

const wanted = [preferences.get("language"), ...navigator.languages];
const chosen = wanted.find((tag) => Object.hasOwn(LANGUAGES, tag.slice(0, 2))) ?? "en";
export const language = chosen.slice(0, 2);
/** The language with the browser's region, which decides how dates and numbers are written. */
export const locale = navigator.languages.find((tag) => tag.startsWith(language)) ?? language;

/** The translations by the ids of their English texts. */
let translations: Partial<Record<string, string>> | undefined;
const plurals = new Intl.PluralRules(locale);
const numbers = new Intl.NumberFormat(locale);

/** Has to finish before the first text is translated. So the first script can't translate texts in constants. */
export async function loadTexts() {
  translations = {};
  if (language === "de") translations = (await import("./de.json")).default;
}

function fill<Value>(text: Text, values: Record<string, Value>): (string | Value | undefined)[] {
  if (!translations) throw new Error(`"${text}" is translated before the texts are loaded`);
  const [one = "", other = one] = (translations[textId(text)] ?? text).split("|");
  const form = typeof values.count === "number" && plurals.select(values.count) !== "one" ? other : one;
  return form.split(/\{(\w+)\}/).map((part, index) => {
    if (index % 2 === 0) return part;
    const value = values[part];
    return typeof value === "number" ? numbers.format(value) : value;
  });
}

export function t(text: Text, values: Record<string, string | number> = {}): string {
  return fill(text, values).join("");
}

/** Does the same as `t` for values such as links. */
export function rich(text: Text, values: Record<string, ReactNode>): ReactNode {
  return fill(text, values).map((part, index) => <Fragment key={index}>{part}</Fragment>);
}

export const formatNumber = (value: number) => numbers.format(value);
