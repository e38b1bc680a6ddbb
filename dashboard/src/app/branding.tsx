import { useLayoutEffect } from "react";
import { useBranding } from "@/api/branding";
import { common } from "@/lib/messages";
import { setPoolName } from "@/lib/title";
import { Announcement } from "@/ui/announcement";

/** Applies the branding to what is outside React: the title, the tab's icon and the colours. */
export function DocumentBranding() {
  const { name, palette, logo_path } = useBranding();
  useLayoutEffect(() => {
    setPoolName(name);
    return () => setPoolName(common.poolName);
  }, [name]);
  useLayoutEffect(() => {
    if (!palette) return;
    // The content security policy forbids inline styles, but allows these calls.
    const { style } = document.documentElement;
    const colours = Object.entries(palette).flatMap(([theme, { accent, soft }]) => [
      [`--brand-${theme}`, accent] as const,
      [`--brand-soft-${theme}`, soft] as const,
    ]);
    for (const [property, colour] of colours) style.setProperty(property, colour);
    return () => {
      for (const [property] of colours) style.removeProperty(property);
    };
  }, [palette]);
  useLayoutEffect(() => {
    const standard = document.querySelector('link[rel="icon"]');
    if (!logo_path || !standard) return;
    const icon = Object.assign(document.createElement("link"), { rel: "icon", href: logo_path });
    standard.replaceWith(icon);
    return () => icon.replaceWith(standard);
  }, [logo_path]);
  return null;
}

export function AnnouncementBanner() {
  const { announcement } = useBranding();
  if (!announcement) return null;
  return (
    <aside aria-label={common.announcement}>
      <Announcement text={announcement} />
    </aside>
  );
}
