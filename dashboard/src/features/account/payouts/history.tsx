import { useInfiniteQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { type Sale, salesQuery } from "@/api/account-sales";
import { useLinks } from "@/api/links";
import { type MinerSale, minerSalesQuery } from "@/api/miner";
import { minerPayoutsQuery } from "@/api/queries";
import { miner } from "@/lib/messages";
import { overview } from "@/lib/messages/overview";
import { sales as messages } from "@/lib/messages/sales";
import { formatMoney, isUnpaid } from "@/lib/sale";
import { Empty, Panel } from "@/ui/panel";
import { PayoutHistory } from "@/ui/pool/payout-history";
import { byYear, CsvLinks } from "@/widgets/csv-links";

/** Every payout of an address. Only its owner gets the receipts of payments through a gateway. */
export function HistoryPanel({ address, isOwned }: { address: string; isOwned: boolean }) {
  const payouts = useInfiniteQuery(minerPayoutsQuery(address));
  const receipts = useInfiniteQuery({ ...salesQuery(address), enabled: isOwned });
  const sales = useInfiniteQuery({ ...minerSalesQuery(address), enabled: !isOwned });
  return (
    <Panel title={messages.history} flush>
      <PayoutHistory<Sale | MinerSale>
        payouts={payouts}
        sales={isOwned ? receipts : sales}
        explorer={useLinks().transaction}
        saleDetail={(sale) => "net" in sale && <ReceiptLink {...sale} />}
        empty={<Empty title={overview.noPayouts}>{overview.noPayoutsText}</Empty>}
      />
      {isOwned && Boolean(receipts.data?.pages[0]?.items.length) && (
        <CsvLinks
          root="/api/v1/account/addresses"
          address={address}
          files={byYear("tax.csv", miner.csv.tax)}
        />
      )}
    </Panel>
  );
}

function ReceiptLink({ id, net, currency, status }: Sale) {
  return (
    <>
      {!isUnpaid({ status }) && <span className="max-sm:hidden">{formatMoney(net, currency)}</span>}
      <Link to="/account/payouts" search={{ sale: id }} className="link">
        {messages.receipt.title(id)}
      </Link>
    </>
  );
}
