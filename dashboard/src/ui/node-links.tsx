import { useLocation } from "@tanstack/react-router";
import { prefixOf } from "@/lib/coin";
import { common } from "@/lib/messages";
import { cx } from "./cx";

/** Links to the current page at each of the origins. */
export function NodeLinks({ origins, className }: { origins: string[]; className: string }) {
  // Without the fragment, which can hold the secret of a link.
  const path = useLocation({ select: ({ pathname, searchStr }) => pathname + searchStr });
  return (
    <p className={cx("flex flex-wrap gap-x-4 gap-y-2", className)}>
      <span>{common.nodeDown.others}</span>
      {origins.map((origin) => (
        <a key={origin} href={origin + prefixOf() + path} translate="no" className="link">
          {new URL(origin).host}
        </a>
      ))}
    </p>
  );
}
