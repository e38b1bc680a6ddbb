import { fireEvent, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { common } from "@/lib/messages";
import { bonus } from "@/lib/messages/incentives";
import { PAST } from "@/testing/incentives";
import { OWNED } from "@/testing/owner";
import { renderPage, serve } from "@/testing/render";
import { Proof } from "./proof";

function show(...pages: object[]) {
  serve({
    "/api/v1/bonuses/20002": () => ({ bonus: PAST, items: [], next_after: null, ...pages.shift() }),
  });
  renderPage(<Proof day={20_002} />);
}

test("a part has every digit, also behind a page of hidden addresses", async () => {
  show(
    { next_after: "25" },
    { items: [{ miner: OWNED, work: "3002399751580331", amount_atomic: "166666666" }] },
  );
  fireEvent.click(await screen.findByText(common.loadMore));
  await screen.findByText("5.00 × 3,002,399,751,580,331 / 9,007,199,254,740,993");
  expect(screen.getByText(bonus.rest).nextSibling?.textContent).toBe("0.00000001 XEL");
});

test.each([
  [{ pot_atomic: "99999999" }, bonus.tooSmall("1.00")],
  [{ addresses: 0 }, bonus.nobody],
])("a bonus with %j says why it paid nothing", async (change, messages) => {
  show({ bonus: { ...PAST, paid_atomic: "0", ...change } });
  await screen.findByText(messages);
});

test("a bonus of hidden miners is not said to have had no winner", async () => {
  show({ bonus: { ...PAST, addresses: null, shared_work: null } });
  await screen.findByText(bonus.noneListed);
  expect(screen.getByText(bonus.addresses).nextSibling?.textContent).toBe("–");
});
