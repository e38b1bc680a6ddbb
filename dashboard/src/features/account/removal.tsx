import { useQuery } from "@tanstack/react-query";
import { previewRemoval } from "@/api/account";
import { PRIVATE } from "@/api/privacy";
import { securing as messages } from "@/lib/messages/securing";
import { Note, Warning } from "@/ui/form";
import { PartList, providersOf } from "./effects";

/** What ends with an address, or without one, with the account. */
export default function RemovalPreview({ address }: { address?: string }) {
  const { data, error } = useQuery({
    // Not under "account", whose queries are fetched again once the removal is done.
    queryKey: ["removal", address],
    changesWith: "nothing",
    meta: PRIVATE,
    queryFn: () => previewRemoval(address),
    retry: false,
    gcTime: 0,
  });
  if (error) return <Note>{error.message}</Note>;
  if (!data) return <span className="skeleton h-16" />;
  const { removed } = data;
  const providers = providersOf(removed);
  const endsCommissions = address !== undefined && removed.some(({ kind }) => kind === "payee");
  return (
    <div role="status" className="flex flex-col gap-3 text-sm [overflow-wrap:anywhere]">
      <PartList
        title={messages.removed}
        parts={removed.filter(({ kind }) => kind !== "gateway_payments")}
      />
      {providers && <Warning>{messages.gatewaysEnd(providers)}</Warning>}
      {endsCommissions && <Warning>{messages.commissionsEnd}</Warning>}
    </div>
  );
}
