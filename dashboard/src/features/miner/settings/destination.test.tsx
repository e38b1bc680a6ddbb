import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { errors } from "@/lib/messages/errors";
import { OF_OWNED, SECRET, sectionOf, settingsOf, showOwned } from "@/testing/owner";
import { type MockResponses, problem } from "@/testing/render";

const TITLE = "Payment destination";
const SIGNATURE = "0123456789abcdef".repeat(8);
const UNSIGNED = {
  provider: "paypal",
  account: "alice@example.org",
  awaits_signature: true,
  effective_at_ms: null,
} as const;

const messageFor = (account: string) => `Send your payouts to PayPal ${account}.`;

/** A node whose challenge names the destination that it currently stores. */
function show(responses: MockResponses = {}) {
  const settings = settingsOf({ destination: UNSIGNED });
  const { changes } = showOwned({
    settings,
    answers: {
      [`POST ${OF_OWNED}/destination/challenge`]: () => ({
        text: messageFor(settings.destination?.account ?? ""),
        expires_at_ms: Date.now() + 600_000,
      }),
      [`PUT ${OF_OWNED}/destination/signature`]: () =>
        Object.assign(settings, { destination: { ...UNSIGNED, awaits_signature: false } }),
      [`DELETE ${OF_OWNED}/destination`]: () => Object.assign(settings, { destination: null }),
      ...responses,
    },
  });
  return { settings, changes };
}

async function requestMessage() {
  fireEvent.click(await screen.findByText("Review and sign"));
  fireEvent.click(screen.getByText("Get message to sign"));
}

async function sign() {
  await requestMessage();
  fireEvent.change(await screen.findByLabelText("Signature"), { target: { value: SIGNATURE } });
  fireEvent.click(screen.getByText("Confirm destination"));
}

test("a destination becomes active once its message is signed", async () => {
  const { changes } = show();
  const section = await sectionOf(TITLE);
  section.getByText(UNSIGNED.account);
  section.getByText("Awaiting your wallet’s signature");
  await sign();
  await section.findByText("Active");
  expect(changes().at(-1)).toMatchObject({
    body: { text: messageFor(UNSIGNED.account), signature: SIGNATURE },
    authorization: `Bearer ${SECRET}`,
  });
});

test("a destination that was replaced after the page loaded is shown before signing", async () => {
  const { settings } = show();
  const section = await sectionOf(TITLE);
  settings.destination = { ...UNSIGNED, account: "other@example.org" };
  await requestMessage();
  await screen.findByText(messageFor("other@example.org"));
  await section.findByText("other@example.org");
  expect(document.body.textContent).not.toContain(UNSIGNED.account);
});

test("a rejected signature is explained and the destination stays unsigned", async () => {
  show({
    [`PUT ${OF_OWNED}/destination/signature`]: problem(403, "signature_wrong", "another wallet"),
  });
  await sign();
  await screen.findByText(errors.codes.signature_wrong);
  screen.getByText("Awaiting your wallet’s signature");
});

test("the owner removes a destination without signing it", async () => {
  const { changes } = show();
  fireEvent.click(await screen.findByText("Remove destination"));
  await waitFor(() => expect(screen.queryByText(TITLE)).toBeNull());
  expect(changes()).toMatchObject([{ method: "DELETE", path: `${OF_OWNED}/destination` }]);
});
