import { ChevronRight } from "lucide-react";
import type { ReactNode } from "react";

/** Detail that most readers do not need, folded under its title. */
export function Disclosure({
  title,
  isOpen = false,
  className,
  children,
}: {
  title: ReactNode;
  /** Whether it starts unfolded. */
  isOpen?: boolean;
  className?: string;
  children: ReactNode;
}) {
  return (
    <details open={isOpen} className={className}>
      <summary className="flex min-h-9 w-fit list-none items-center gap-1.5 text-sm font-medium text-muted hover:text-ink [&::-webkit-details-marker]:hidden">
        <ChevronRight size={15} aria-hidden className="shrink-0 [[open]>summary>&]:rotate-90" />
        {title}
      </summary>
      <div className="pt-1.5">{children}</div>
    </details>
  );
}
