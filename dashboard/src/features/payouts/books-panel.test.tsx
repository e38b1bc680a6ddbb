import { useQuery } from "@tanstack/react-query";
import { screen } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { poolQuery } from "@/api/queries";
import { payouts } from "@/lib/messages";
import { renderPage, serve } from "@/testing/render";
import { BooksPanel } from "./books-panel";

afterEach(() => vi.unstubAllGlobals());

const Books = () => <BooksPanel pool={useQuery(poolQuery)} />;

test.each([
  [true, "20000000", "1.2300 XEL"],
  [false, "0", "1.0300 XEL"],
])(
  "the books add up with the pot (incentives: %s)",
  async (has_incentives, incentives_atomic, sum) => {
    const accounts = { paid_atomic: "100000000", incentives_atomic, bonus_atomic: "3000000" };
    serve({ "/api/v1/pool": { settings: { has_incentives }, accounts } });
    renderPage(<Books />);
    expect((await screen.findByText(payouts.books.sum)).nextSibling?.textContent).toBe(sum);
    expect(screen.queryByText(payouts.books.incentives) !== null).toBe(has_incentives);
  },
);
