import react from "@vitejs/plugin-react";
import { defineConfig, type Plugin } from "vite";

/** React Aria has its own texts in more than thirty languages. The others are never shown. */
const onlyOurLanguages: Plugin = {
  name: "only-our-languages",
  load: (id) =>
    /react-aria.*\/intl\/.*\/(?!en-US|de-DE)[a-z]{2}-[A-Z]{2}\.mjs$/.test(id) ? "export default undefined" : null,
};

export default defineConfig({
  // Relative addresses work below any path of a proxy.
  base: "./",
  plugins: [react(), onlyOurLanguages],
  build: {
    modulePreload: false,
    assetsInlineLimit: 0,
    // A test of the server limits the first load.
    chunkSizeWarningLimit: 1000,
    // These browsers know `light-dark()`, which the themes are made of.
    cssTarget: ["chrome123", "firefox121", "safari17.5"],
    license: { fileName: "assets/licenses.txt" },
    rolldownOptions: {
      // No hashes in the names: during an upgrade, a page of one server has to find its files on the others.
      output: {
        entryFileNames: "assets/dashboard.js",
        chunkFileNames: "assets/[name].js",
        assetFileNames: "assets/dashboard[extname]",
      },
    },
  },
});
