import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { errors } from "@/lib/messages/errors";
import { OF_OWNED, OWNED, SECRET, sectionOf, settingsOf, showOwned } from "@/testing/owner";
import { problem } from "@/testing/render";

const lost = () => Promise.reject(new TypeError("connection lost"));

test("a threshold is sent in atomic units, once, with the session", async () => {
  const { changes } = showOwned();
  const threshold = await sectionOf("Minimum payout");
  const field = threshold.getByLabelText("Minimum payout (XEL)");
  expect(field).toHaveProperty("value", "0.5");
  fireEvent.change(field, { target: { value: "2,5" } });
  fireEvent.click(threshold.getByRole("button", { name: "Save" }));
  expect(await threshold.findByText(/Current: 2\.50 XEL \(custom\)/)).toBeTruthy();
  expect(threshold.getByText("Saved.")).toBeTruthy();
  expect(changes()).toEqual([
    {
      method: "PATCH",
      path: `${OF_OWNED}/settings`,
      body: { payout_threshold_atomic: "250000000" },
      authorization: `Bearer ${SECRET}`,
    },
  ]);
  fireEvent.click(threshold.getByRole("button", { name: "Use pool default" }));
  expect(await threshold.findByText(/Current: 0\.50 XEL \(pool default\)/)).toBeTruthy();
  expect(changes()[1]?.body).toEqual({ payout_threshold_atomic: null });
});

test.each([
  ["0.4", /Enter at least the pool’s minimum of 0\.50 XEL/],
  ["much", /Enter an amount such as 2\.5/],
  ["", /Enter an amount such as 2\.5/],
  ["1,000", /ambiguous\. Enter 1000 or 1\.0\./],
])("a threshold of “%s” is rejected at its field", async (typed, messages) => {
  const { changes } = showOwned();
  const threshold = await sectionOf("Minimum payout");
  const field = threshold.getByLabelText("Minimum payout (XEL)");
  fireEvent.change(field, { target: { value: typed } });
  expect(threshold.getByRole("alert").textContent).toMatch(messages);
  fireEvent.submit(field);
  expect(changes()).toEqual([]);
});

test("a rejection is explained beside the field, and what was typed stays", async () => {
  showOwned({
    answers: { [`PATCH ${OF_OWNED}/settings`]: problem(409, "refused", "above what is allowed") },
  });
  const threshold = await sectionOf("Minimum payout");
  const field = threshold.getByLabelText("Minimum payout (XEL)");
  fireEvent.change(field, { target: { value: "9999" } });
  fireEvent.click(threshold.getByRole("button", { name: "Save" }));
  expect((await threshold.findByRole("alert")).textContent).toContain("above what is allowed");
  expect(field).toHaveProperty("value", "9999");
});

test("the network fee is estimated from the newest payout with a fee", async () => {
  const payout = (fee_atomic: string | null) => ({ fee_atomic, payees: 4 });
  showOwned({
    answers: {
      "/api/v1/pool": {
        node: { now_ms: Date.now() },
        settings: { network_fee_payer: "miners", schemes: [] },
      },
      "/api/v1/payouts": { items: [payout(null), payout("2000000")], next_before: null },
    },
  });
  const threshold = await sectionOf("Minimum payout");
  expect(await threshold.findByText(/network fee is about 1\.0% of this amount/)).toBeTruthy();
  const field = threshold.getByLabelText("Minimum payout (XEL)");
  fireEvent.change(field, { target: { value: "5" } });
  expect(threshold.getByText(/network fee is about 0\.10% of this amount/)).toBeTruthy();
  fireEvent.change(field, { target: { value: "250" } });
  expect(threshold.getByText(/network fee is about 0\.002% of this amount/)).toBeTruthy();
});

test("without a past payout, no network fee is shown", async () => {
  showOwned();
  const threshold = await sectionOf("Minimum payout");
  expect(threshold.queryByText(/the network fee is about/)).toBeNull();
});

test("a change with a lost response is sent once, re-read and reported as unknown", async () => {
  const { asked, changes } = showOwned({ answers: { [`PATCH ${OF_OWNED}/settings`]: lost } });
  const threshold = await sectionOf("Minimum payout");
  const field = threshold.getByLabelText("Minimum payout (XEL)");
  const reads = () => asked.filter((one) => one.method === "GET" && /settings$/.test(one.path));
  const before = reads().length;
  fireEvent.change(field, { target: { value: "3" } });
  fireEvent.click(threshold.getByRole("button", { name: "Save" }));
  const note = await threshold.findByText(/the outcome is unknown/);
  expect(note.textContent).toContain("The settings were reloaded");
  expect(changes()).toHaveLength(1);
  expect(reads().length).toBe(before + 1);
  // The field shows the re-read value.
  expect(field).toHaveProperty("value", "0.5");
});

test("an unknown outcome that was applied shows the new value", async () => {
  const stored = settingsOf({ is_hidden: true });
  const { kept } = showOwned({
    answers: {
      [`PATCH ${OF_OWNED}/settings`]: () => {
        kept.settings = stored;
        return problem(503, "outcome_unknown", "no majority answered in time");
      },
    },
  });
  const toggle = await screen.findByLabelText("Hide this address from public lists");
  fireEvent.click(toggle);
  expect(await screen.findByText(/the outcome is unknown/)).toBeTruthy();
  expect(toggle).toHaveProperty("checked", true);
});

test("a change rejected by a busy node is reported as not applied", async () => {
  showOwned({ answers: { [`PATCH ${OF_OWNED}/settings`]: problem(503, "busy", "try later") } });
  const toggle = await screen.findByLabelText("Hide this address from public lists");
  fireEvent.click(toggle);
  expect((await screen.findByRole("alert")).textContent).toContain(errors.codes.busy);
  expect(toggle).toHaveProperty("checked", false);
});

test("an offered scheme can be selected and cleared", async () => {
  const { changes } = showOwned({ settings: settingsOf({ scheme: "solo" }) });
  const scheme = await sectionOf("Reward scheme");
  expect(scheme.getAllByRole("radio")).toHaveLength(3);
  expect(scheme.getByLabelText("Solo")).toHaveProperty("checked", true);
  expect(scheme.getByRole("button", { name: "Save" })).toHaveProperty("disabled", true);
  fireEvent.click(scheme.getByLabelText("Default"));
  fireEvent.click(scheme.getByRole("button", { name: "Save" }));
  expect(await scheme.findByText("Saved.")).toBeTruthy();
  expect(changes().map(({ body }) => body)).toEqual([{ scheme: null }]);
});

test("hiding says what stays public", async () => {
  const { changes } = showOwned();
  const hidden = await sectionOf("Public lists");
  expect(hidden.getByText(/knows the address can still open this page/)).toBeTruthy();
  const toggle = hidden.getByRole("switch");
  fireEvent.click(toggle);
  expect(await hidden.findByText("Saved.")).toBeTruthy();
  expect(toggle).toHaveProperty("checked", true);
  expect(changes().map(({ body }) => body)).toEqual([{ is_hidden: true }]);
});

test("requiring a token when none exists needs confirmation", async () => {
  const { changes } = showOwned();
  const required = await sectionOf("Mining access");
  expect(required.getByText(/You have no valid token/)).toBeTruthy();
  fireEvent.click(required.getByRole("switch"));
  const dialog = within(await screen.findByRole("dialog"));
  fireEvent.click(dialog.getByRole("button", { name: "Cancel" }));
  expect(changes()).toEqual([]);
  fireEvent.click(required.getByRole("switch"));
  fireEvent.click(await screen.findByRole("button", { name: "Require anyway" }));
  await waitFor(() =>
    expect(changes().map(({ body }) => body)).toEqual([{ is_token_required: true }]),
  );
});

test("a failed refetch keeps the data, and a failed first read can be retried", async () => {
  const { heading, queryClient } = showOwned({
    answers: { [`GET ${OF_OWNED}/settings`]: 500 },
  });
  fireEvent.click(await screen.findByRole("button", { name: "Try again" }));
  expect(screen.queryByText("Minimum payout")).toBeNull();
  queryClient.setQueryData(["ownership", OWNED], settingsOf());
  await heading();
  await queryClient.refetchQueries({ queryKey: ["ownership", OWNED] });
  expect(await screen.findByText(/Could not refresh/)).toBeTruthy();
  expect(screen.getByText("Minimum payout")).toBeTruthy();
});
