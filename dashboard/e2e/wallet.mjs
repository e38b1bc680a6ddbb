// Mock XSWD wallets that sign with the simulated network's wallet. Both follow xelis_wallet
// (src/api/xswd), which Genesix embeds. The page sends them an object, which is signed with the label of
// release 1.26, while a text is signed without it. The fixed port is never opened, because the page's
// socket is routed.
import assert from "node:assert/strict";
import { DEADLINE_MS } from "./pool.mjs";

/** Whether each wallet can show a request to its user. It disconnects otherwise. */
export const WALLETS = {
  xelis_wallet: () => true,
  // lib/features/wallet/domain/permission_rpc_request.dart
  "Genesix 0.2.0": ({ id, params = null }) =>
    Number.isInteger(id) && typeof params === "object" && !Array.isArray(params),
};

/** Signs a text, or an object of texts, with the simulated network's wallet, as its owner would manually. */
export function signWith({ url, user, password }) {
  const authorization = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
  return async (params) => {
    const response = await fetch(url, {
      method: "POST",
      headers: { authorization, "content-type": "application/json" },
      body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "sign_data", params }),
      signal: AbortSignal.timeout(DEADLINE_MS),
    });
    const { result, error } = await response.json();
    assert.match(String(result), /^[0-9a-f]{128}$/, JSON.stringify(error));
    return result;
  };
}

/**
 * Serves XSWD from the page's next load on, and returns a handle that acts as the wallet's user.
 */
export async function offerWallet(page, sign, program = "Genesix 0.2.0") {
  const user = { agrees: true };
  await page.routeWebSocket("ws://127.0.0.1:44325/xswd", (socket) => {
    let application = null;
    const response = (id, rest) => socket.send(JSON.stringify({ jsonrpc: "2.0", id, ...rest }));
    const reject = (id, kind) => response(id, { error: { code: -32004, kind, message: kind } });
    socket.onMessage(async (text) => {
      const message = JSON.parse(text);
      if (application === null) {
        if (!isApplication(message)) return reject(null, "INVALID_APPLICATION_DATA");
        application = message;
        return response(message.id, {
          result: { message: "Application has been registered", success: true },
        });
      }
      const { jsonrpc, id, method, params } = message;
      if (jsonrpc !== "2.0" || method !== "wallet.sign_data") return reject(id, "METHOD_NOT_FOUND");
      if (!application.permissions.includes("sign_data")) return reject(id, "PERMISSION_UNKNOWN");
      if (!WALLETS[program](message)) return socket.close();
      if (!user.agrees) return reject(id, "PERMISSION_DENIED");
      response(id, { result: await sign(params) });
    });
  });
  return user;
}

function isApplication({ id, name, description, url, permissions }) {
  return (
    /^[0-9a-f]{64}$/.test(id) &&
    Buffer.byteLength(name) <= 32 &&
    Buffer.byteLength(description) <= 255 &&
    /^https?:\/\//.test(url) &&
    Array.isArray(permissions)
  );
}
