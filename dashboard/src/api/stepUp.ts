// The requests that wait for a fresh proof of who the user is. `shell/StepUp.tsx` asks for it.

import { store } from "../shell/store";

/** A recent sign-in is enough for a token, and an identity provider need not state its time. A step-up needs more. */
export type Demand = "recent" | "fresh";

export interface WantedProof {
  demand: Demand;
  /** Tells this question from earlier ones, and from those of other tabs. */
  id: string;
  /** Whether the server refused again after a proof. */
  isRepeated: boolean;
  outcome: Promise<boolean>;
  finish: (isProved: boolean) => void;
}

export const wantedProof = store<WantedProof>();

/** `crypto.randomUUID` is missing on pages without TLS. */
export const randomKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

/** Returns whether the user gave a proof. Requests that are refused at the same time share one question. */
export function askForProof(demand: Demand, isRepeated: boolean): Promise<boolean> {
  const open = wantedProof.get();
  if (open) return open.outcome;
  const id = randomKey();
  let settle: (isProved: boolean) => void;
  const outcome = new Promise<boolean>((resolve) => (settle = resolve));
  const finish = (isProved: boolean) => {
    // A slow proof may arrive after its question was cancelled, and must not answer the next one.
    if (wantedProof.get()?.id === id) wantedProof.set(undefined);
    settle(isProved);
  };
  wantedProof.set({ demand, id, isRepeated, outcome, finish });
  return outcome;
}

export const cancelProof = () => wantedProof.get()?.finish(false);
