// Sends a signed-in user back to the application whose gateway sent them here.

import { useMutation } from "@tanstack/react-query";
import { useEffect } from "react";
import { send } from "../../api/client";
import { post } from "../../api/requests";
import { ErrorText, Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { split } from "../../shell/history";
import { Entry } from "./Entry";

export const GATEWAY_PATH = "/gateway";
const KEY = "charter.gateway-request";

/** Moves the gateway's request out of the address, which has to be short to come back from the identity provider. */
export function keepGatewayRequest() {
  const { path, parameters } = split(location.hash.slice(1));
  if (path !== GATEWAY_PATH || parameters.request === undefined) return;
  sessionStorage.setItem(KEY, parameters.request);
  history.replaceState(null, "", `#${GATEWAY_PATH}`);
}

export function OpenApplication() {
  const { mutate, error } = useMutation({
    mutationFn: () => send(post("/gateway/sign-in", { body: { request: sessionStorage.getItem(KEY) ?? "" } })),
    onSuccess: ({ response }) => location.replace(response.location),
    gcTime: 0,
  });
  useEffect(() => mutate(), [mutate]);
  if (!error) return <Loading />;
  return (
    <Entry title={t("The application can't be opened")}>
      <Note icon="warn" alert>
        <ErrorText error={error} />
      </Note>
    </Entry>
  );
}
