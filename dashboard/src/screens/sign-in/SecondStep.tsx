// The sign-in after a right password, for an account with a second factor.

import { useMutation } from "@tanstack/react-query";
import { useEffect } from "react";
import { read, send } from "../../api/client";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { ErrorText, Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { ProofForm } from "../factors/ProofForm";
import { Entry } from "./Entry";

export interface FirstStep {
  username: string;
  password: string;
}

interface SecondStepProps {
  first: FirstStep;
  onDone: (session: Schema<"SessionStarted">) => unknown;
  onBack: () => void;
}

export function SecondStep({ first, onDone, onBack }: SecondStepProps) {
  const challenge = () => read(post("/session/challenge", { body: first }));
  // No query, because the cache would keep the password.
  const { mutate: begin, data: options, error } = useMutation({ gcTime: 0, mutationFn: challenge });
  useEffect(() => begin(), [begin]);
  const prove = async (proof: Schema<"Proof">) => {
    const { response } = await send(post("/session", { body: { ...first, proof, cookie: true } }));
    await onDone(response);
  };
  return (
    <Entry title={t("Your second factor")} intro={t("You sign in as {username}.", { username: first.username })}>
      {options && <ProofForm options={options} renew={challenge} prove={prove} />}
      {error && (
        <Note icon="warn" alert>
          <ErrorText error={error} />
        </Note>
      )}
      {!options && !error && <Loading />}
      <button className="btn btn--bare" onClick={onBack}>
        {t("Back to sign-in")}
      </button>
    </Entry>
  );
}
