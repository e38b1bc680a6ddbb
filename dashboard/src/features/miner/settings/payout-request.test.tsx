import { fireEvent } from "@testing-library/react";
import { expect, test } from "vitest";
import { OF_OWNED, SECRET, sectionOf, settingsOf, showOwned } from "@/testing/owner";

const TITLE = "Request a payout";
const TERMS = {
  state: "available",
  balance_atomic: "7260000",
  minimum_atomic: "300000",
  fee_atomic: "30000",
  remainder_atomic: "13500",
  fee_max_atomic: "726000",
  next_at_ms: null,
} as const;

test("the owner sees the fee, and requests the balance once", async () => {
  const { changes } = showOwned({
    settings: settingsOf({ payout_request: TERMS }),
    answers: {
      [`POST ${OF_OWNED}/payout-request`]: settingsOf({
        payout_request: { ...TERMS, state: "open" },
      }),
    },
  });
  const section = await sectionOf(TITLE);
  section.getByText(/is 0\.0726 XEL\. .* withholds about 0\.0003 XEL.* 0\.00726 XEL/);
  // A node of the previous release still sends an estimate, which the next payout does not follow.
  expect(section.queryByText(/0\.000135/)).toBeNull();
  section.getByText(/not used returns to your balance/);
  fireEvent.click(section.getByText("Request payout"));
  await section.findByText(/^Your payout is requested/);
  expect(changes()).toMatchObject([{ authorization: `Bearer ${SECRET}` }]);
  expect(section.queryByText("Request payout")).toBeNull();
});

test.each([
  [{ state: "too_small", balance_atomic: "9" }, /too small for the network fee.* 0\.003 XEL/],
  [{ state: "too_small", balance_atomic: "0" }, /no balance/],
  [{ state: "too_soon", next_at_ms: 1 }, /next request is possible from .*1970/],
  [{ state: "held" }, /on hold/],
  [{ state: "gateway" }, /not paid to its wallet/],
] as const)("%j is explained instead of offered", async (change, text) => {
  showOwned({ settings: settingsOf({ payout_request: { ...TERMS, ...change } }) });
  const section = await sectionOf(TITLE);
  section.getByText(text);
  expect(section.queryByText("Request payout")).toBeNull();
});
