// Keeps the screen current. Callers who may read the log follow its events; all others watch the policy version.

import { useEffect, useState } from "react";
import { currentVersion, urlOf } from "./client";
import { cache, isUserAway } from "./queries";

const POLL_MILLISECONDS = 3_000;
/** The shortest time between two refreshes, however many events there are. */
const PAUSE_MILLISECONDS = 500;

/** The key of a mutation that sends many requests, and refreshes at its end. Refreshes meanwhile would slow it down. */
export const MANY_CHANGES = ["many changes"];

const pause = (milliseconds: number) => new Promise((resolve) => setTimeout(resolve, milliseconds));

/** Returns whether the server is reachable. */
export function useLiveUpdates(mayReadEvents: boolean): boolean {
  const [isReachable, setReachable] = useState(true);
  useEffect(() => {
    let controller = new AbortController();
    // A browser has six connections to a server for all its tabs, so only visible ones follow.
    const restart = () => {
      controller.abort();
      controller = new AbortController();
      if (!document.hidden) void watch(mayReadEvents, setReachable, controller.signal);
    };
    restart();
    document.addEventListener("visibilitychange", restart);
    return () => {
      controller.abort();
      document.removeEventListener("visibilitychange", restart);
    };
  }, [mayReadEvents]);
  return isReachable;
}

let shownVersion: number | undefined;

async function refreshAndPause() {
  const isBusy = cache.isMutating({ mutationKey: MANY_CHANGES }) > 0;
  if (!isUserAway() && !isBusy) await cache.invalidateQueries({}, { cancelRefetch: false });
  await pause(PAUSE_MILLISECONDS);
}

async function watch(mayReadEvents: boolean, setReachable: (is: boolean) => void, signal: AbortSignal) {
  let wasReachable = true;
  while (!signal.aborted) {
    try {
      const version = await currentVersion(signal);
      setReachable(true);
      const isOutdated = !wasReachable || (shownVersion !== undefined && shownVersion !== version);
      [shownVersion, wasReachable] = [version, true];
      if (isOutdated) await refreshAndPause();
      if (mayReadEvents && !isUserAway()) await followEvents(version, signal);
    } catch (error) {
      if (error instanceof DOMException && error.name === "AbortError") return;
      wasReachable = false;
      setReachable(false);
    }
    await pause(POLL_MILLISECONDS);
  }
}

/** Returns when the stream ends, which it does with the session and with the permission. Polling takes over then. */
async function followEvents(after: number, signal: AbortSignal) {
  const url = urlOf({ path: "/api/v1/events", query: { after } });
  const response = await fetch(url, { headers: { accept: "text/event-stream" }, signal });
  if (!response.ok || !response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  // Events are read on while a refresh runs, and any number of them lead to one more.
  let isRefreshing = false as boolean;
  let isOutdated = false;
  const catchUp = async () => {
    isRefreshing = true;
    while (isOutdated && !signal.aborted) {
      isOutdated = false;
      await refreshAndPause();
    }
    isRefreshing = false;
  };
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    if (isUserAway()) return reader.cancel();
    // The server sends comments while there is no event.
    isOutdated ||= /^[^:\n]/m.test(chunk.value);
    if (isOutdated && !isRefreshing) void catchUp();
  }
}
