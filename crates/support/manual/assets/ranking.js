// Ranks the passages of the manual for a query. It knows nothing of the page; `search.js` shows its results.
"use strict";

window.manualRanking = (() => {
  /** Words of a question that say nothing about its subject. */
  const FILLERS = new Set(
    `a about after an and any anyone are as at be been before but by can could did do does don for from get had has have
    how i if in into is isn it its just let make me my need of on or our out s should so some somebody someone something
    t than that the their them then there they this to up us want was way we were what when where which will with would
    you your charter`.split(/\s+/),
  );
  /** Words that readers use for the same thing. Each word also finds the others of its line, for fewer points. */
  const SYNONYMS = [
    "user person people employee colleague staff",
    "group team department",
    "permission right privilege entitlement",
    "object resource",
    "application app",
    "customer tenant organisation organization",
    "administrator admin",
    "delete remove erase",
    "revoke withdraw",
    "suspend disable deactivate block lock",
    "offboard leave left quit fire deprovision",
    "invite onboard hire",
    "give grant assign share",
    "deny refuse forbid reject",
    "ask request",
    "kept retention retain",
    "temporary expire",
    "undo revert rollback",
    "upgrade update",
    "sign-in login logon",
    "token api-key",
    "factor mfa 2fa totp passkey",
    "break-glass emergency",
    "past historical earlier ago",
    "notify alert notification",
    "slow latency performance",
    "outage down unavailable unreachable",
    "tls https ssl certificate",
    "postgresql postgres",
    "kubernetes k8s",
    "inherit nested subfolder hierarchy",
  ].map((line) => line.split(" "));
  const SYNONYM_WEIGHT = 0.6;
  /** The guides of the usual tasks come before a page of these folders that matches as well. */
  const FOLDER_WEIGHTS = {
    reference: 0.5,
    source: 0.35,
    api: 0.2,
    acl: 0.75,
    deploys: 0.75,
    modules: 0.75,
    kubernetes: 0.75,
  };
  /** A passage counts more if its whole page is about the query, and does not only mention the words once. */
  const PAGE_WEIGHT = 0.6;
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
    return words.map((word) => patternOf([word]));
  }

  function patternOf(words) {
    return new RegExp(`(?<![a-z])(?:${words.map(stemOf).join("|")})[a-z]*`, "gi");
  }

  /** Returns a word's points in each passage. Where a synonym has more points, those count. */
  function pointsInAll(passages, pattern) {
    const isWord = (word) => word.match(pattern)?.[0] === word;
    const synonyms = SYNONYMS.filter((line) => line.some(isWord)).flat();
    const others = synonyms.length > 0 && patternOf(synonyms);
    const ofSynonyms = (passage) => (others ? SYNONYM_WEIGHT * pointsOf(passage, others) : 0);
    return passages.map((passage) => Math.max(pointsOf(passage, pattern), ofSynonyms(passage)));
  }

  /** Returns for each page the mean of a word's points in its three best passages. */
  function pointsByPage(passages, points) {
    const found = new Map();
    for (const [index, { address }] of passages.entries()) {
      found.set(address, [...(found.get(address) ?? []), points[index]]);
    }
    const meanOfBest = (all) => all.toSorted((a, b) => b - a).slice(0, 3).reduce((a, b) => a + b, 0) / 3;
    return new Map([...found].map(([address, all]) => [address, meanOfBest(all)]));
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
    const pointsByWord = patterns.map((pattern) => pointsInAll(passages, pattern));
    const shares = sharesOf(pointsByWord);
    const pagesByWord = pointsByWord.map((points) => pointsByPage(passages, points));
    const rated = passages.map((passage, index) => {
      const points = pointsByWord.map((all) => all[index]);
      const onPage = pagesByWord.map((pages) => (pages.get(passage.address) > 0 ? ELSEWHERE_ON_PAGE : 0));
      const covered = shares.reduce((sum, share, word) => sum + share * (points[word] > 0 ? 1 : onPage[word]), 0);
      const withPage = (word) => points[word] + PAGE_WEIGHT * pagesByWord[word].get(passage.address);
      const weighted = points.some(Boolean) ? shares.reduce((sum, share, word) => sum + share * withPage(word), 0) : 0;
      const score = covered && passage.weight * covered ** 2 * (weighted + phraseBonus(passage, query, phrase));
      return { passage, score, hasAllWords: points.every(Boolean) };
    });
    return spreadOverPages(rated.filter(({ score }) => score > 0).sort((a, b) => b.score - a.score));
  }

  return { passagesOf, patternsOf, rank };
})();
