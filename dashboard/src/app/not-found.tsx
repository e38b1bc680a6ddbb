import { Link } from "@tanstack/react-router";
import { useCoins } from "@/api/coins";
import { coin, prefixOf, splitPath } from "@/lib/coin";
import { common, coins as messages } from "@/lib/messages";
import { CoinList } from "@/ui/coins";
import { Empty } from "@/ui/panel";

export function NotFound() {
  const coins = useCoins();
  const isUnknownCoin = splitPath(location.pathname).name !== coin.name;
  return (
    <div className="panel">
      <Empty title={common.notFound.title} isPage>
        <p className="mb-3">{isUnknownCoin ? messages.unknown : common.notFound.text}</p>
        {isUnknownCoin ? (
          <CoinList coins={coins} hrefOf={(name) => `${prefixOf(name)}/`} />
        ) : (
          <p>
            <Link to="/" className="link">
              {common.notFound.home}
            </Link>
          </p>
        )}
      </Empty>
    </div>
  );
}
