import { act, fireEvent, screen, waitFor } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { sessionOf } from "@/api/session";
import { errors } from "@/lib/messages/errors";
import { OF_OWNED, OWNED, SECRET, settingsOf, showOwned } from "@/testing/owner";
import { type MockResponses, problem, renderPage, serve } from "@/testing/render";
import SettingsTab from "./tab";

const TEXT = "Raftpool demo: I own the address xel:vs3mf… until 12:03, number 1a2b";
const SIGNATURE = "0123456789abcdef".repeat(8);
const MINUTE_MS = 60_000;

afterEach(() => {
  vi.useRealTimers();
});

function visit(responses: MockResponses = {}) {
  // The page shows the minutes that are left.
  vi.useFakeTimers({ toFake: ["Date"] });
  const expires_at_ms = Date.now() + 10 * MINUTE_MS;
  const requests = serve({
    "/api/v1/": 404,
    [`POST ${OF_OWNED}/challenge`]: { text: TEXT, expires_at_ms, index: 3 },
    [`POST ${OF_OWNED}/session`]: {
      session: SECRET,
      expires_at_ms: Date.now() + 30 * MINUTE_MS,
      index: 4,
    },
    [`GET ${OF_OWNED}/settings`]: settingsOf(),
    ...responses,
  });
  renderPage(<SettingsTab address={OWNED} />);
  return requests;
}

async function requestAndPaste(signature: string) {
  fireEvent.click(await screen.findByRole("button", { name: "Get message to sign" }));
  const field = await screen.findByLabelText("Signature");
  fireEvent.change(field, { target: { value: signature } });
  fireEvent.click(screen.getByRole("button", { name: "Open settings" }));
  return field;
}

test("a signed message opens the settings, and the session is sent only in the header", async () => {
  const requests = visit();
  expect(await screen.findByText("Do you own this address?")).toBeTruthy();
  expect(requests.filter(({ path }) => path.endsWith("/settings"))).toEqual([]);
  await requestAndPaste(`{"id":1,"result":"${SIGNATURE}"}`);
  expect(await screen.findByText("Minimum payout")).toBeTruthy();
  const proof = requests.find(({ path }) => path.endsWith("/session"));
  expect(proof).toMatchObject({ method: "POST", body: { text: TEXT, signature: SIGNATURE } });
  const read = requests.find(({ path }) => path.endsWith("/settings"));
  expect(read?.authorization).toBe(`Bearer ${SECRET}`);
  const ofOwner = [`${OF_OWNED}/settings`, `${OF_OWNED}/referral`];
  const elsewhere = requests.filter((one) => !ofOwner.includes(one.path));
  expect(elsewhere.filter(({ authorization }) => authorization !== null)).toEqual([]);
  expect(JSON.stringify(requests.map(({ path, body }) => [path, body]))).not.toContain(SECRET);
  expect(JSON.stringify(localStorage)).not.toContain(SECRET);
});

test("the message and the signing command can be copied", async () => {
  visit();
  fireEvent.click(await screen.findByRole("button", { name: "Get message to sign" }));
  expect(await screen.findByText(TEXT)).toBeTruthy();
  const command = screen.getByText(/^curl /).textContent;
  expect(command).toMatch(/^curl -u USER/);
  expect(command).toContain(`"method":"sign_data","params":"${TEXT}"`);
  expect(screen.getByRole("button", { name: /Copy/, description: "Copy message" })).toBeTruthy();
  expect(screen.getByText(/within 10 minutes/)).toBeTruthy();
});

test.each([
  ["", "Paste the signature first."],
  ["nonsense", "A signature can contain only the characters 0–9 and a–f."],
  ["abc", "A signature must have 128 hex digits. This one has 3."],
])("a signature of “%s” is rejected before anything is sent", async (typed, messages) => {
  const requests = visit();
  const field = await requestAndPaste(typed);
  expect((await screen.findByRole("alert")).textContent).toBe(messages);
  expect(field.getAttribute("aria-invalid")).toBe("true");
  expect(requests.filter(({ path }) => path.endsWith("/session"))).toEqual([]);
});

test("a signature of another wallet is rejected, and opens nothing", async () => {
  visit({ [`POST ${OF_OWNED}/session`]: problem(401, "signature_wrong", "not of this address") });
  await requestAndPaste(SIGNATURE);
  expect((await screen.findByRole("alert")).textContent).toContain(errors.codes.signature_wrong);
  expect(sessionOf(OWNED)).toBeNull();
});

test("a failed request for a message to sign is explained", async () => {
  visit({ [`POST ${OF_OWNED}/challenge`]: problem(404, "not_found", "no accepted share yet") });
  fireEvent.click(await screen.findByRole("button", { name: "Get message to sign" }));
  expect((await screen.findByRole("alert")).textContent).toContain(errors.codes.not_found);
});

test("a new message is requested when the response to the proof is lost", async () => {
  visit({ [`POST ${OF_OWNED}/session`]: () => Promise.reject(new TypeError("connection lost")) });
  await requestAndPaste(SIGNATURE);
  expect((await screen.findByRole("alert")).textContent).toContain("Get a new message");
  expect(screen.getByRole("button", { name: "Get new message" })).toBeTruthy();
});

test("the session survives a reload, and is cleared when its owner ends it", async () => {
  const { changes } = showOwned({
    answers: { [`DELETE ${OF_OWNED}/session`]: new Response(null, { status: 204 }) },
  });
  expect(await screen.findByText("Your session expires in 30 minutes.")).toBeTruthy();
  expect(sessionStorage.getItem(`raftpool.session.${OWNED}`)).toContain(SECRET);
  fireEvent.click(screen.getByRole("button", { name: "End session" }));
  expect(await screen.findByText("You have ended the session.")).toBeTruthy();
  expect(sessionStorage.getItem(`raftpool.session.${OWNED}`)).toBeNull();
  await waitFor(() => expect(changes()).toHaveLength(1));
  expect(changes()[0]).toMatchObject({ method: "DELETE", authorization: `Bearer ${SECRET}` });
});

test("a session that the node rejects is cleared with all its data", async () => {
  const { queryClient } = showOwned({
    answers: { [`PATCH ${OF_OWNED}/settings`]: problem(401, "session_required", "over") },
  });
  fireEvent.click(await screen.findByLabelText("Hide this address from public lists"));
  expect(await screen.findByText(/Your session is no longer valid/)).toBeTruthy();
  expect(screen.queryByText("Minimum payout")).toBeNull();
  expect(queryClient.getQueryData(["ownership", OWNED])).toBeUndefined();
  expect(sessionStorage.getItem(`raftpool.session.${OWNED}`)).toBeNull();
});

test("a session expires, after a warning for screen readers", async () => {
  vi.useFakeTimers({ shouldAdvanceTime: true });
  const { heading } = showOwned({ left_ms: 90_000 });
  await heading();
  expect(screen.getByText("Your session expires in 2 minutes.")).toBeTruthy();
  await act(() => vi.advanceTimersByTimeAsync(45_000));
  expect(screen.getAllByText("Your session expires in less than a minute.")).toHaveLength(2);
  await act(() => vi.advanceTimersByTimeAsync(46_000));
  expect(screen.getByText("Your session has expired. Sign again to continue.")).toBeTruthy();
  expect(sessionOf(OWNED)).toBeNull();
});

test("signing in can end all other sessions", async () => {
  const requests = visit();
  fireEvent.click(await screen.findByRole("button", { name: "Get message to sign" }));
  fireEvent.click(await screen.findByLabelText("End all other sessions for this address"));
  fireEvent.change(screen.getByLabelText("Signature"), { target: { value: SIGNATURE } });
  fireEvent.click(screen.getByRole("button", { name: "Open settings" }));
  expect(await screen.findByText("Minimum payout")).toBeTruthy();
  const proof = requests.find(({ path }) => path.endsWith("/session"));
  expect(proof?.body).toEqual({ text: TEXT, signature: SIGNATURE, end_others: true });
});

test("ending all sessions waits for the pool's confirmation", async () => {
  let isDone = false;
  const { changes } = showOwned({
    answers: {
      [`DELETE ${OF_OWNED}/sessions`]: () =>
        isDone ? new Response(null, { status: 204 }) : problem(503, "not_confirmed", "no majority"),
    },
  });
  const button = await screen.findByRole("button", { name: "End all sessions" });
  fireEvent.click(button);
  expect((await screen.findByRole("alert")).textContent).toContain(errors.codes.not_confirmed);
  expect(sessionOf(OWNED)?.secret).toBe(SECRET);
  isDone = true;
  fireEvent.click(button);
  expect(await screen.findByText(/All sessions for this address have ended/)).toBeTruthy();
  expect(sessionOf(OWNED)).toBeNull();
  expect(changes().map(({ path }) => path.split("/").pop())).toEqual(["sessions", "sessions"]);
});
