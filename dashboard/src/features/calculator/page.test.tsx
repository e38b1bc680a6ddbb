import { fireEvent, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { calculator, miner } from "@/lib/messages";
import { formatRoughly, SPAN } from "@/lib/time";
import { openSite } from "@/testing/coins";
import { recorded } from "@/testing/recorded";

test.each([
  [0, 810],
  [100_000, 74],
])("10 kH/s in a pool of %i H/s wait %i days for a Monero block", async (hashrate, days) => {
  const network = { difficulty: "700000000000", hashrate: "5833333333" };
  await openSite("/calculator", [], {
    "/api/v1/pool": { ...recorded("/api/v1/pool"), hashrate, pplns_hashrate: hashrate },
    "/api/v1/network": { ...recorded("/api/v1/network"), ...network },
  });
  expect((await screen.findByLabelText<HTMLInputElement>(calculator.hashrate)).value).toBe("10");
  expect(document.body.textContent).toContain(
    miner.unpaid.block.average(formatRoughly(days * SPAN.DAY)),
  );
});

/** Opens a page of a pool that offers PPS at 2%, where 1 H/s finds 86.4 blocks a day. */
async function openWithPps(path: string, others: object[] = []) {
  const pool = recorded("/api/v1/pool");
  const schemes = [...others, { name: "pps", fee_bps: 200, is_default: true }];
  const price = { currency: "USD", price_nano: "1000000000", expires_at_ms: Date.now() + SPAN.DAY };
  await openSite(path, [], {
    "/api/v1/pool": { ...pool, price, settings: { ...pool.settings, schemes } },
    "/api/v1/network": {
      ...recorded("/api/v1/network"),
      difficulty: "1000",
      hashrate: "200",
      next_reward_atomic: "43865117",
      average_fees_atomic: "225100",
    },
  });
}

async function type(label: string, value: string) {
  fireEvent.change(await screen.findByLabelText(label), { target: { value } });
}

test("PPS earns no transaction fees in the calculator, which reads full-width digits", async () => {
  await openWithPps("/calculator");
  await type(calculator.unit, "H/s");
  await type(calculator.hashrate, "１０");
  expect(document.body.textContent).toContain("371.41");
});

test("PPS earns no transaction fees on the home page", async () => {
  await openWithPps("/");
  await screen.findByText(/^37\.14/);
});

test("power can be free", async () => {
  await openWithPps("/calculator");
  await type(calculator.power, "100");
  await type(calculator.priceIn("USD"), "0");
  expect(screen.getAllByText(/^Profit [^i]/)).toHaveLength(3);
});

test("a rig that exceeds the network is told that its estimate is limited", async () => {
  await openWithPps("/calculator");
  await type(calculator.unit, "H/s");
  await type(calculator.hashrate, "16000");
  screen.getByText(calculator.exceedsNetwork);
  expect(document.body.textContent).toContain("7,428");
});

test("every scheme has a row with its own fee, and the default is first", async () => {
  await openWithPps("/calculator", [{ name: "solo", fee_bps: 5_000, is_default: false }]);
  await type(calculator.unit, "H/s");
  await type(calculator.hashrate, "10");
  const [, pps, solo] = screen.getAllByRole("row").map(({ textContent }) => textContent);
  expect(pps).toMatch(/^PPS \(2%\)371\.41/);
  // Half of 864 blocks with 0.44090217 XEL each.
  expect(solo).toMatch(/^Solo \(50%\)190\.4/);
});

test("an ambiguous hashrate gets one message", async () => {
  await openWithPps("/calculator");
  await type(calculator.hashrate, "1,500");
  screen.getByText(/1500.*1\.5/);
  expect(screen.queryByText(calculator.badNumber)).toBeNull();
});
