import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { poolNow } from "@/lib/clock";
import { SPAN } from "@/lib/time";
import { ANNOUNCED } from "@/testing/incentives";
import { renderPage } from "@/testing/render";
import { StandingSections } from "./standing";

test.each([
  [2.5, "1 day of 5 days: the period ends too soon"],
  [3.5, "1 day of 5 days: 4 days to go"],
])("with %d days left, the qualifying days read %s", async (left, messages) => {
  const progress = { work: "1", mark_work: "0", days: 1, days_min: 5, is_reached: false };
  const bonus = { ...ANNOUNCED, ends_at_ms: poolNow() + left * SPAN.DAY };
  renderPage(
    <StandingSections
      standing={{ next_tiers: [], bonus: progress } as never}
      rebate_bps={0}
      incentives={{ tiers: [], bonus } as never}
    />,
  );
  expect((await screen.findByText(/of 5 days/)).textContent).toBe(messages);
});
