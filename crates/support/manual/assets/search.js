// Searches the manual in the browser. This is no module, because browsers refuse modules in a page from a folder.
"use strict";

const RESULTS_MAX = 20;
const EXCERPT_CHARS = 170;

const { passagesOf, patternsOf, rank } = window.manualRanking;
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

function resultItem({ address, anchor, title, heading, text }, patterns) {
  const anyWord = new RegExp(`(${patterns.map((pattern) => pattern.source).join("|")})`, "i");
  const start = text.lastIndexOf(" ", text.search(anyWord) - EXCERPT_CHARS / 4) + 1;
  const end = start + EXCERPT_CHARS;
  const excerpt = (start > 1 ? "…" : "") + text.slice(start, end) + (end < text.length ? "…" : "");
  const parts = excerpt.split(anyWord).map((part, index) => (index % 2 ? element("mark", {}, part) : part));
  const name = element("b", {}, heading === title ? title : `${title} › ${heading}`);
  return element("li", {}, element("a", { href: new URL(`${address}#${anchor}`, root) }, name, ...parts));
}

async function showResults() {
  results.hidden = !field.value.trim();
  summary.textContent = "Searching…";
  const passages = await loadPassages();
  const query = field.value.trim().toLowerCase();
  const patterns = patternsOf(query);
  const found = rank(passages ?? [], query);
  const hasAllWords = found.some((result) => result.hasAllWords);
  list.replaceChildren(...found.slice(0, RESULTS_MAX).map(({ passage }) => resultItem(passage, patterns)));
  if (!passages) summary.textContent = "The search could not be loaded. Try again in a moment.";
  else if (found.length === 0) summary.textContent = "Nothing was found.";
  else if (!hasAllWords) summary.textContent = "No section has all these words. These have some.";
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
