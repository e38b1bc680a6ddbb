import { act, render, screen } from "@testing-library/react";
import { expect, test, vi } from "vitest";
import { recorded } from "@/testing/recorded";
import type { ChartData } from "../chart/types";
import { blockMarkers, payoutMarkers } from "./markers";
import { RateChart } from "./rate-chart";

const STEP = 600_000;
const NOW = 1_800_000_000_000;
const first = { start_ms: NOW, shares: 7, work: "120000", rejects: {} };

vi.mock("../chart/plot", () => ({
  default: ({ data }: { data: ChartData }) => (
    <>
      <p>{`${data.times.map((time) => time - NOW)}: ${data.lines[0]?.values}`}</p>
      <p>{data.markers?.map(({ at_ms, count }) => `${count} at ${at_ms - NOW}`).join(", ")}</p>
    </>
  ),
}));

test("a new pool's chart is a line from its first share to now", async () => {
  vi.useFakeTimers({ now: NOW + 420_000, toFake: ["Date"] });
  render(<RateChart items={[first]} step_ms={STEP} first_share_ms={NOW + 300_000} markers={[]} />);
  vi.useRealTimers();
  await act(() => vi.dynamicImportSettled());
  expect(await screen.findByText("300000,420000: 1000,1000")).toBeTruthy();
  expect(screen.getByText(/^1(\.0+)? kH\/s on average over 2 min\.$/)).toBeTruthy();
});

test("the line ends when its series was loaded", async () => {
  vi.useFakeTimers({ now: NOW + 900_000, toFake: ["Date"] });
  render(
    <RateChart
      items={[first]}
      step_ms={STEP}
      first_share_ms={NOW + 300_000}
      markers={[]}
      loadedAt_ms={NOW + 420_000}
    />,
  );
  vi.useRealTimers();
  await act(() => vi.dynamicImportSettled());
  expect(screen.getByText("300000,420000: 1000,1000")).toBeTruthy();
});

test("no line is drawn without a share", () => {
  render(<RateChart items={[]} step_ms={STEP} markers={[]} />);
  expect(screen.getByText("No shares in this period.")).toBeTruthy();
});

test("every interval's blocks are marked on the line, also those of the newest", async () => {
  const items = [-1, 0, 1, 2].map((step) => ({ start_ms: NOW + step * STEP, blocks: 150 + step }));
  const counts = { ...recorded("/api/v1/pool/block-counts"), step_ms: STEP, items };
  vi.useFakeTimers({ now: NOW + 2 * STEP + 1_000, toFake: ["Date"] });
  render(<RateChart items={[first]} step_ms={STEP} markers={blockMarkers(counts)} />);
  vi.useRealTimers();
  await act(() => vi.dynamicImportSettled());
  screen.getByText("150 at 300000, 151 at 900000, 152 at 900000");
  screen.getByText("Pool blocks: 453");
});

test.each([
  ["Latest 2 payouts", true, [NOW, NOW]],
  ["Payouts", false, [NOW]],
  ["Payouts", true, [NOW, 0]],
])("the legend reads %s (older payouts: %s)", (legend, hasOlder, times) => {
  const [newest] = recorded("/api/v1/miners/{address}/payouts").items;
  const payouts = times.flatMap((reserved_at_ms) =>
    newest ? { ...newest, payout: { ...newest.payout, reserved_at_ms } } : [],
  );
  vi.useFakeTimers({ now: NOW + 420_000, toFake: ["Date"] });
  render(<RateChart items={[first]} step_ms={STEP} markers={payoutMarkers(payouts, hasOlder)} />);
  vi.useRealTimers();
  expect(screen.getByText(legend)).toBeTruthy();
});
