import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from "react";

const GAP_PX = 6;
const MARGIN_PX = 12;

/**
 * A button that opens a small panel beside it. Escape closes it, and so does a press or the focus
 * elsewhere. The panel follows its button in the document, so Tab leads into it.
 */
export function Popover({
  label,
  button,
  buttonLabel,
  className,
  children,
}: {
  /** The name of the panel. */
  label: string;
  button: ReactNode;
  /** The name of the button, if its content is not one. */
  buttonLabel?: string;
  className: string;
  children: ReactNode;
}) {
  const [isOpen, setOpen] = useState(false);
  const trigger = useRef<HTMLButtonElement>(null);
  const panel = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!isOpen) return;
    const place = () =>
      trigger.current && panel.current && position(panel.current, trigger.current);
    place();
    panel.current?.querySelector<HTMLElement>("a, input, select")?.focus({ preventScroll: true });
    return listen(["scroll", "resize"], place);
  }, [isOpen]);
  useEffect(() => {
    if (!isOpen) return;
    return listen(["pointerdown", "focusin", "keydown"], (event) => {
      if (event instanceof KeyboardEvent) {
        if (event.key !== "Escape") return;
        // A dialog around it stays open.
        event.preventDefault();
        trigger.current?.focus();
      } else {
        const path = event.composedPath();
        if (path.some((node) => node === trigger.current || node === panel.current)) return;
      }
      setOpen(false);
    });
  }, [isOpen]);
  return (
    <>
      <button
        ref={trigger}
        type="button"
        aria-label={buttonLabel}
        aria-haspopup="dialog"
        aria-expanded={isOpen}
        className={className}
        onClick={() => setOpen(!isOpen)}
      >
        {button}
      </button>
      {isOpen && (
        <div
          ref={panel}
          role="dialog"
          aria-label={label}
          className="fixed z-50 w-max max-w-[calc(100vw-24px)] rounded-lg border border-line-strong bg-surface px-3.5 py-3 text-left text-sm leading-relaxed font-normal whitespace-normal text-ink shadow-lg"
        >
          {children}
        </div>
      )}
    </>
  );
}

/** Below the button, or above it if only that fits, and never beyond the sides of the screen. */
function position(panel: HTMLElement, trigger: HTMLElement): void {
  const { left, width, top, bottom } = trigger.getBoundingClientRect();
  const { offsetWidth, offsetHeight, style } = panel;
  const leftMax = document.body.clientWidth - offsetWidth - MARGIN_PX;
  const above = top - GAP_PX - offsetHeight;
  const isAbove = bottom + GAP_PX + offsetHeight > innerHeight && above > 0;
  style.left = `${Math.max(MARGIN_PX, Math.min(left + (width - offsetWidth) / 2, leftMax))}px`;
  style.top = `${isAbove ? above : bottom + GAP_PX}px`;
}

/** Returns the function that stops listening. */
function listen(types: string[], listener: (event: Event) => void): () => void {
  for (const type of types) addEventListener(type, listener, true);
  return () => {
    for (const type of types) removeEventListener(type, listener, true);
  };
}
