import { render, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { DailyBars } from "./daily-bars";

const show = (...coins: bigint[]) => {
  const days = coins.map((amount, day) => ({ day, amount: amount * 100_000_000n }));
  render(<DailyBars days={days} label="Income" empty="Nothing yet" />);
};

test("bars are to scale, and a loss hangs below the axis", () => {
  show(300n, 0n, -100n);
  const bars = screen.getAllByRole("listitem").map((item) => item.querySelector("span")?.style);
  expect(bars.map((bar) => [bar?.bottom, bar?.height])).toEqual([
    ["25%", "75%"],
    ["25%", "0%"],
    ["0%", "25%"],
  ]);
  expect(screen.getByText("Jan 3, 1970: −100.00 XEL")).toBeTruthy();
});

test("no chart is drawn if no day has an amount", () => {
  show(0n, 0n);
  expect(screen.queryByRole("figure")).toBeNull();
  expect(screen.getByText("Nothing yet")).toBeTruthy();
});
