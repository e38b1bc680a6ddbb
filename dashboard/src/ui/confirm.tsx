import type { ReactNode } from "react";
import { common } from "@/lib/messages";
import { Button } from "./button";
import { Dialog } from "./dialog";

/** A confirmation dialog for disruptive actions. */
export function Confirm({
  isOpen,
  title,
  act,
  children,
  onClose,
  onConfirm,
}: {
  isOpen: boolean;
  title: string;
  /** The label of the confirm button. */
  act: string;
  children: ReactNode;
  onClose: () => void;
  onConfirm: () => void;
}) {
  return (
    <Dialog open={isOpen} onClose={onClose} title={title}>
      <p>{children}</p>
      <div className="mt-4 flex flex-wrap justify-end gap-2">
        <Button onClick={onClose}>{common.cancel}</Button>
        <Button
          kind="primary"
          onClick={() => {
            onClose();
            onConfirm();
          }}
        >
          {act}
        </Button>
      </div>
    </Dialog>
  );
}
