import { fireEvent, screen, waitFor } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import { errors } from "@/lib/messages/errors";
import { sales as messages } from "@/lib/messages/sales";
import { OF_OWNED, OWNED, settingsOf } from "@/testing/owner";
import { recorded } from "@/testing/recorded";
import { type MockResponses, problem, renderPage, serve } from "@/testing/render";
import { readOnboarding, storeOnboarding } from "./onboarding";
import PayoutsPage from "./page";

afterEach(() => {
  storeOnboarding(null);
});

const API = "/api/v1/account";
const TERMS = {
  providers: ["paypal", "stripe"],
  currency: "USD",
  price_nano: "50123000",
  spread_bps: 200,
  fee_bps: 100,
  fixed_fee: "0.25",
  minimum: "5.00",
  first_maximum: "20.00",
  maximum: "500.00",
  daily_limit: "2000.00",
};

function show(method: object, terms: object | null, responses: MockResponses = {}, path = "/") {
  const requests = serve({
    [API]: { addresses: [{ address: OWNED, is_owned: true }] },
    [`${API}/incentives`]: { addresses: [], referrer: null },
    [`${OF_OWNED}/settings`]: settingsOf(),
    [`${OF_OWNED}/payouts`]: { items: [], next_before: null },
    [`${API}/payout-methods`]: () => ({ terms, items: [{ address: OWNED, ...method }] }),
    [`${API}/addresses`]: { items: [], next_before: null },
    ...responses,
  });
  renderPage(<PayoutsPage />, path);
  return () => requests.filter(({ method }) => method !== "GET");
}

const choose = async (value: string) =>
  fireEvent.change(await screen.findByLabelText(messages.choice), { target: { value } });
const fact = (name: string) => screen.getByText(name).nextElementSibling?.textContent;

test("the terms are stated before PayPal is confirmed, and the waiting period after", async () => {
  const method = {};
  const sent = show(method, TERMS, {
    [`PUT ${API}/addresses`]: () =>
      Object.assign(method, { provider: "paypal", destination: "a@b.org", effective_at_ms: 1e12 }),
  });
  await choose("paypal");
  // 0.050123 less 2% and then 1%.
  expect(screen.getByText("1 XEL pays you $0.04863 now").closest("details")?.open).toBe(true);
  screen.getByText("Each payment costs 0.25 USD. The minimum payment is 5.00 USD.");
  expect(screen.getByText(messages.dailyLimit).closest("details")?.open).toBe(false);
  const names = [messages.price("XEL"), messages.spread, messages.fee, messages.dailyLimit];
  expect(names.map(fact)).toEqual(["0.050123 USD", "2%", "1% + 0.25 USD", "2,000.00 USD"]);
  fireEvent.change(screen.getByLabelText(messages.email), { target: { value: " a@b.org " } });
  fireEvent.click(screen.getByText(messages.confirm("PayPal")));
  await screen.findByText(/^Wallet now, PayPal from /);
  expect(screen.queryByText(messages.insteadOfWaiting)).toBeNull();
  expect(sent().map(({ body }) => body)).toEqual([{ provider: "paypal", email: "a@b.org" }]);
});

test.each([
  [null, "Wallet now, PayPal after you sign", /Payouts go to your wallet until you sign\. If/],
  [1e12, "PayPal after you sign", /Your balance waits for your signature until .*2001/],
])("a balance waits for a signature only if the schedule says so: %s", async (at, title, text) => {
  show({ provider: "paypal", awaits_signature: true, wallet_payouts_from_ms: at }, TERMS);
  await screen.findByText(title);
  screen.getByText(text);
});

test("an unsigned destination shows no start date until its message is signed", async () => {
  const text = "Sign in at pool.example to send your payouts to PayPal a@b.org.";
  const signature = "0123456789abcdef".repeat(8);
  const method = { provider: "paypal", effective_at_ms: 1e12, awaits_signature: true };
  const sent = show(method, TERMS, {
    [`POST ${OF_OWNED}/destination/challenge`]: { text, expires_at_ms: Date.now() + 600_000 },
    [`PUT ${OF_OWNED}/destination/signature`]: () =>
      Object.assign(method, { awaits_signature: false }),
  });
  fireEvent.click(await screen.findByText("Review and sign"));
  screen.getByText("Wallet now, PayPal after you sign");
  fireEvent.click(screen.getByText("Get message to sign"));
  await screen.findByText(text);
  fireEvent.change(screen.getByLabelText("Signature"), { target: { value: signature } });
  fireEvent.click(screen.getByText("Confirm destination"));
  await screen.findByText(/^Wallet now, PayPal from /);
  expect(screen.queryByText("Review and sign")).toBeNull();
  expect(sent().map(({ body }) => body)).toEqual([null, { text, signature }]);
});

test.each(["no_price", "paused"] as const)(
  "the page explains %s and offers the wallet",
  async (obstacle) => {
    const sent = show({ provider: "paypal", obstacle }, { ...TERMS, price_nano: null });
    await screen.findByText(messages.obstacles[obstacle]);
    screen.getByText(messages.insteadOfWaiting);
    screen.getByText(messages.paysUnknown);
    await choose("wallet");
    fireEvent.click(screen.getByText(messages.useWallet));
    await waitFor(() => expect(sent()).toMatchObject([{ method: "DELETE" }]));
  },
);

test("after Stripe's form, the ticket is kept until the account is accepted", async () => {
  storeOnboarding({ address: OWNED, ticket: "ab" });
  const responses = [problem(409, "onboarding_incomplete", "not verified yet"), {}];
  const sent = show({}, TERMS, { [`PUT ${API}/addresses`]: () => responses.shift() });
  fireEvent.click(await screen.findByText(messages.confirm("Stripe")));
  await screen.findByText(errors.codes.onboarding_incomplete);
  fireEvent.click(screen.getByText(messages.confirm("Stripe")));
  await waitFor(() => expect(readOnboarding()).toBeNull());
  expect(sent()[1]?.body).toEqual({ provider: "stripe", ticket: "ab" });
});

const SALE = {
  id: 7,
  address: OWNED,
  provider: "paypal",
  status: "paid",
  amount_atomic: "200000001",
  currency: "JPY",
  price_nano: "5000000000000",
  spread_bps: 200,
  gross: "9800",
  fee: "123",
  net: "9677",
  reserved_at_ms: 1e12,
  provider_id: "<b>P-1</b>",
  reason: "",
  refunds: [],
};

test("one history lists payouts and PayPal payments, with their receipts", async () => {
  const payouts = recorded("/api/v1/miners/{address}/payouts");
  show({ provider: "paypal" }, TERMS, {
    [`${OF_OWNED}/payouts`]: payouts,
    [`${API}/addresses`]: { items: [SALE], next_before: null },
  });
  expect((await screen.findByText("Receipt #7")).closest("tr")?.textContent).toContain("9,677 JPY");
  expect(document.querySelectorAll("tbody tr")).toHaveLength(payouts.items.length + 1);
});

test("without gateways an owner sets the minimum payout, and has no method to choose", async () => {
  const sent = show({}, null, { [`PATCH ${OF_OWNED}/settings`]: settingsOf() });
  const field = await screen.findByLabelText<HTMLInputElement>("Minimum payout (XEL)");
  expect(screen.queryByText(messages.title)).toBeNull();
  fireEvent.change(field, { target: { value: "25" } });
  fireEvent.submit(field.form as HTMLFormElement);
  await waitFor(() => expect(sent()[0]?.body).toEqual({ payout_threshold_atomic: "2500000000" }));
});

test("a tracked address has its public history, and neither settings nor receipts", async () => {
  const { id, provider, status, amount_atomic, reserved_at_ms } = SALE;
  show({}, TERMS, {
    [API]: { addresses: [{ address: OWNED, is_owned: false }] },
    [`${OF_OWNED}/sales`]: { items: [{ id, provider, status, amount_atomic, reserved_at_ms }] },
  });
  await screen.findByText("PayPal");
  screen.getByText(messages.notOwned);
  expect(document.querySelector("form, a")).toBeNull();
});

test("a receipt names the pool by its brand, and in yen has no decimals", async () => {
  const branding = { ...recorded("/api/v1/branding"), name: "Acme Hash" };
  show({}, null, { [`${API}/sales/7`]: SALE, "/api/v1/branding": branding }, "/?sale=7");
  await screen.findByText("Acme Hash");
  await screen.findByText("Paid");
  expect(screen.queryByText(messages.receipt.refunds)).toBeNull();
  const names = [
    messages.sold,
    messages.price("XEL"),
    messages.fee,
    messages.net,
    messages.receipt.reference,
  ];
  expect(names.map(fact)).toEqual([
    "2.00000001 XEL",
    "5,000 JPY",
    "123 JPY",
    "9,677 JPY",
    "<b>P-1</b>",
  ]);
});

test("a receipt shows the outcome of each refund", async () => {
  const refunds = [
    { amount: "100", settled_at_ms: 2e12, credited_atomic: "50000000" },
    { amount: "200", settled_at_ms: 2e12, credited_atomic: "0" },
    { amount: "300", settled_at_ms: null, credited_atomic: "0" },
  ];
  show({}, null, { [`${API}/sales/7`]: { ...SALE, refunds } }, "/?sale=7");
  await screen.findByText("Paid");
  expect(fact(messages.receipt.refunds)?.split("\n")).toEqual([
    "100 JPY, credited to your balance as 0.50 XEL",
    "200 JPY, settled without a credit",
    "300 JPY, awaiting the operator’s review",
  ]);
});

test("missing funds are explained, with the wallet as an alternative", async () => {
  show({ provider: "paypal", obstacle: "no_funds" }, TERMS);
  await screen.findByText(/lacks funds/);
  screen.getByText(messages.insteadOfWaiting);
});

test("a seller gets the tax report that has the proceeds", async () => {
  const items = recorded("/admin/v1/sales").items.map(({ key: _, ...receipt }) => receipt);
  show({}, TERMS, { [`${API}/addresses`]: { items, next_before: null } });
  const [link] = await screen.findAllByRole("link", { name: /Tax report/ });
  expect(link?.getAttribute("href")).toContain(`${API}/addresses/${OWNED}/tax.csv?year=`);
});
