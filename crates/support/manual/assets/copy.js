// Gives each block of code a button that copies it. From a transcript, the button copies only the commands.
"use strict";

const COPIED_MILLISECONDS = 2000;

function textToCopy(block) {
  const commands = [...block.querySelectorAll("kbd")].map((command) => command.textContent);
  return commands.length > 0 ? commands.join("\n") : block.querySelector("code").textContent.trimEnd();
}

/** Copies by selecting the text, because a page that came without TLS has no `navigator.clipboard`. */
function copyBySelection(text, button) {
  const area = Object.assign(document.createElement("textarea"), { value: text, readOnly: true });
  button.after(area);
  area.select();
  const isCopied = document.execCommand("copy");
  area.remove();
  button.focus();
  return isCopied;
}

async function copyBlock(block, button) {
  const text = textToCopy(block);
  const isWritten = await navigator.clipboard?.writeText(text).then(
    () => true,
    () => false,
  );
  button.textContent = isWritten || copyBySelection(text, button) ? "Copied" : "Not copied";
  setTimeout(() => (button.textContent = "Copy"), COPIED_MILLISECONDS);
}

for (const block of document.querySelectorAll("main .code")) {
  const button = Object.assign(document.createElement("button"), { type: "button", textContent: "Copy" });
  button.setAttribute("aria-live", "polite");
  button.addEventListener("click", () => copyBlock(block, button));
  block.prepend(button);
}
