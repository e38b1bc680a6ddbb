import { ExternalLink } from "lucide-react";
import { hashes } from "@/lib/messages";
import { CopyButton } from "../copy";

/**
 * A shortened block or transaction hash with a copy button, and an explorer link if there is one.
 * A phone has room only for its beginning.
 */
export function Hash({
  hash,
  url,
  kind,
}: {
  hash: string;
  url: string | null;
  kind: "block" | "transaction";
}) {
  const short = (
    <span>
      {hash.slice(0, 8)}…<span className="max-sm:hidden">{hash.slice(-6)}</span>
    </span>
  );
  return (
    <span className="inline-flex items-center gap-1">
      {url ? (
        <a
          href={url}
          target="_blank"
          rel="noreferrer"
          title={hash}
          translate="no"
          className="link inline-flex items-center gap-1 font-mono text-[0.86rem]"
        >
          {short}
          <ExternalLink size={13} aria-label={hashes.explorer} />
        </a>
      ) : (
        <span title={hash} translate="no" className="font-mono text-[0.86rem]">
          {short}
        </span>
      )}
      <CopyButton text={hash} label={hashes.copy[kind]} className="-my-1 size-7" />
    </span>
  );
}
