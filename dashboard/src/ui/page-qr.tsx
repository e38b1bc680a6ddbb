import { QrCode as QrIcon } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { qr } from "@/lib/messages";
import { preloadable } from "@/lib/preload";
import { Button } from "./button";
import { Dialog } from "./dialog";

const QrCode = lazy(preloadable(() => import("./qr")));

/** A page's URL as a QR code. */
export function PageQr({ url, label = qr.show }: { url: string; label?: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button onClick={() => setOpen(true)}>
        <QrIcon size={16} aria-hidden /> {label}
      </Button>
      <Dialog open={isOpen} onClose={() => setOpen(false)} title={qr.title}>
        <div className="mx-auto max-w-64 pb-3">
          <Suspense fallback={<span className="skeleton aspect-square w-full" />}>
            <QrCode text={url} label={qr.show} />
          </Suspense>
        </div>
      </Dialog>
    </>
  );
}
