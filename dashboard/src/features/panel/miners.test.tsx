import { screen, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { formatAmount } from "@/lib/amount";
import { renderPanel } from "@/testing/panel";
import { RECORDED, recorded } from "@/testing/recorded";
import { fundsOf } from "@/ui/pool/funds";
import { Miners } from "./miners";

test("a miner's page has the site's figures, its payouts and a link to the site", async () => {
  const path = `/panel?id=${RECORDED.address}`;
  const responses = { [`/admin/v1/miners/${RECORDED.address}/workers`]: { items: [] } };
  renderPanel(<Miners />, responses, { path, operator: { site_url: "https://pool.example" } });
  const funds = within(await screen.findByRole("region", { name: "Funds" }));
  const { atomic } = fundsOf([recorded("/api/v1/miners/{address}")]);
  for (const [name, amount] of [
    ["Confirming", atomic.confirming],
    ["Ready", atomic.ready],
    ["Sending", atomic.sending],
    ["Total paid", atomic.paid],
  ] as const) {
    const shown = funds.getByText(name).nextElementSibling?.textContent;
    expect(shown).toBe(`${formatAmount(amount, { isPadded: true })} XEL`);
  }
  funds.getByText(String(recorded("/admin/v1/miners/{address}").funds?.next_payout.text));
  expect(funds.getByRole("link").getAttribute("href")).toBe(
    `https://pool.example/miner/${RECORDED.address}`,
  );
  const payouts = recorded("/api/v1/miners/{address}/payouts").items;
  const hash = payouts.find(({ payout }) => payout.tx_hash)?.payout.tx_hash;
  within(screen.getByRole("region", { name: "Recent payouts" })).getByText(String(hash));
});
