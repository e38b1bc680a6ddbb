import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPage, serve } from "@/testing/render";
import { PendingSection, SecureSection } from "./securing";

const PASSWORD = "kettle marble orbit seventeen";

test.each([
  [[], { remove: [] }],
  [["a@b.org"], { remove: ["c1"] }],
  [["a@b.org", "xet:alice", "a@b.org"], { remove: ["xet:alice"] }],
])("securing after toggling %j sends %j", async (toggled, removal) => {
  const removed = [{ kind: "gateway_payments", name: "paypal", address: "xet:alice" }];
  const requests = serve({
    "GET /api/v1/account": { name: "farm" },
    "POST /api/v1/account/session": {},
    "POST /api/v1/account/secure": {},
    "POST /api/v1/account/secure/preview": { removed, restored: [], kept: [] },
  });
  const posted = () => requests.filter(({ body }) => JSON.stringify(body)?.includes(PASSWORD));
  renderPage(
    <SecureSection
      methods={[
        { kind: "wallet", id: "xet:alice", name: "xet:alice" },
        { kind: "email", id: "c1", name: "a@b.org" },
      ]}
    />,
  );
  fireEvent.click(await screen.findByText("Secure account"));
  await waitFor(() => expect(requests).toHaveLength(1));
  fireEvent.change(screen.getByLabelText("Password"), { target: { value: "old" } });
  fireEvent.click(screen.getByText("Log in again"));
  await screen.findByText(/^PayPal payouts stop until your wallet signs again/);
  const [first] = requests.filter(({ method }) => method === "POST");
  expect(first).toMatchObject({ path: "/api/v1/account/session", body: { password: "old" } });
  for (const name of toggled) fireEvent.click(screen.getByLabelText(`Remove ${name}`));
  fireEvent.change(screen.getByLabelText("New password"), { target: { value: PASSWORD } });
  fireEvent.click(screen.getByText("Secure and log out"));
  await waitFor(() => expect(posted()).toHaveLength(1));
  expect(posted()[0]?.body).toEqual({ password: PASSWORD, ...removal });
});

test("a recovery code ends the old 2FA methods, which no other pending change offers", async () => {
  const path = "/api/v1/account/former-factors/end";
  const requests = serve({ [`POST ${path}`]: new Response(null, { status: 204 }) });
  const change = { about: null, effective_at_ms: 4e12 };
  renderPage(
    <PendingSection
      pending={[
        { ...change, kind: "contact_added", about: "a@b.org", can_complete: false },
        { ...change, kind: "factors_changed", can_complete: true },
      ]}
    />,
  );
  fireEvent.click(await screen.findByRole("button", { name: "End old methods now" }));
  const code = await screen.findByLabelText("Code");
  fireEvent.change(code, { target: { value: "ABCD-EFGH" } });
  fireEvent.submit(code);
  await waitFor(() => expect(requests).toMatchObject([{ path, body: { code: "ABCD-EFGH" } }]));
});
