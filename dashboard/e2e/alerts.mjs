// "Alert me" on a phone, from the miner page to a verified channel, with every tap and field counted.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspectPage } from "./inspect.mjs";
import { json, until } from "./pool.mjs";
import { button, field, link, PASSWORD, visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const MAILBOX = "alerts@example.org";
const STEPS_MAX = 6;

export function alertTests(fixture) {
  test("on a phone: an offline alert by email takes at most six taps or fields", () =>
    visit(fixture, alertByMail, { view: "phone" }));
}

async function alertByMail(page, fixture) {
  let steps = 0;
  const step = (action) => {
    steps += 1;
    return action;
  };
  const api = (path) =>
    page.evaluate(async (url) => (await fetch(url)).json(), `/api/v1/account${path}`);
  await until(
    "a share",
    async () => (await json(`${fixture.pool.api(2)}/api/v1/miners/${ALICE}`))?.shares > 0,
  );
  await page.goto(`${fixture.balancer.url}/miner/${ALICE}`);

  await step(link(page, "Alert me").tap());
  await step(field(page, "Email address").fill(MAILBOX));
  await step(field(page, "Password").fill(PASSWORD));
  await inspectPage(page, "alert_setup");
  await step(button(page, "Turn on alerts").tap());
  await page.getByText("Open the link in the email").waitFor();
  // Opening the email counts as a tap.
  const url = await step(fixture.mailbox.find(MAILBOX, /http\S+\/account\/verify#\S+/));
  await step(page.goto(url));
  await page.getByText("The channel is verified and receives your alerts.").waitFor();
  assert.ok(steps <= STEPS_MAX, `${steps} taps or fields`);

  assert.deepEqual(
    (await api("")).addresses.map(({ address }) => address),
    [ALICE],
  );
  assert.deepEqual(
    (await api("/contacts")).items.map(({ state }) => state),
    ["on"],
  );
  const { kinds } = await api("/notices/settings");
  for (const wanted of ["worker_silent", "worker_back"]) {
    assert.ok(
      kinds.some(({ kind, is_on }) => kind === wanted && is_on),
      wanted,
    );
  }
  const status = await page.evaluate(
    async () => (await fetch("/api/v1/account", { method: "DELETE" })).status,
  );
  assert.equal(status, 204, "the account is deleted");
}
