// Searches the manual in the browser. This is no module, because browsers refuse modules in a page from a folder.
"use strict";

const RESULTS_MAX = 20;
const EXCERPT_CHARS = 170;
/** Words of a question that say nothing about its subject. */
const FILLERS = new Set("a an and are can do does for how i in is it my of on the to what".split(" "));
/** A guide comes before a page of these folders that matches as well. */
const FOLDER_WEIGHTS = { reference: 0.7, source: 0.5, api: 0.3 };

const root = new URL("..", document.currentScript.src);
const search = document.querySelector(".search");
const field = search.querySelector("input");
const results = search.querySelector(".results");
const summary = results.querySelector("p");
const list = results.querySelector("ol");
let loading;

function element(name, properties, ...children) {
  const created = Object.assign(document.createElement(name), properties);
  created.append(...children);
  return created;
}

/** The index is large, so it is loaded only for a reader who searches. Gives nothing if that fails. */
function loadPassages() {
  loading ??= new Promise((resolve) => {
    const onload = () => resolve(window.manualPages.flatMap(passagesOf));
    const onerror = () => {
      loading = undefined;
      resolve(undefined);
    };
    document.head.append(element("script", { src: new URL("assets/search-index.js", root), onload, onerror }));
  });
  return loading;
}

function passagesOf({ address, title, passages }) {
  const weight = FOLDER_WEIGHTS[address.split("/")[0]] ?? 1;
  return passages.map(([anchor, heading, text]) => ({ link: `${address}#${anchor}`, title, heading, text, weight }));
}

/** Returns a pattern for each word. It ignores the word's ending, so that "revoking" finds "revoked". */
function patternsOf(query) {
  const words = query.match(/[\p{L}\p{N}_]+([./-][\p{L}\p{N}_]+)*/gu) ?? [];
  const telling = words.filter((word) => !FILLERS.has(word));
  const stems = (telling.length > 0 ? telling : words).map((word) => word.replace(/(?<=.{4})(ing|e[sd]?|s)$/, ""));
  return stems.map((stem) => new RegExp(`(?<![a-z])${stem.replaceAll(".", "\\.")}[a-z]*`, "gi"));
}

function rate(passage, query, patterns) {
  const { title, heading, text, weight } = passage;
  const points = patterns.map((pattern) => {
    const count = text.match(pattern)?.length ?? 0;
    const density = count / (count + 1 + text.length / 1000);
    return (heading.match(pattern) ? 4 : 0) + (title.match(pattern) ? 2 : 0) + 5 * density;
  });
  const bonus = (heading.toLowerCase() === query ? 6 : 0) + (text.toLowerCase().includes(query) ? 2 : 0);
  return { passage, words: points.filter(Boolean).length, score: weight * points.reduce((a, b) => a + b, bonus) };
}

function resultItem({ link, title, heading, text }, patterns) {
  const anyWord = new RegExp(`(${patterns.map((pattern) => pattern.source).join("|")})`, "i");
  const start = text.lastIndexOf(" ", text.search(anyWord) - EXCERPT_CHARS / 4) + 1;
  const end = start + EXCERPT_CHARS;
  const excerpt = (start > 1 ? "…" : "") + text.slice(start, end) + (end < text.length ? "…" : "");
  const parts = excerpt.split(anyWord).map((part, index) => (index % 2 ? element("mark", {}, part) : part));
  const name = element("b", {}, heading === title ? title : `${title} › ${heading}`);
  return element("li", {}, element("a", { href: new URL(link, root) }, name, ...parts));
}

async function showResults() {
  results.hidden = !field.value.trim();
  summary.textContent = "Searching…";
  const passages = await loadPassages();
  const query = field.value.trim().toLowerCase();
  const patterns = patternsOf(query);
  const rated = (passages ?? []).map((passage) => rate(passage, query, patterns));
  const mostWords = Math.max(1, ...rated.map(({ words }) => words));
  const found = rated.filter(({ words }) => words === mostWords).sort((a, b) => b.score - a.score);
  list.replaceChildren(...found.slice(0, RESULTS_MAX).map(({ passage }) => resultItem(passage, patterns)));
  if (!passages) summary.textContent = "The search could not be loaded. Try again in a moment.";
  else if (found.length === 0) summary.textContent = "Nothing was found.";
  else if (mostWords < patterns.length) summary.textContent = "No section has all these words. These have some.";
  else if (found.length > RESULTS_MAX) summary.textContent = `The best ${RESULTS_MAX} of ${found.length} results`;
  else summary.textContent = found.length === 1 ? "1 result" : `${found.length} results`;
}

function onSearchKey(event) {
  const stops = [field, ...list.querySelectorAll("a")];
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step) {
    event.preventDefault();
    stops[stops.indexOf(event.target) + step]?.focus();
  } else if (event.key === "Enter" && event.target === field) {
    stops[1]?.click();
  } else if (event.key === "Escape") {
    field.focus();
    results.hidden = true;
  }
}

function closeIfOutside({ target }) {
  if (!search.contains(target)) results.hidden = true;
}

search.hidden = false;
search.addEventListener("keydown", onSearchKey);
field.addEventListener("focus", showResults);
field.addEventListener("input", showResults);
list.addEventListener("click", () => (results.hidden = true));
document.addEventListener("click", closeIfOutside);
document.addEventListener("focusin", closeIfOutside);
document.addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target === field || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  field.focus();
});
