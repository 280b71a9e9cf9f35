// The steps before an application exists. Nothing is created until the last step is confirmed.

import { useEffect, useState } from "react";
import type { Schema } from "../../api/types";
import { useForm } from "../../components/form";
import { ChooseRoles } from "./ChooseRoles";
import { ChooseUsers } from "./ChooseUsers";
import { Describe, FIRST_KIND } from "./Describe";
import { type Step, Steps } from "./Steps";

export function NewApplication() {
  const [step, setStep] = useState<Step>("describe");
  const form = useForm(["name"], FIRST_KIND);
  const [draft, setDraft] = useState<Schema<"ApplicationDraft">>();
  // The button that had the focus is gone with its step.
  useEffect(() => {
    if (step !== "describe") document.querySelector("main")?.focus();
  }, [step]);
  const toRoles = (proposed: Schema<"ApplicationDraft">) => {
    if (proposed.catalog_file !== draft?.catalog_file) setDraft(proposed);
    setStep("roles");
  };
  return (
    <>
      <Steps current={step} />
      {step === "describe" && <Describe form={form} onNext={toRoles} />}
      {step === "roles" && draft && (
        <ChooseRoles
          draft={draft}
          onChange={setDraft}
          onNext={() => setStep("users")}
          onBack={() => setStep("describe")}
        />
      )}
      {step === "users" && draft && <ChooseUsers draft={draft} onBack={() => setStep("roles")} />}
    </>
  );
}
