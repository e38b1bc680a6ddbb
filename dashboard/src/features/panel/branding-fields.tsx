// The branding's fields that are more than a text box.

import { Plus, X } from "lucide-react";
import { useState } from "react";
import type { Schemas } from "@/api/panel";
import { branding as messages } from "@/lib/messages/panel-branding";
import { Button, IconButton } from "@/ui/button";
import { TextField } from "@/ui/field";

const LOGO_BYTES_MAX = 64 * 1024;
const LOGO_TYPES = ["image/png", "image/jpeg", "image/webp"];
const LINKS_MAX = 8;
const DEFAULT_ACCENT = "#0b6b5f";

type Link = Schemas["BrandLink"];

/** A typed colour as `#rrggbb`. */
export function colourOf(typed: string): string | undefined {
  const digits = /^#?([0-9a-f]{6}|[0-9a-f]{3})$/.exec(typed.trim().toLowerCase())?.[1];
  return digits && `#${digits.length === 3 ? digits.replace(/./g, "$&$&") : digits}`;
}

export function ColourField({
  value,
  onChange,
}: {
  value: string;
  onChange: (value: string) => void;
}) {
  return (
    <div className="grid grid-cols-[1fr_auto] items-start gap-2">
      <TextField
        label={messages.colour}
        hint={messages.colourHint}
        value={value}
        autoCapitalize="none"
        spellCheck={false}
        onChange={({ target }) => onChange(target.value)}
      />
      <input
        type="color"
        aria-label={messages.pickColour}
        value={colourOf(value) ?? DEFAULT_ACCENT}
        onChange={({ target }) => onChange(target.value)}
        className="mt-6 size-10 cursor-pointer rounded-lg border border-line-strong p-1"
      />
    </div>
  );
}

/** `url` is a data: URL, or empty for no logo. */
export function LogoField({ url, onChange }: { url: string; onChange: (url: string) => void }) {
  const [error, setError] = useState("");
  const choose = (file: File | undefined) => {
    if (!file) return;
    if (!LOGO_TYPES.includes(file.type)) return setError(messages.logoWrongType);
    if (file.size > LOGO_BYTES_MAX) return setError(messages.logoTooLarge);
    setError("");
    const reader = new FileReader();
    reader.onload = () => onChange(String(reader.result));
    reader.onerror = () => setError(messages.logoUnreadable);
    reader.readAsDataURL(file);
  };
  return (
    <div className="flex min-w-0 flex-col gap-3">
      <TextField
        // A new input forgets its file, so that the same one can be chosen after a removal.
        key={String(url === "")}
        type="file"
        accept={LOGO_TYPES.join(",")}
        label={messages.logo}
        hint={messages.logoHint}
        error={error}
        onChange={({ target }) => choose(target.files?.[0])}
        className="cursor-pointer py-2 file:mr-3 file:font-medium file:text-accent"
      />
      {url && (
        <div className="flex items-center gap-3">
          <img src={url} alt={messages.logoPreview} className="size-10 object-contain" />
          <Button onClick={() => onChange("")}>{messages.removeLogo}</Button>
        </div>
      )}
    </div>
  );
}

export function LinksField({
  links,
  onChange,
}: {
  links: Link[];
  onChange: (links: Link[]) => void;
}) {
  const edit = (place: number, more: Partial<Link>) =>
    onChange(links.map((link, at) => (at === place ? { ...link, ...more } : link)));
  return (
    <div className="flex flex-col items-start gap-4">
      {links.map(({ label, url }, place) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a link has no identity but its position.
        <div key={place} className="grid w-full grid-cols-[1fr_auto] items-end gap-2">
          <div className="grid gap-2 sm:grid-cols-[1fr_2fr]">
            <TextField
              label={messages.linkLabel(place + 1)}
              value={label}
              maxLength={32}
              onChange={({ target }) => edit(place, { label: target.value })}
            />
            <TextField
              label={messages.linkUrl(place + 1)}
              value={url}
              inputMode="url"
              autoCapitalize="none"
              onChange={({ target }) => edit(place, { url: target.value })}
            />
          </div>
          <IconButton
            label={messages.removeLink(place + 1)}
            onClick={() => onChange(links.filter((_, at) => at !== place))}
          >
            <X size={17} aria-hidden />
          </IconButton>
        </div>
      ))}
      {links.length < LINKS_MAX && (
        <Button onClick={() => onChange([...links, { label: "", url: "" }])}>
          <Plus size={16} aria-hidden /> {messages.addLink}
        </Button>
      )}
    </div>
  );
}
