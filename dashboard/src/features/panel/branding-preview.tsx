// A miniature of the home page with the branding that is being edited.

import type { CSSProperties } from "react";
import type { Schemas } from "@/api/panel";
import { branding as messages } from "@/lib/messages/panel-branding";
import { Announcement } from "@/ui/announcement";
import { buttonClass } from "@/ui/button";
import { Logo } from "@/ui/logo";
import { Panel } from "@/ui/panel";
import { colourOf } from "./branding-fields";

type Values = Omit<Schemas["BrandingSettings"], "terms">;

export function Preview({ name, logo_url, accent_colour, headline, announcement, links }: Values) {
  const pool = name.trim() || messages.preview.name;
  return (
    <Panel title={messages.preview.title} note={messages.preview.note}>
      <div
        style={paletteOf(colourOf(accent_colour))}
        className="overflow-hidden rounded-lg border border-line bg-ground [overflow-wrap:anywhere]"
      >
        <p className="flex items-center gap-2.5 border-b border-line bg-surface px-4 py-2.5 font-semibold">
          <Logo src={logo_url} /> {pool}
        </p>
        {announcement.trim() && <Announcement text={announcement} />}
        <div className="px-4 py-6">
          <p className="mb-3 text-[1.35rem] leading-tight font-semibold tracking-tight">
            {headline.trim() || messages.preview.headline(pool)}
          </p>
          <span className={buttonClass("primary")}>{messages.preview.start}</span>
        </div>
        <p className="border-t border-line px-4 py-2 text-sm text-muted empty:hidden">
          {links.flatMap(({ label }) => label.trim() || []).join(" · ")}
        </p>
      </div>
    </Panel>
  );
}

/** Approximates the node's palette, which darkens or lightens the colour until text is readable. */
function paletteOf(colour: string | undefined): CSSProperties | undefined {
  if (!colour) return undefined;
  const limited = (lightness: string) => `oklch(from ${colour} ${lightness} c h)`;
  const accent = `light-dark(${limited("min(l, 0.5)")}, ${limited("max(l, 0.72)")})`;
  // The oldest supported browsers have neither function, and the build does not lower inline styles.
  const mixed = `color-mix(in srgb, ${colour} 65%, var(--ink))`;
  return {
    "--accent": globalThis.CSS?.supports("color", accent) ? accent : mixed,
    "--accent-soft": `color-mix(in srgb, ${colour} 14%, var(--surface))`,
  } as CSSProperties;
}
