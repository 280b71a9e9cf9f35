// What a new service needs before its program can check access: the permission, a token and a call.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { User } from "../../api/types";
import { Change } from "../../changes/Change";
import { Copy } from "../../components/Copy";
import { Option, Section } from "../../components/layout";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { quotedServerUrl } from "../applications/connection";
import { NewToken } from "./Tokens";

const CHECK_OTHERS = "core.decision.read";

export function ConnectService({ user }: { user: User }) {
  const caller = useCaller();
  const applications = useRead(get("/integrations")).data?.items;
  const decision = useRead(post("/check", { body: { user: user.id, permission: CHECK_OTHERS } })).data;
  if (!decision || !applications || applications.some((it) => it.service.id === user.id)) return null;
  const question = JSON.stringify({ user: caller.user.username, permission: "core.folder.read" });
  const call = [
    `curl -sS ${quotedServerUrl()}/api/v1/check -H "Authorization: Bearer $SERVICE_TOKEN" \\`,
    `  -H 'Content-Type: application/json' -d '${question}'`,
  ];
  const label = t("Let it check access");
  return (
    <Section title={t("If its program checks access")}>
      <ul className="options">
        <Option
          title={t("Permission")}
          about={
            decision.allowed
              ? t("It may check what other users may do.")
              : t("It needs a permission to check what other users may do.")
          }
        >
          {!decision.allowed && (
            <Change
              label={label}
              title={label}
              done={t("It may check what other users may do.")}
              request={() =>
                post("/grants", { body: { subject: `user:${user.id}`, permissions: [CHECK_OTHERS], scope: "global" } })
              }
            />
          )}
        </Option>
        <Option
          title={t("Token")}
          about={t(
            "Put it into the variable SERVICE_TOKEN, and run this. For an object, add “object” with its type:id.",
          )}
        >
          <NewToken user={user} />
        </Option>
      </ul>
      <Copy label={t("Example")} text={call.join("\n")} />
    </Section>
  );
}
