import { act, render, screen } from "@testing-library/react";
import { expect, test, vi } from "vitest";
import { recorded } from "@/testing/recorded";
import type { ChartData } from "../chart/types";
import { blockMarkers } from "./markers";
import { RateChart } from "./rate-chart";

const STEP = 600_000;
const NOW = 1_800_000_000_000;
const first = { start_ms: NOW, shares: 7, work: "120000", rejects: {} };

vi.mock("../chart/plot", () => ({
  default: ({ data }: { data: ChartData }) => (
    <p>{`${data.times.map((time) => time - NOW)}: ${data.lines[0]?.values}`}</p>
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

test.each([
  ["latest 2 blocks", 5, [NOW, NOW]],
  ["block", null, [NOW]],
  ["block", 5, [NOW, 0]],
])("the legend reads %s if older blocks start at %s", (legend, next_before, times) => {
  const page = recorded("/api/v1/blocks");
  const items = times.flatMap((found_at_ms) =>
    page.items.slice(0, 1).map((block) => ({ ...block, found_at_ms })),
  );
  vi.useFakeTimers({ now: NOW + 420_000, toFake: ["Date"] });
  render(
    <RateChart
      items={[first]}
      step_ms={STEP}
      markers={blockMarkers({ ...page, items, next_before })}
    />,
  );
  vi.useRealTimers();
  expect(screen.getByText(legend)).toBeTruthy();
});
