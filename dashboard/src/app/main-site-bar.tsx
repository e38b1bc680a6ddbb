import { useLocation } from "@tanstack/react-router";
import { useLinks } from "@/api/links";
import { prefixOf } from "@/lib/coin";
import { errors } from "@/lib/messages/errors";

/** On a mining-only node, links to the current page on the site that has accounts and settings. */
export function MainSiteBar() {
  const { mainSite } = useLinks();
  const path = useLocation({ select: ({ pathname }) => pathname });
  if (mainSite === null) return null;
  return (
    <p className="bg-accent-soft px-4 py-1.5 text-center text-sm">
      {errors.codes.main_site_required}{" "}
      <a href={mainSite + prefixOf() + path} translate="no" className="link">
        {mainSite.replace(/^https?:\/\//, "")}
      </a>
    </p>
  );
}
