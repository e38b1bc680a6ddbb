// An owner proves an address with a wallet signature and changes its settings. The test mines to
// the pool's address, the only one with a wallet in the simulated network.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openPage, screenshot, settled } from "./browser.mjs";
import { violations } from "./inspect.mjs";
import { json, startMiner, until } from "./pool.mjs";
import { offerWallet, signWith, WALLETS } from "./wallet.mjs";

const WORKER = "owned";
const LABEL = "Cellar, left";
/** More than the test earns, because a payout from the pool to itself would interfere. */
const THRESHOLD = { typed: "5000", atomic: "500000000000" };

export function ownershipTests(fixture) {
  test("an owner proves an address, and the settings apply on another node", async () => {
    const wallet = fixture.pool.wallet();
    const { address } = wallet;
    const api = (path) => json(`${fixture.pool.api(2)}/api/v1/miners/${address}${path}`);
    const stopMiner = startMiner(fixture.pool.stratum(2), address, WORKER);
    const { page, browserErrors, close } = await openPage(fixture.browser);
    try {
      await until("a share of the owner", async () => (await api(""))?.shares > 0);
      await page.goto(`${fixture.pool.api(1)}/miner/${address}?tab=settings`);
      await settled(page);
      await prove(page, signWith(wallet));
      assert.equal(await secretsLeftBehind(page), 0, "the session is in what outlives the tab");

      await setThreshold(page, THRESHOLD.typed);
      await until(
        "the threshold on another node",
        async () => (await api(""))?.preferences.own_threshold_atomic === THRESHOLD.atomic,
      );
      await nameWorker(page);
      await until(
        "the label on another node",
        async () => (await api(`/workers/${WORKER}`))?.label === LABEL,
      );
      const token = await createToken(page);
      await screenshot(page, "ownership", { fullPage: true });
      assert.deepEqual(await violations(page), []);
      await revokeToken(page);
      assert.equal(await page.getByText(token).count(), 0, "a token was shown again");

      await page.reload();
      await page.getByText("Ownership of this address is verified.").waitFor();
      await page.getByRole("button", { name: "End session" }).click();
      await page.getByText("You have ended the session.").waitFor();
      await page.reload();
      await page.getByRole("button", { name: "Get message to sign" }).waitFor();
      assert.deepEqual(browserErrors, []);
    } finally {
      stopMiner();
      await close();
    }
  });

  for (const program of Object.keys(WALLETS)) {
    test(`${program} signs over XSWD, once its user agrees`, async () => {
      const wallet = fixture.pool.wallet();
      const { page, browserErrors, close } = await openPage(fixture.browser);
      try {
        const user = await offerWallet(page, signWith(wallet), program);
        const response = await page.goto(
          `${fixture.pool.api(1)}/miner/${wallet.address}?tab=settings`,
        );
        // The content security policy does not apply to a connection that the test mocks.
        assert.match(
          response.headers()["content-security-policy"],
          /connect-src[^;]* ws:\/\/127\.0\.0\.1:44325/,
        );
        await page.getByRole("button", { name: "Get message to sign" }).click();
        user.agrees = false;
        await page.getByRole("button", { name: "Sign with wallet" }).click();
        await page.getByText("The request was declined in the wallet.").waitFor();
        user.agrees = true;
        await page.getByRole("button", { name: "Sign with wallet" }).click();
        await page.getByRole("region", { name: "Minimum payout" }).waitFor();
        assert.deepEqual(browserErrors, []);
      } finally {
        await close();
      }
    });
  }

  test("a signature of another message is rejected", async () => {
    const wallet = fixture.pool.wallet();
    const { page, close } = await openPage(fixture.browser);
    try {
      await page.goto(`${fixture.pool.api(1)}/miner/${wallet.address}?tab=settings`);
      await settled(page);
      await page.getByRole("button", { name: "Get message to sign" }).click();
      await page.getByText("Sign on the command line", { exact: true }).click();
      await page.getByLabel("Signature").fill(await signWith(wallet)("something else"));
      await page.getByRole("button", { name: "Open settings" }).click();
      await page.getByRole("alert").waitFor();
      assert.equal(await page.getByText("Minimum payout").count(), 0);
      const status = await fetch(
        `${fixture.pool.api(1)}/api/v1/miners/${wallet.address}/settings`,
      ).then((response) => response.status);
      assert.equal(status, 401, "settings without a session");
    } finally {
      await close();
    }
  });
}

/** Requests a message, signs the one that the page shows, and opens the settings. */
async function prove(page, sign) {
  await page.getByRole("button", { name: "Get message to sign" }).click();
  const step = page.getByRole("region", { name: "1. Review the message" });
  const text = await step.locator("code").textContent();
  await page.getByText("Sign on the command line", { exact: true }).click();
  const command = await page.locator("code", { hasText: /^curl/ }).textContent();
  assert.ok(command.includes("sign_data"), command);
  await page.getByLabel("Signature").fill(await sign(text));
  await page.getByRole("button", { name: "Open settings" }).click();
  await page.getByRole("region", { name: "Minimum payout" }).waitFor();
  await settled(page);
  await page.getByText(/^Your session expires in \d+ minutes/).waitFor();
}

/** Counts the session data that another user of this browser could find. */
function secretsLeftBehind(page) {
  return page.evaluate(
    () =>
      [...Object.values(localStorage), document.cookie, location.href].filter((kept) =>
        kept.includes("rps_"),
      ).length,
  );
}

async function setThreshold(page, amount) {
  const section = page.getByRole("region", { name: "Minimum payout" });
  await section.getByLabel("Minimum payout (XEL)").fill(amount);
  await section.getByRole("button", { name: "Save" }).click();
  await section.getByText("(custom)").waitFor();
}

async function nameWorker(page) {
  const section = page.getByRole("region", { name: "Worker labels" });
  await section.getByRole("button", { name: `Edit label for ${WORKER}` }).click();
  await section.getByLabel(`Label for ${WORKER}`).fill(LABEL);
  await page.keyboard.press("Enter");
  await section.getByText(LABEL).waitFor();
}

async function createToken(page) {
  const section = page.getByRole("region", { name: "Tokens" });
  await section.getByRole("heading", { name: "Tokens" }).click();
  await section.getByLabel("Token name").fill("browser test");
  await section.getByRole("button", { name: "Create token" }).click();
  const dialog = page.locator("dialog[open]");
  const token = await dialog.locator("code", { hasText: /^rpt_/ }).textContent();
  await dialog.getByRole("button", { name: "I have copied it" }).click();
  await section.getByRole("cell", { name: "browser test", exact: true }).waitFor();
  return token;
}

async function revokeToken(page) {
  const section = page.getByRole("region", { name: "Tokens" });
  await section.getByRole("button", { name: "Revoke token “browser test”" }).click();
  const dialog = page.locator("dialog[open]");
  await dialog.getByRole("button", { name: "Revoke" }).click();
  await section.getByText("No tokens yet").waitFor();
}
