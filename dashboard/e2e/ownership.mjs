// Whoever owns an address proves it by a signature of its wallet, and sets what only an owner may.
// The pool's own address is the one whose wallet the simulated network has, so it mines here too.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openPage, screenshot, settled } from "./browser.mjs";
import { violations } from "./look.mjs";
import { json, startMiner, until } from "./pool.mjs";
import { offerWallet, signWith } from "./wallet.mjs";

const WORKER = "owned";
const LABEL = "Cellar, left";
/** More than is ever earned here: a payout from the pool to itself would only be in the way. */
const THRESHOLD = { typed: "5000", atomic: "500000000000" };

export function ownershipTests(world) {
  test("the owner of an address proves it, and what they set holds on another node", async () => {
    const wallet = world.pool.wallet();
    const { address } = wallet;
    const api = (path) => json(`${world.pool.api(2)}/api/v1/miners/${address}${path}`);
    const stopMiner = startMiner(world.pool.stratum(2), address, WORKER);
    const { page, complaints, close } = await openPage(world.browser);
    try {
      await until("a share of the owner", async () => (await api(""))?.shares > 0);
      await page.goto(`${world.pool.api(1)}/miner/${address}?tab=settings`);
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
      const token = await makeToken(page);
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
      assert.deepEqual(complaints, []);
    } finally {
      stopMiner();
      await close();
    }
  });

  test("a wallet on the same machine signs over XSWD, once its user agrees", async () => {
    const wallet = world.pool.wallet();
    const { page, complaints, close } = await openPage(world.browser);
    try {
      const user = await offerWallet(page, signWith(wallet));
      const answer = await page.goto(`${world.pool.api(1)}/miner/${wallet.address}?tab=settings`);
      // A connection that the test answers itself is not held to the policy.
      assert.match(
        answer.headers()["content-security-policy"],
        /connect-src[^;]* ws:\/\/127\.0\.0\.1:44325/,
      );
      await page.getByRole("button", { name: "Get message to sign" }).click();
      user.agrees = false;
      await page.getByRole("button", { name: "Sign with wallet" }).click();
      await page.getByText("The request was declined in the wallet.").waitFor();
      user.agrees = true;
      await page.getByRole("button", { name: "Sign with wallet" }).click();
      await page.getByRole("region", { name: "Minimum payout" }).waitFor();
      assert.deepEqual(complaints, []);
    } finally {
      await close();
    }
  });

  test("a signature of another text opens nothing", async () => {
    const wallet = world.pool.wallet();
    const { page, close } = await openPage(world.browser);
    try {
      await page.goto(`${world.pool.api(1)}/miner/${wallet.address}?tab=settings`);
      await settled(page);
      await page.getByRole("button", { name: "Get message to sign" }).click();
      await page.getByText("Sign on the command line", { exact: true }).click();
      await page.getByLabel("Signature").fill(await signWith(wallet)("something else"));
      await page.getByRole("button", { name: "Open settings" }).click();
      await page.getByRole("alert").waitFor();
      assert.equal(await page.getByText("Minimum payout").count(), 0);
      const status = await fetch(
        `${world.pool.api(1)}/api/v1/miners/${wallet.address}/settings`,
      ).then((response) => response.status);
      assert.equal(status, 401, "settings without a session");
    } finally {
      await close();
    }
  });
}

/** From "get a text" to the settings, with the text that the page shows and no other. */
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

/** How much of the session is kept where another visitor of this browser would find it. */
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

async function makeToken(page) {
  const section = page.getByRole("region", { name: "Tokens" });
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
