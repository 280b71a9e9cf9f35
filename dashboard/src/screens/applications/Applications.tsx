// Everything that asks Charter or brings permissions: applications, modules and services.

import { Heading } from "../../components/layout";
import { t } from "../../i18n/texts";
import { Link, useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Gate } from "../../shell/Gate";
import { Services } from "../people/Users";
import { Catalog } from "./Catalog";
import { Integrations } from "./Integrations";
import { Modules } from "./Modules";

export function Applications() {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  // The search leads here with `install`, for the first module.
  const [{ install }] = useAddress();
  const showsModules = !isPast && caller.can("core.module.read");
  const showsServices = caller.canRead("core.user.read");
  return (
    <Gate permission={showsModules || showsServices ? undefined : "core.permission.read"}>
      <Heading title={t("Applications")}>
        {caller.administrator && !isPast && (
          <Link className="btn btn--main" to="/applications/new">
            {t("Add your application")}
          </Link>
        )}
      </Heading>
      {isPast && <p className="hint">{t("Applications are listed only for the present.")}</p>}
      {showsModules && <Integrations />}
      {showsModules && (caller.uses("modules") || !!install) && <Modules />}
      {showsServices && <Services />}
      {caller.canRead("core.permission.read") && <Catalog />}
    </Gate>
  );
}
