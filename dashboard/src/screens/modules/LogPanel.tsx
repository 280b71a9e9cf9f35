// A log that follows its end, and the line for commands below it.

import { type KeyboardEvent, useLayoutEffect, useRef, useState } from "react";
import { refresh } from "../../api/queries";
import type { Schema } from "../../api/types";
import { useSave } from "../../changes/save";
import { Icon } from "../../components/Icon";
import { ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Otherwise } from "./actions";
import { memberOf, textOf } from "./answers";
import { say, type Scope } from "./description";
import { Answer, Panel, Unexpected, usePolled } from "./frame";

const READ_EVERY_MILLISECONDS = 1_000;
const CHARACTERS_MAX = 200_000;
const REPLIES_SHOWN = 3;
const END_PIXELS = 24;

function Lines({ label, text }: { label: string; text: string }) {
  const box = useRef<HTMLPreElement>(null);
  // The lines stand still while the user reads further up: the module drops old ones, which would move them.
  const [held, setHeld] = useState<string>();
  const shown = held ?? text;
  useLayoutEffect(() => {
    const element = box.current;
    if (!element || held !== undefined) return;
    const toEnd = () => element.scrollTo({ top: element.scrollHeight });
    toEnd();
    // Lines wrap anew in another width.
    const widths = new ResizeObserver(toEnd);
    widths.observe(element);
    return () => widths.disconnect();
  }, [shown, held]);
  const follow = () => {
    setHeld(undefined);
    box.current?.focus();
  };
  return (
    <div className="tail">
      {shown.length > CHARACTERS_MAX && <Note>{t("Only the end of the log is shown.")}</Note>}
      <pre
        ref={box}
        className="out"
        role="log"
        // The whole text is replaced each second, and a screen reader would read all of it each time.
        aria-live="off"
        aria-label={label}
        tabIndex={0}
        onScroll={({ currentTarget: it }) =>
          setHeld(it.scrollHeight - it.scrollTop - it.clientHeight > END_PIXELS ? shown : undefined)
        }
      >
        {shown.slice(-CHARACTERS_MAX) || t("The log is empty.")}
      </pre>
      {held !== undefined && (
        <button className="btn" onClick={follow}>
          {t("Follow the log")}
        </button>
      )}
    </div>
  );
}

interface Reply {
  command: string;
  output: string;
  hasFailed: boolean;
}

function CommandLine({ scope, command }: { scope: Scope; command: Schema<"ScreenCommand"> }) {
  const [typed, setTyped] = useState("");
  const [replies, setReplies] = useState<Reply[]>([]);
  const [stepsBack, setStepsBack] = useState(0);
  const sent = useSave<unknown>();
  const send = (line: string) =>
    sent.mutate(
      { request: { ...scope.request("POST", command.path), body: { command: line } } },
      {
        onSuccess({ response }) {
          const hasFailed = memberOf(response, "succeeded") === false;
          setReplies([...replies, { command: line, output: textOf(response, "output"), hasFailed }]);
          // The user may have begun the next one.
          setTyped((now) => (now === line ? "" : now));
          setStepsBack(0);
          void refresh();
        },
      },
    );
  const recall = (event: KeyboardEvent) => {
    const steps = stepsBack + (event.key === "ArrowUp" ? 1 : event.key === "ArrowDown" ? -1 : 0);
    if (steps === stepsBack || steps < 0 || steps > replies.length) return;
    event.preventDefault();
    setStepsBack(steps);
    setTyped(replies[replies.length - steps]?.command ?? "");
  };
  const shownReplies = replies.map((reply, index) => (
    <li key={index}>
      <code className="literal">{reply.command}</code>
      <span>
        {reply.hasFailed && <Icon name="warn" />}
        {reply.hasFailed && <strong>{t("Failed")}</strong>}
        {reply.output}
      </span>
    </li>
  ));
  return (
    <>
      {scope.isIn(command.states) && (
        <form
          className="copy prompt"
          onSubmit={(event) => {
            event.preventDefault();
            if (!sent.isPending) send(typed);
          }}
        >
          <input
            className="in"
            required
            autoComplete="off"
            autoCapitalize="none"
            spellCheck={false}
            aria-label={t("Command")}
            placeholder={command.example ? say(command.example) : t("Command")}
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
            onKeyDown={recall}
          />
          <button className="btn" aria-busy={sent.isPending}>
            {t("Send")}
          </button>
        </form>
      )}
      <Otherwise scope={scope} of={[command]} />
      {sent.error && (
        <Note icon="warn" alert>
          <ErrorText error={sent.error} />
        </Note>
      )}
      <ol className="replies" aria-live="polite">
        {shownReplies.slice(-REPLIES_SHOWN).reverse()}
      </ol>
    </>
  );
}

export function LogPanel({ scope, log }: { scope: Scope; log: Schema<"ScreenLog"> }) {
  const query = usePolled(scope.request("GET", log.path), READ_EVERY_MILLISECONDS);
  return (
    <Panel panel={log}>
      <Answer query={query}>
        {(text) => (typeof text === "string" ? <Lines label={say(log.title)} text={text} /> : <Unexpected />)}
      </Answer>
      {log.command && scope.may(log.command.needs) && <CommandLine scope={scope} command={log.command} />}
    </Panel>
  );
}
