// Hides a page with unsaved work behind the sign-in. The page stays as it is, for the same user to continue.

import { type ReactNode, useEffect, useState } from "react";
import { Dialog, Modal, ModalOverlay } from "react-aria-components";
import { refresh } from "../api/queries";
import { t } from "../i18n/texts";
import { leaveGuard } from "./history";

export function SignInCover({ children }: { children: ReactNode }) {
  const [title] = useState(document.title);
  useEffect(() => {
    // The page can't ask whether to leave it while it is hidden.
    const guardOfPage = leaveGuard.get();
    const stay = () => true;
    leaveGuard.set(stay);
    return () => {
      if (leaveGuard.get() === stay) leaveGuard.set(guardOfPage);
      document.title = title;
      void refresh();
    };
  }, [title]);
  return (
    <ModalOverlay className="cover" isOpen isKeyboardDismissDisabled>
      <Modal>
        <Dialog aria-label={t("Sign in")}>
          {/* The shortcuts of the hidden page must not act. */}
          <div onKeyDown={(event) => event.key === "Tab" || event.stopPropagation()}>{children}</div>
        </Dialog>
      </Modal>
    </ModalOverlay>
  );
}
