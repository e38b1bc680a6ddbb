import { fireEvent, screen } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import monero from "@/coins/monero";
import { adapter, DEFAULT_COIN, selectCoin } from "@/lib/coin";
import { paymentProof as messages } from "@/lib/messages/payment-proof";
import { OF_OWNED, OWNED, SECRET, showOwned } from "@/testing/owner";
import { problem } from "@/testing/render";

const ORIGINAL = adapter;
const [HASH, KEY] = ["ab".repeat(32), "cd".repeat(96)];

afterEach(() => {
  selectCoin(DEFAULT_COIN, ORIGINAL);
});

const item = (id: number, status: string) => ({
  payout: { id, status, reserved_at_ms: id },
  transfer_atomic: "100",
});

test("the owner gets the key of the selected payout, or an error if there is no key", async () => {
  selectCoin(DEFAULT_COIN, monero);
  const items = [item(9, "signed"), item(8, "confirmed"), item(7, "confirmed")];
  const { asked } = showOwned({
    answers: {
      [`${OF_OWNED}/payouts`]: { items, next_before: null },
      [`${OF_OWNED}/payouts/8/proof`]: { payout_id: 8, tx_hash: HASH, tx_key: KEY },
      [`${OF_OWNED}/payouts/7/proof`]: problem(404, "not_found", "no key"),
    },
  });
  const select = await screen.findByLabelText<HTMLSelectElement>(messages.payout);
  const requests = () => asked.filter(({ path }) => path.endsWith("/proof"));
  expect([...select.options].map(({ value }) => value)).toEqual(["", "8", "7"]);
  expect(requests()).toEqual([]);
  fireEvent.change(select, { target: { value: "8" } });
  await screen.findByText(KEY);
  screen.getByText(`check_tx_key ${HASH} ${KEY} ${OWNED}`);
  expect(requests()).toMatchObject([{ authorization: `Bearer ${SECRET}` }]);
  fireEvent.change(select, { target: { value: "7" } });
  await screen.findByText(messages.noKey);
  expect(screen.queryByText(KEY)).toBeNull();
});

test("a coin without transaction keys has no such section", async () => {
  await showOwned().heading();
  expect(screen.queryByText(messages.title)).toBeNull();
});
