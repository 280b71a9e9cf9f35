// The frame of all dialogs. It keeps the focus inside, closes with Escape, and gives the focus back.

import type { ReactNode } from "react";
import { Dialog as AriaDialog, Heading, Modal, ModalOverlay } from "react-aria-components";
import { Copy } from "../components/Copy";
import { t } from "../i18n/texts";
import { dialog } from "./feedback";

export const closeDialog = () => dialog.set(undefined);

export function Dialog({
  title,
  isAlert,
  isLocked,
  isWide,
  isOnTop,
  onClose = closeDialog,
  children,
}: {
  title: string;
  isAlert?: boolean;
  isLocked?: boolean;
  isWide?: boolean;
  /** Whether it is above the open dialog, which it leaves as it is. */
  isOnTop?: boolean;
  onClose?: () => void;
  children: ReactNode;
}) {
  return (
    <ModalOverlay
      className={isOnTop ? "overlay overlay--top" : "overlay"}
      isOpen
      isKeyboardDismissDisabled={isLocked}
      onOpenChange={onClose}
    >
      <Modal className={isWide ? "modal modal--wide" : "modal"}>
        <AriaDialog role={isAlert ? "alertdialog" : "dialog"}>
          <Heading slot="title">{title}</Heading>
          {children}
        </AriaDialog>
      </Modal>
    </ModalOverlay>
  );
}

export interface Secret {
  label: string;
  text: string;
  about: ReactNode;
}

/** Shows a secret until the user says that they have it. */
export function ShownOnce({ label, text, about, onDone = closeDialog }: Secret & { onDone?: () => void }) {
  return (
    <>
      <p>{about}</p>
      <p>
        <strong className="marked">{t("It is shown only now.")}</strong>
      </p>
      <Copy label={label} text={text} />
      <p className="actions">
        <button className="btn btn--main" autoFocus onClick={onDone}>
          {t("I have copied it")}
        </button>
      </p>
    </>
  );
}
