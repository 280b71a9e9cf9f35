// The script of the pages that links in e-mails lead to. The secret is behind `#` in the address, which browsers do not
// send to a server. The script removes it from the address at once, so that the history and onlookers do not get it.
"use strict";

(() => {
  const element = (id) => document.getElementById(id);
  const main = document.querySelector("main");
  const form = element("form");
  const message = element("told");
  const submit = element("submit");
  const reveal = element("reveal");
  const password = element("password");
  const fields = ["secret", "display_name", "password"].map(element).filter((field) => field !== null);
  const submitLabel = submit.textContent;
  let secret = "";

  // Accepts a whole link, or only the part behind `#`.
  const secretOf = (text) => text.trim().split("#").pop();

  const takeFromAddress = () => {
    if (location.hash.length <= 1) return;
    secret = secretOf(location.hash);
    history.replaceState(null, "", location.pathname);
    element("secret").value = "";
    show("");
  };

  const begin = () => {
    takeFromAddress();
    element("secret-field").hidden = secret !== "";
    element("secret").required = secret === "";
    form.hidden = false;
  };

  // The server's messages begin in lower case and have no full stop.
  const asSentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");

  // Messages are shown as plain text, whatever they contain.
  const show = (text) => {
    message.textContent = text === "" ? "" : asSentence(text);
    message.classList.toggle("bad", text !== "");
  };

  const mark = (wrong) => {
    for (const field of fields) {
      if (field === wrong) field.setAttribute("aria-invalid", "true");
      else field.removeAttribute("aria-invalid");
    }
  };

  const busy = (is) => {
    form.setAttribute("aria-busy", String(is));
    submit.disabled = is;
    submit.textContent = is ? submit.dataset.busy : submitLabel;
  };

  const fail = (problem) => {
    show(problem.detail || "Something went wrong. Try again later.");
    // The link may have been copied incompletely, so the user can enter it again.
    if (problem.code === "invalid_link") {
      secret = "";
      element("secret-field").hidden = false;
      element("secret").required = true;
    }
    const named = problem.code === "invalid_link" ? "secret" : problem.field;
    const wrong = fields.find((field) => field.name === named);
    mark(wrong);
    (wrong || message).focus();
  };

  const done = (answer) => {
    secret = "";
    form.reset();
    if (answer && answer.username && element("username")) {
      element("username").textContent = answer.username;
      element("as").hidden = false;
    }
    element("ask").hidden = true;
    element("done").hidden = false;
    document.title = element("done-title").textContent;
    element("done-title").focus();
  };

  const post = async () => {
    const body = { secret: secret || secretOf(element("secret").value), password: password.value };
    const name = element("display_name");
    if (name && name.value.trim() !== "") body.display_name = name.value.trim();
    if (!body.secret.startsWith(main.dataset.prefix)) {
      return fail({ code: "invalid_link", detail: "This link is incomplete. Copy it from your e-mail again." });
    }
    const answer = await fetch(main.dataset.post, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
      credentials: "omit",
      cache: "no-store",
      redirect: "error",
      referrerPolicy: "no-referrer",
    });
    const text = await answer.text();
    let read = null;
    try {
      read = JSON.parse(text);
    } catch {
      // 204 has no body, and a proxy may return anything.
    }
    if (answer.ok) done(read);
    else fail(read || {});
  };

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    show("");
    mark(null);
    busy(true);
    try {
      await post();
    } catch {
      fail({ detail: "The server can't be reached. Try again later." });
    } finally {
      busy(false);
    }
  });

  reveal.addEventListener("click", () => {
    const shown = password.type === "text";
    password.type = shown ? "password" : "text";
    reveal.textContent = shown ? "Show" : "Hide";
    reveal.setAttribute("aria-label", `${reveal.textContent} the password`);
  });

  // The user may open another link while the page is open.
  addEventListener("hashchange", begin);
  begin();
})();
