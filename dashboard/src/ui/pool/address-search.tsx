import { useNavigate } from "@tanstack/react-router";
import { ArrowRight } from "lucide-react";
import { type FormEvent, useState } from "react";
import { addressOfUsername, checkAddress, shortAddress } from "@/lib/address";
import { adapter, type Coin, prefixOf } from "@/lib/coin";
import { findForeignAddress } from "@/lib/foreign-address";
import { addresses } from "@/lib/messages";
import { clearAddresses, useRecentAddresses } from "@/lib/recent";
import { Button } from "../button";
import { TextField } from "../field";

/** Opens the page of a valid address or miner's username. Remembers the last five. */
export function AddressSearch({
  prefix,
  coins = [],
  check,
}: {
  prefix: string | undefined;
  coins?: readonly Coin[];
  /** Passes the address to the page instead of opening it. */
  check?: { label: string; button: string; onAddress: (address: string) => void };
}) {
  const [typed, setTyped] = useState("");
  const [problem, setProblem] = useState<string | null>(null);
  const recent = useRecentAddresses();
  const navigate = useNavigate();
  const open = (address: string) =>
    check ? check.onAddress(address) : navigate({ to: "/miner/$address", params: { address } });
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    const text = addressOfUsername(typed);
    const result = checkAddress(text, prefix);
    if (result.ok) return open(result.address);
    const foreign = await findForeignAddress(text, coins);
    if (foreign) location.assign(`${prefixOf(foreign.coin.name)}/miner/${foreign.address}`);
    else setProblem(result.problem);
  };
  return (
    <form onSubmit={submit} noValidate>
      <div className="flex items-end gap-2">
        <div className="min-w-0 flex-1">
          <TextField
            label={check?.label ?? addresses.search}
            value={typed}
            onChange={(event) => {
              setTyped(event.target.value);
              setProblem(null);
            }}
            error={problem}
            placeholder={adapter.placeholder(prefix)}
            spellCheck={false}
            autoComplete="off"
            autoCapitalize="none"
            enterKeyHint="go"
            className="font-mono text-sm"
          />
        </div>
        <Button type="submit" className={problem ? "mb-[1.72rem]" : ""}>
          {check?.button ?? addresses.open} <ArrowRight size={15} aria-hidden />
        </Button>
      </div>
      {recent.length > 0 && (
        <div className="mt-2.5 flex flex-wrap items-center gap-x-3 gap-y-1 text-sm">
          <span className="text-muted">{addresses.recent}</span>
          {recent.map((address) => (
            <button
              key={address}
              type="button"
              title={address}
              translate="no"
              onClick={() => open(address)}
              className="min-h-6 font-mono text-[0.83rem] hover:text-accent hover:underline"
            >
              {shortAddress(address)}
            </button>
          ))}
          <button
            type="button"
            className="min-h-6 text-muted hover:text-ink hover:underline"
            onClick={clearAddresses}
          >
            {addresses.clear}
          </button>
        </div>
      )}
    </form>
  );
}
