import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { charts } from "@/lib/messages";
import { renderPage } from "@/testing/render";
import { RangeButtons } from "./range";

test("choosing a range keeps the other parameters and a read-only link's secret", async () => {
  const { router } = renderPage(<RangeButtons />, "/workers?group=7#rpl_x");
  fireEvent.click(await screen.findByText(charts.ranges.week));
  await waitFor(() => expect(router.state.location.href).toBe("/workers?group=7&range=week#rpl_x"));
  fireEvent.click(screen.getByText(charts.ranges.day));
  await waitFor(() => expect(router.state.location.href).toBe("/workers?group=7#rpl_x"));
});
