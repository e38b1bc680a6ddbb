import { useHasAccounts } from "@/api/service";
import { shortAddress } from "@/lib/address";
import { addresses, miner } from "@/lib/messages";
import { useTitle } from "@/lib/title";
import { CopyButton } from "@/ui/copy";
import { PageQr } from "@/ui/page-qr";
import { AlertLink } from "@/ui/pool/alert-link";

/** `isKnown` if the address has mined here; an account cannot track any other. */
export function MinerHeader({ address, isKnown = false }: { address: string; isKnown?: boolean }) {
  const hasAccounts = useHasAccounts();
  const short = shortAddress(address);
  useTitle(short);
  return (
    <header className="flex min-h-10 items-center justify-between gap-3 md:flex-wrap">
      <h1 className="flex min-w-0 items-center gap-2">
        <span className="sr-only">{miner.title("")}</span>
        <span
          title={address}
          translate="no"
          className="min-w-0 font-mono text-[1.1rem] font-semibold [overflow-wrap:anywhere] max-md:hidden"
        >
          {address}
        </span>
        <span
          title={address}
          aria-hidden
          translate="no"
          className="truncate font-mono text-[1.15rem] font-semibold md:hidden"
        >
          {short}
        </span>
        <CopyButton text={address} label={addresses.copy} />
      </h1>
      {/* It takes the remaining space, so that its edges stay where they are when a button appears. */}
      <div className="flex min-h-10 shrink-0 grow justify-end gap-2 md:min-w-72">
        {hasAccounts && isKnown && <AlertLink address={address} />}
        {/* A phone has no room for both, and has the page open already. */}
        <div className="max-sm:hidden">
          <PageQr url={location.href} />
        </div>
      </div>
    </header>
  );
}
