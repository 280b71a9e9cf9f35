// Ranks the passages of the manual for a query. It knows nothing of the page; `search.js` shows its results.
"use strict";

window.manualRanking = (() => {
  /** Words of a question that say nothing about its subject. */
  const FILLERS = new Set([
    ..."a an and are can do does for from has have how in is of on out the this to up was what with".split(" "),
    ..."anyone i it me my our somebody someone something we".split(" "),
  ]);
  /** A guide comes before a page of these folders that matches as well. */
  const FOLDER_WEIGHTS = { reference: 0.7, source: 0.5, api: 0.3 };
  /** A word counts as much as this in each place. In the text, that needs many occurrences. */
  const POINTS = { heading: 4, title: 3, text: 5, phrase: 2, wholeHeading: 6 };
  /** Each further passage of a page counts less, so that the first results show several pages. */
  const REPEATED_PAGE_WEIGHT = 0.5;
  /** The first passage of a page says what the page is for, so it counts more than a detail further down. */
  const INTRODUCTION_WEIGHT = 1.2;
  /** A word that a passage lacks is partly covered if the rest of its page has the word. */
  const ELSEWHERE_ON_PAGE = 0.6;

  function passagesOf({ address, title, passages }) {
    const folderWeight = FOLDER_WEIGHTS[address.split("/")[0]] ?? 1;
    // The index only repeats the titles of the other pages.
    const searched = address === "index.html" ? passages.slice(0, 1) : passages;
    return searched.map(([anchor, heading, text], index) => {
      const weight = folderWeight * (index === 0 ? INTRODUCTION_WEIGHT : 1);
      return { address, anchor, title, heading, text, weight };
    });
  }

  /** Removes a word's ending, so that "revoking" finds "revoked", "deny" "denied", and "stopped" "stop". */
  function stemOf(word) {
    const stem = word.replace(/(?<=.{4})(ing|e[sd]?|s)$|(?<=.{2}[^s])s$/, "").replace(/(?<=.{2})([gnpt])\1$/, "$1");
    return stem
      .replaceAll(".", "\\.")
      .replaceAll("-", "[- ]?")
      .replace(/(?<=.{3})[iy]$/, "[iy]");
  }

  function wordsOf(query) {
    return query.match(/[\p{L}\p{N}_]+([./-][\p{L}\p{N}_]+)*/gu) ?? [];
  }

  function patternsOf(query) {
    const telling = wordsOf(query).filter((word) => !FILLERS.has(word));
    const words = telling.length > 0 ? telling : wordsOf(query);
    return words.map((word) => new RegExp(`(?<![a-z])${stemOf(word)}[a-z]*`, "gi"));
  }

  function pointsOf({ title, heading, text }, pattern) {
    const count = text.match(pattern)?.length ?? 0;
    const inText = (POINTS.text * count) / (count + 1 + text.length / 1000);
    return inText + (heading.match(pattern) ? POINTS.heading : 0) + (title.match(pattern) ? POINTS.title : 0);
  }

  /** Returns each word's share of the query. A rare word says more about the subject than "user" or "access". */
  function sharesOf(pointsByWord) {
    const rarities = pointsByWord.map((points) => Math.log(1 + points.length / (1 + points.filter(Boolean).length)));
    const sum = rarities.reduce((a, b) => a + b, 0);
    return rarities.map((rarity) => rarity / sum);
  }

  function pagesWith(passages, points) {
    return new Set(passages.filter((_, index) => points[index] > 0).map(({ address }) => address));
  }

  function phraseBonus({ heading, text }, query, phrase) {
    if (heading.toLowerCase() === query) return POINTS.wholeHeading;
    return (phrase.test(heading) ? 2 * POINTS.phrase : 0) + (phrase.test(text) ? POINTS.phrase : 0);
  }

  function spreadOverPages(rated) {
    const seen = new Map();
    const spread = rated.map((result) => {
      const earlier = seen.get(result.passage.address) ?? 0;
      seen.set(result.passage.address, earlier + 1);
      return { ...result, score: result.score * REPEATED_PAGE_WEIGHT ** earlier };
    });
    return spread.sort((a, b) => b.score - a.score);
  }

  /** Returns the passages that have a word of the query, the best first. */
  function rank(passages, query) {
    const patterns = patternsOf(query);
    const phrase = new RegExp(`(?<![a-z])${wordsOf(query).map(stemOf).join("[a-z]*\\W+")}`, "i");
    const pointsByWord = patterns.map((pattern) => passages.map((passage) => pointsOf(passage, pattern)));
    const shares = sharesOf(pointsByWord);
    const pagesByWord = pointsByWord.map((points) => pagesWith(passages, points));
    const rated = passages.map((passage, index) => {
      const points = pointsByWord.map((all) => all[index]);
      const onPage = pagesByWord.map((pages) => (pages.has(passage.address) ? ELSEWHERE_ON_PAGE : 0));
      const covered = shares.reduce((sum, share, word) => sum + share * (points[word] > 0 ? 1 : onPage[word]), 0);
      const weighted = shares.reduce((sum, share, word) => sum + share * points[word], 0);
      const score = covered && passage.weight * covered ** 2 * (weighted + phraseBonus(passage, query, phrase));
      return { passage, score, hasAllWords: points.every(Boolean) };
    });
    return spreadOverPages(rated.filter(({ score }) => score > 0).sort((a, b) => b.score - a.score));
  }

  return { passagesOf, patternsOf, rank };
})();
