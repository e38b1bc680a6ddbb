import { fireEvent, screen, waitFor } from "@testing-library/react";
import type { ReactNode } from "react";
import { expect, test } from "vitest";
import { previewOf, renderPanel, set, submit } from "@/testing/panel";
import { recorded } from "@/testing/recorded";
import type { MockResponses } from "@/testing/render";
import vectors from "../../../../node/coins/xelis/chain/testdata/addresses.json";
import { Audit } from "./audit";
import { AdjustButton, MoveButton } from "./funds";
import { Money } from "./money";
import { Strays } from "./strays";

const MINER = vectors.integrated[0]?.address ?? "";

/** Renders for an owner, and returns a function that submits the dialog and gives the request. */
function renderAsOwner(element: ReactNode, responses: MockResponses = {}) {
  const { requests } = renderPanel(element, {
    "POST /admin/v1/": { change: "funds_moved", title: "Funds moved" },
    ...responses,
  });
  return async () => {
    await submit();
    await screen.findByText("Funds moved", { selector: "[role=status] *" });
    return requests.findLast(({ method, path }) => method === "POST" && !path.endsWith("/preview"))
      ?.body;
  };
}

/** A move's button is disabled until the panel knows the move's number. */
async function openMove(label: string) {
  const button = await screen.findByText<HTMLButtonElement>(label);
  await waitFor(() => expect(button.disabled).toBe(false));
  fireEvent.click(button);
}

test("the finance page lists how the ledger differs from the wallet", async () => {
  const detail = "shortfall: the wallet holds 30 XEL less than the ledger's accounts";
  const differences = [{ kind: "shortfall", amount_atomic: "3000000000", hash: null, detail }];
  renderAsOwner(<Money />, { "/admin/v1/accounts": { accounts: [], reserve: null, differences } });
  await screen.findByText(detail);
});

test("a deposit is to be recorded, not repaired", async () => {
  const differences = [{ kind: "surplus", amount_atomic: "5", hash: null, detail: "surplus" }];
  renderAsOwner(<Money />, { "/admin/v1/accounts": { accounts: [], reserve: null, differences } });
  await screen.findByText(/record it with Move funds/);
  expect(screen.queryByText(/payout reconcile/)).toBeNull();
});

test("a reserve is not called safe before a block reward is known", async () => {
  const figures = { held_atomic: "5", required_atomic: "0", ruin_per_million: 0 };
  const reserve = { level: "safe", is_income_unknown: true, ...figures };
  renderAsOwner(<Money />, { "/admin/v1/accounts": { accounts: [], reserve, differences: [] } });
  expect(await screen.findAllByText("Not known yet")).toHaveLength(3);
  expect(screen.queryByText("Safe")).toBeNull();
});

test("the finance page lists a move that waits, and confirms it by its index", async () => {
  const entry = { ...recorded("/admin/v1/changes").items[0], index: 41, change: "funds_moved" };
  const waiting_moves = [{ entry, text: "the next bonus", amount_atomic: "0", until_ms: 1 }];
  const send = renderAsOwner(<Money />, { "/admin/v1/status": { waiting_moves } });
  await screen.findByText("the next bonus");
  screen.getByText("Reverse");
  fireEvent.click(screen.getByText("Confirm"));
  expect(await send()).toEqual({ index: 41, reason: "checked" });
});

test("the finance page shows what the providers charged", async () => {
  const provider_fees = [
    { month: "2026-11", provider: "paypal", amount: "12.25", currency: "USD" },
    { month: "2026-11", provider: "stripe", amount: "0.00", currency: "USD" },
  ];
  renderAsOwner(<Money />, { "/admin/v1/accounts": { accounts: [], provider_fees } });
  await screen.findByText("12.25 USD");
  screen.getByText("Billed separately by Stripe");
});

test("a deposit is checked against the wallet unless the box is ticked for it", async () => {
  const send = renderAsOwner(<MoveButton />);
  await openMove("Move funds");
  set("From", "deposits");
  fireEvent.click(screen.getByLabelText("Skip the wallet balance check"));
  set("From", "reserve");
  set("From", "deposits");
  set("Amount (XEL)", "2");
  expect(await send()).toMatchObject({ from: "deposits", to: "reserve", is_forced: false });
});

test("a debit moves from the miner's balance, and into debt only when allowed", async () => {
  const send = renderAsOwner(<AdjustButton address={MINER} />, {
    "/admin/v1/fees": { next_move: 3 },
    "POST /admin/v1/funds/move/preview": ({ body }: { body: unknown }) =>
      previewOf({ effects: [`Moves ${(body as { amount_atomic: string }).amount_atomic}`] }),
  });
  await openMove("Adjust balance");
  set("Adjustment", "debit");
  set("To", "reserve");
  set("Amount (XEL)", "0,5");
  await screen.findByText("Moves 50000000");
  fireEvent.click(screen.getByLabelText("Record what has already left as debt"));
  expect(await send()).toEqual({
    from: "mature",
    to: "reserve",
    miner: MINER,
    amount_atomic: "50000000",
    is_forced: true,
    number: 3,
    reason: "checked",
  });
});

test("the audit log offers to reverse only the moves that are not reversed yet", async () => {
  const move = { change: "funds_moved", author: "owner", reason: "pot", time_ms: 0 };
  const items = [
    { ...move, index: 9, details: ["2 XEL from Deposits to Bonus pool"] },
    { ...move, index: 7, details: ["5 XEL from Deposits to Bonus pool"], reversed_at_index: 8 },
  ];
  const send = renderAsOwner(<Audit />, { "/admin/v1/changes": { items } });
  await screen.findByText("Reversed");
  fireEvent.click(screen.getByText("Reverse"));
  expect(await send()).toEqual({ index: 9, reason: "checked" });
});

test("the audit log shows the node's own words, with each amount on one line", async () => {
  const [entry] = recorded("/admin/v1/changes").items;
  const details = ["0.4343 XEL from PPLNS fee balance to Bonus pool"];
  const items = [{ ...entry, title: "A newer kind", details }];
  renderAsOwner(<Audit />, { "/admin/v1/changes": { items } });
  await screen.findByText("A newer kind");
  const amount = screen.getByText("0.4343 XEL");
  expect([amount.className, amount.closest("p")?.textContent]).toEqual([
    "whitespace-nowrap",
    ...details,
  ]);
});

test("a stray block shows who would be credited before it is distributed", async () => {
  const hash = "ab".repeat(32);
  const send = renderAsOwner(<Strays />, {
    "/admin/v1/blocks/stray": { blocks: [{ hash, height: 5, amount_atomic: "300000000" }] },
    "GET /admin/v1/blocks/distribution": {
      mined_at_ms: 0,
      weights_at_ms: 0,
      miners: 1,
      credited_atomic: "297000000",
      repaid_atomic: "50000000",
      parts: [{ miner: MINER, amount_atomic: "297000000", already_paid_atomic: "100000000" }],
    },
    "POST /admin/v1/blocks/distribution": { change: "funds_moved", title: "Funds moved" },
  });
  fireEvent.click(await screen.findByText("Distribute"));
  await screen.findByTitle(MINER);
  await screen.findByText(/^1(\.0+)? XEL of this was already paid before the restore/);
  await screen.findByText("Paid to other addresses before the restore");
  expect(await send()).toMatchObject({ hash, scheme: null, miner: null, is_forced: false });
});

test("one confirmation distributes the previewed stray blocks, and no others", async () => {
  const [first, second, late] = ["ab", "cd", "ef"].map((byte) => byte.repeat(32));
  const previewed = [
    { hash: second, weights_block_number: 7 },
    { hash: first, weights_block_number: 0 },
  ];
  const { posted } = renderPanel(<Strays />, {
    "/admin/v1/blocks/stray/plan": {
      blocks: previewed,
      scheme: "pps",
      remaining: 0,
      amount_atomic: "600000000",
      miners: 1,
      credited_atomic: "594000000",
      repaid_atomic: "0",
      parts: [{ miner: MINER, amount_atomic: "594000000", already_paid_atomic: "0" }],
    },
    "/admin/v1/blocks/stray": {
      unacknowledged: 3,
      blocks: [first, second, late].map((hash) => ({ hash, height: 5, amount_atomic: "3" })),
    },
    "POST /admin/v1/blocks/distribution": { change: "funds_moved", title: "Funds moved" },
  });
  fireEvent.click(await screen.findByText("Distribute all"));
  await screen.findByText("Reward of 2 blocks");
  screen.getByText("PPS", { selector: "dd" });
  await submit();
  await screen.findByText("Funds moved", { selector: "[role=status] *" });
  expect(posted("/blocks/distribution")).toEqual(
    previewed.map((block) => ({ ...block, scheme: null, is_forced: false, reason: "checked" })),
  );
});
