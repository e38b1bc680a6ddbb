import { screen, within } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import { resetPoolTime } from "@/lib/clock";
import { DOZEN, openSite } from "@/testing/coins";
import { recordedResponses } from "@/testing/recorded";

const TITLE = "The pool no longer mines Dozen";
const closed = (is_finished: boolean) => ({
  ...DOZEN,
  closure: { reason: "the <b>fork</b>", is_finished },
});

afterEach(resetPoolTime);

test("a closed coin's home page gives the reason and offers no way to start", async () => {
  await openSite("/coins/dozen/", [closed(false)]);
  const main = within(await screen.findByRole("main"));
  await main.findByText(TITLE);
  main.getByText("Reason: the <b>fork</b>");
  main.getByText(/every balance will be paid/);
  const targets = screen.getAllByRole("link").map((link) => link.getAttribute("href"));
  expect(targets).not.toContain("/coins/dozen/start");
});

test.each([
  [DOZEN, true],
  [closed(true), false],
])("only an open coin has forecasts of blocks and earnings: %#", async (coin, isShown) => {
  const responses = Object.entries(recordedResponses()).map(([path, body]) => [
    path.replace("/api/v1/", "/api/v1/coins/dozen/"),
    body,
  ]);
  await openSite("/coins/dozen/", [coin], Object.fromEntries(responses));
  await screen.findAllByText(/ effort$/);
  expect(Boolean(screen.queryByText("Next block"))).toBe(isShown);
  expect(Boolean(screen.queryByText(/^per k?H\/s$/))).toBe(isShown);
});

test("its start page leads to the coins that are still mined", async () => {
  await openSite("/coins/dozen/start", [closed(true)]);
  const main = within(await screen.findByRole("main"));
  await main.findByText(/Every balance has been paid/);
  expect(main.getAllByRole("link").map((link) => link.getAttribute("href"))).toEqual(["/start"]);
  expect(main.queryByRole("textbox")).toBeNull();
});

test("another coin's page marks it as closed, and is still offered", async () => {
  await openSite("/", [closed(true)]);
  const main = within(await screen.findByRole("main"));
  const card = await main.findByRole("link", { name: /Dozen.*Closed/ });
  expect(card.getAttribute("href")).toBe("/coins/dozen/");
  expect(main.queryByText(TITLE)).toBeNull();
  expect(main.getAllByRole("link").map((link) => link.getAttribute("href"))).toContain("/start");
});
