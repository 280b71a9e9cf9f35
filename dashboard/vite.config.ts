import react from "@vitejs/plugin-react";
import { defineConfig, type Plugin } from "vite";
import { textId } from "./src/i18n/textId.ts";

/** React Aria has its own texts in more than thirty languages. The others are never shown. */
const onlyOurLanguages: Plugin = {
  name: "only-our-languages",
  load: (id) =>
    /react-aria.*\/intl\/.*\/(?!en-US|de-DE)[a-z]{2}-[A-Z]{2}\.mjs$/.test(id) ? "export default undefined" : null,
};

/** Replaces the English keys of `de.json` with their ids. */
const germanByIds: Plugin = {
  name: "german-by-ids",
  enforce: "pre",
  transform(code, id) {
    if (!id.endsWith("/i18n/de.json")) return null;
    const texts = Object.entries(JSON.parse(code) as Record<string, string>);
    const byIds = new Map(texts.map(([english, german]) => [textId(english), german]));
    if (byIds.size < texts.length) this.error("two texts of de.json have the same id: reword one of them");
    return JSON.stringify(Object.fromEntries(byIds));
  },
};

/** Tells `LazyScreen` which file it loads, so that it can try again. */
const nameOfScreens: Plugin = {
  name: "name-of-screens",
  renderChunk(code, { dynamicImports }) {
    const file = dynamicImports.find((name) => name.startsWith("assets/screens-"));
    return file ? code.replace("SCREENS_FILE_OF_THIS_BUILD", file) : null;
  },
};

export default defineConfig({
  // Relative addresses work below any path of a proxy.
  base: "./",
  plugins: [react(), onlyOurLanguages, germanByIds, nameOfScreens],
  build: {
    modulePreload: false,
    assetsInlineLimit: 0,
    // A test of the server limits the first load.
    chunkSizeWarningLimit: 1000,
    // These browsers know `light-dark()`, which the themes are made of.
    cssTarget: ["chrome123", "firefox121", "safari17.5"],
    license: { fileName: "assets/licenses.txt" },
    rolldownOptions: {
      // During an upgrade, a page of one server has to find its first files on the others, so their names are fixed.
      // The screens use the first script's functions, so they have to be of its build, and are named by their hash.
      output: {
        // The first script imports nothing: other servers would lack that file, or have another version of it. A
        // top-level `await` in any module would split it.
        codeSplitting: { groups: [{ name: "dashboard", tags: ["$initial"] }] },
        entryFileNames: "assets/dashboard.js",
        chunkFileNames: ({ name }) => (name === "routes" ? "assets/screens-[hash].js" : "assets/[name].js"),
        assetFileNames: "assets/dashboard[extname]",
      },
    },
  },
});
