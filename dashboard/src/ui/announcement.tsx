/**
 * Matches an HTTP or HTTPS URL in running text. Chinese has no spaces, so full-width punctuation
 * also ends a URL. A final full stop, comma or bracket belongs to the sentence, and is left out.
 */
const URL_PATTERN = /(https?:\/\/[^\s<>"“”«»\u3000-\u303f\uff00-\uffef]*[\p{L}\p{N}/=#_-])/u;

/** The operator's announcement. It is plain text, in which URLs are links. */
export function Announcement({ text }: { text: string }) {
  return (
    <p className="border-b border-line bg-accent-soft px-6 py-2 text-center text-sm [overflow-wrap:anywhere] max-sm:px-3.5">
      {text.split(URL_PATTERN).map((part, at) =>
        at % 2 === 0 ? (
          part
        ) : (
          // biome-ignore lint/suspicious/noArrayIndexKey: the same URL can appear twice.
          <a key={at} href={part} rel="noreferrer" className="underline">
            {part}
          </a>
        ),
      )}
    </p>
  );
}
