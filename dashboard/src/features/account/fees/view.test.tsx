import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { captureInvitation } from "@/api/invitation";
import { referral } from "@/lib/messages/incentives";
import { BOUND, CODE, FEE, OFF, ON, pageOf, UNBOUND } from "@/testing/incentives";
import { OWNED } from "@/testing/owner";
import { type MockResponses, type RecordedRequest, renderPage, serve } from "@/testing/render";
import FeesView from "./view";

const API = "/api/v1/account";
const OTHER = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const REFERRER = { code: CODE, payee: OWNED, referred: 3, earned_atomic: "87" };

function show(own: () => object, responses: MockResponses) {
  const requests = serve({
    ...ON,
    [API]: {
      addresses: [
        { address: OTHER, is_owned: false },
        { address: OWNED, is_owned: true },
      ],
    },
    [`${API}/incentives`]: () => ({ standing: null, addresses: [], referrer: null, ...own() }),
    [`${API}/addresses`]: pageOf(),
    [`${API}/commissions`]: pageOf({ day: 20_002, payee: OWNED, amount_atomic: "87" }),
    ...responses,
  });
  renderPage(<FeesView />);
  return () => requests.filter(({ method }) => method === "PUT");
}

test("commissions go to an owned address unless another is chosen, which is pointed out", async () => {
  let referrer: object | null = null;
  const sent = show(() => ({ referrer }), {
    [`PUT ${API}/referrer`]: ({ body }: RecordedRequest) => {
      referrer = { ...REFERRER, ...(body as object) };
      return {};
    },
  });
  fireEvent.click(await screen.findByText(referral.make));
  await screen.findByText("Saved.");
  expect(screen.getByText(/start\?ref=/).textContent).toBe(`${location.origin}/start?ref=${CODE}`);
  expect(screen.queryByText(referral.notOwned)).toBeNull();
  fireEvent.change(screen.getByLabelText(referral.payee), { target: { value: OTHER } });
  screen.getByText(referral.notOwned);
  fireEvent.click(screen.getByText(referral.change));
  await screen.findByText("Saved.");
  expect(sent().map(({ body }) => body)).toEqual([{ payee: OWNED }, { payee: OTHER }]);
});

const awaiting = (can_sign_here: boolean) => ({
  ...REFERRER,
  next_payee: OTHER,
  next_payee_from_ms: Date.now() + 3_600_000,
  unsigned_payees: [{ payee: OTHER, signer: OWNED, can_sign_here }],
});

test("a new commission address shows its start only after the wallet has signed for it", async () => {
  const referrer = awaiting(true);
  const [text, signature] = [`Send your commissions to ${OTHER}.`, "ab".repeat(64)];
  const sent = show(() => ({ referrer }), {
    [`POST ${API}/referrer/challenge`]: { text, expires_at_ms: Date.now() + 600_000 },
    [`PUT ${API}/referrer/signature`]: () => Object.assign(referrer, { unsigned_payees: [] }),
  });
  fireEvent.click(await screen.findByText("Review and sign"));
  expect(document.body.textContent).toContain(referral.unsignedPayee(OTHER, OWNED));
  expect(document.body.textContent).not.toContain(referral.nextPayee);
  fireEvent.click(screen.getByText("Get message to sign"));
  fireEvent.change(await screen.findByLabelText("Signature"), { target: { value: signature } });
  fireEvent.click(screen.getByText("Confirm address"));
  await screen.findByText(referral.nextPayee, { exact: false });
  expect(sent().map(({ body }) => body)).toEqual([{ payee: OTHER, text, signature }]);
});

test("a signer of another coin is named, and signing is not offered", async () => {
  show(() => ({ referrer: awaiting(false) }), {});
  await screen.findByText(referral.signElsewhere, { exact: false });
  expect(screen.queryByText("Review and sign")).toBeNull();
});

test("one remembered code binds one address after the other", async () => {
  captureInvitation(`?ref=${CODE}`);
  const pathOf = (address: string) => `/api/v1/miners/${address}/referral`;
  const owned = (address: string): object => ({
    address,
    referral: sent().some(({ path }) => path === pathOf(address)) ? BOUND : UNBOUND,
  });
  const sent = show(() => ({ addresses: [OWNED, OTHER].map(owned) }), {
    "PUT /api/v1/miners": BOUND,
  });
  fireEvent.change(await screen.findByLabelText(referral.which), { target: { value: OTHER } });
  for (const count of [1, 2]) {
    fireEvent.click(await screen.findByText(referral.bind, { selector: "[aria-busy=false]" }));
    await waitFor(() => expect(screen.getAllByText(/Referral active until/)).toHaveLength(count));
  }
  expect(sent()).toMatchObject(
    [OTHER, OWNED].map((address) => ({ path: pathOf(address), body: { code: CODE } })),
  );
});

test("without incentives, commissions stay and the link is not offered", async () => {
  show(() => ({ referrer: REFERRER }), OFF);
  await screen.findByText("Oct 6, 2024");
  screen.getByText(referral.off);
  expect(document.body.textContent).not.toContain(CODE);
});

test("a tracked address shows its own fee", async () => {
  show(() => ({}), { [`/api/v1/miners/${OTHER}/incentives`]: { fee: FEE, rebate_bps: 1_250 } });
  await screen.findByText("0.875%");
});
