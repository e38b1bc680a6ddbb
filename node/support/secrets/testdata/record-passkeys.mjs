// Records responses of Chromium's virtual authenticator: node record-passkeys.mjs > passkeys.json
import { once } from "node:events";
import { createServer } from "node:http";
import { launch } from "../../../../dashboard/e2e/browser.mjs";

const server = createServer((_, response) => response.end("passkeys")).listen(0, "127.0.0.1");
await once(server, "listening");
const origin = `http://localhost:${server.address().port}`;
const browser = await launch();
const page = await browser.newPage();
const devtools = await page.context().newCDPSession(page);
await devtools.send("WebAuthn.enable");
await devtools.send("WebAuthn.addVirtualAuthenticator", {
  options: {
    protocol: "ctap2",
    ctap2Version: "ctap2_1",
    transport: "internal",
    hasResidentKey: true,
    hasUserVerification: true,
    isUserVerified: true,
    hasMinPinLength: true,
  },
});
await page.goto(origin);

// `isRich`: with certificates before the key, and an extension after it.
async function record([alg, isRich]) {
  const bytes = (text) => new TextEncoder().encode(text);
  const made = await navigator.credentials.create({
    publicKey: {
      challenge: bytes("the challenge to create"),
      rp: { name: "Pool" },
      user: { id: bytes("user"), name: "user", displayName: "user" },
      pubKeyCredParams: [{ type: "public-key", alg }],
      authenticatorSelection: { residentKey: "required", userVerification: "required" },
      attestation: isRich ? "direct" : "none",
      extensions: { minPinLength: isRich },
    },
  });
  const use = (userVerification) =>
    navigator.credentials.get({
      publicKey: {
        challenge: bytes("the challenge to get"),
        allowCredentials: [{ type: "public-key", id: made.rawId }],
        userVerification,
      },
    });
  const { clientDataJSON, attestationObject } = made.toJSON().response;
  return {
    alg,
    id: made.id,
    made: { clientDataJSON, attestationObject },
    used: (await use("required")).toJSON().response,
    unverified: (await use("discouraged")).toJSON().response,
  };
}

const passkeys = [];
for (const kind of [[-8, false], [-7, false], [-257, false], [-7, true]]) {
  passkeys.push(await page.evaluate(record, kind));
}
console.log(JSON.stringify({ chromium: browser.version(), origin, passkeys }, null, 2));
await browser.close();
server.close();
