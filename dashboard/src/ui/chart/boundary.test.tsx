import { fireEvent, render, screen } from "@testing-library/react";
import { beforeEach, expect, test, vi } from "vitest";
import { charts } from "@/lib/messages";
import { LoadedRateChart } from "../pool/rate-chart";
import { DailyBars } from "./daily-bars";
import { TimeSeries } from "./time-series";

vi.mock("uplot", () => {
  throw new RangeError("the library fails to load");
});

beforeEach(() => {
  // React logs every error that a boundary catches.
  vi.spyOn(console, "error").mockImplementation(() => {});
});

test("a plot that fails to load leaves its table working", async () => {
  const lines = [{ name: "Hashrate", values: [1, 2], format: (rate: number) => `${rate} H/s` }];
  render(
    <TimeSeries data={{ times: [0, 600_000], step_ms: 600_000, lines }} summary="" empty="" />,
  );
  await screen.findByText(charts.failed);
  fireEvent.click(screen.getByRole("button", { name: charts.asTable }));
  expect(screen.getByText("2 H/s")).toBeTruthy();
});

test("a series that cannot be read fails only its chart", () => {
  const data = { items: [null as never], step_ms: 600_000 };
  const query = { data, error: null, dataUpdatedAt: 0, isFetching: false, refetch: () => {} };
  render(<LoadedRateChart query={query} />);
  expect(screen.getByText(charts.failed)).toBeTruthy();
});

test("bars that fail are drawn again from new data", () => {
  const bars = (day: number) => <DailyBars days={[{ day, amount: 1n }]} label="Days" empty="" />;
  const { rerender } = render(bars(Number.NaN));
  expect(screen.getByText(charts.failed)).toBeTruthy();
  rerender(bars(20_000));
  expect(screen.getByRole("figure", { name: "Days" })).toBeTruthy();
});
