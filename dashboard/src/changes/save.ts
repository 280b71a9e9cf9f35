// Saves a change, so that a repetition after a lost response changes nothing again.

import { useMutation } from "@tanstack/react-query";
import { useRef } from "react";
import { problemOf, send } from "../api/client";
import { refresh } from "../api/queries";
import type { ApiRequest } from "../api/requests";
import { randomKey } from "../api/stepUp";

export function useSave<Response>() {
  const attempt = useRef({ request: "", key: "" });
  return useMutation({
    // The request may hold a password.
    gcTime: 0,
    mutationFn({ request, reason }: { request: ApiRequest<Response>; reason?: string }) {
      const text = JSON.stringify([request, reason]);
      if (attempt.current.request !== text) attempt.current = { request: text, key: randomKey() };
      return send(request, { reason, idempotencyKey: attempt.current.key });
    },
    onSettled(_, error) {
      // Only a request whose outcome is unknown is repeated. After any other, the next one is a new change.
      const status = problemOf(error)?.status;
      const isUnknown = status !== undefined && (status === 0 || status >= 500);
      if (!isUnknown) attempt.current.request = "";
      // A refusal may mean that the permissions or the resource are not what the page shows.
      if (error) void refresh();
    },
  });
}

/** Returns the error of the last attempt, unless the user has changed the request since. */
export function errorOf(
  save: Pick<ReturnType<typeof useSave>, "variables" | "error">,
  request: ApiRequest | undefined,
) {
  return JSON.stringify(save.variables?.request) === JSON.stringify(request) ? save.error : null;
}
