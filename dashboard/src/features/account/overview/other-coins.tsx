import { useQuery } from "@tanstack/react-query";
import { accountQuery } from "@/api/account";
import { useCoins } from "@/api/coins";
import { coin, samePageIn } from "@/lib/coin";
import { overview as messages } from "@/lib/messages/overview";

/** The figures of different coins are never added, so each has an overview of its own. */
export function OtherCoins() {
  const coins = useCoins();
  const names = useQuery(accountQuery).data?.coins.filter((name) => name !== coin.name) ?? [];
  if (names.length === 0) return null;
  return (
    <p className="flex flex-wrap gap-x-3 text-muted">
      {messages.otherCoins}
      {names.map((name) => (
        <a key={name} href={samePageIn(name) + location.hash} translate="no" className="link">
          {coins.find((known) => known.name === name)?.display_name ?? name}
        </a>
      ))}
    </p>
  );
}
