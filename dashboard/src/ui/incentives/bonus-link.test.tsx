import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { poolNow } from "@/lib/clock";
import { SPAN } from "@/lib/time";
import { ANNOUNCED } from "@/testing/incentives";
import { renderPage } from "@/testing/render";
import { BonusLink, isWorthAdvertising } from "./bonus-link";

test.each([
  ["500000000", 50.5, "5.00 XEL, paid in 2 d 2 h"],
  ["99000000", 50.5, "0.99 XEL, period ends in 2 d 2 h"],
  ["500000000", -1, "5.00 XEL, period ended"],
])("a pot of %s with %d hours left is announced as %s", async (pot_atomic, hours, messages) => {
  const ends_at_ms = poolNow() + hours * SPAN.HOUR;
  renderPage(<BonusLink bonus={{ ...ANNOUNCED, pot_atomic, ends_at_ms }} className="" />);
  expect((await screen.findByText(`Weekly bonus: ${messages}`)).getAttribute("href")).toBe(
    "/bonus",
  );
});

test("a bonus pool that reads 0.00 XEL is not advertised", () => {
  const pots = ["0", "999999", "1000000"];
  const shown = pots.filter((pot_atomic) => isWorthAdvertising({ ...ANNOUNCED, pot_atomic }));
  expect(shown).toEqual(["1000000"]);
});
