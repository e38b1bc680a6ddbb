// Starts the system's WebKit and Firefox, and sends them WebDriver commands. Playwright needs its own
// patched builds of both, and Debian has no geckodriver, so Firefox is driven through Marionette.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINE_MS, until } from "./pool.mjs";

/** Marionette's name of each command, and its path in WebDriver. */
const COMMANDS = {
  Navigate: () => "url",
  ExecuteScript: () => "execute/sync",
  ElementClick: ({ id }) => `element/${id}/click`,
  ElementSendKeys: ({ id }) => `element/${id}/value`,
  SetWindowRect: () => "window/rect",
  TakeScreenshot: () => "screenshot",
};

export const DRIVERS = { WebKit: startWebKit, Firefox: startFirefox };

/**
 * Runs `steps` with a browser that has its own home directory. The browser has `send(command,
 * parameters)` and the directory `downloads`.
 */
export async function withBrowser(start, steps) {
  const home = mkdtempSync(join(tmpdir(), "raftpool-driver-"));
  const downloads = join(home, "Downloads");
  mkdirSync(downloads);
  const children = [];
  const launch = async (program, args, env) => {
    const child = spawn(program, args, {
      cwd: downloads,
      env: { PATH: process.env.PATH, HOME: home, ...env },
      stdio: ["ignore", "ignore", "ignore", "pipe"],
    });
    await once(child, "spawn");
    children.unshift({ child, exit: once(child, "exit") });
    return child;
  };
  try {
    await steps({ downloads, send: await start({ home, downloads, launch }) });
  } finally {
    for (const { child, exit } of children) {
      child.kill();
      await exit;
    }
    rmSync(home, { recursive: true, force: true, maxRetries: 10 });
  }
}

async function startWebKit({ home, downloads, launch }) {
  // The toolbar is otherwise wider than a phone.
  mkdirSync(join(home, ".config/gtk-3.0"), { recursive: true });
  writeFileSync(join(home, ".config/gtk-3.0/gtk.css"), "button { min-width: 0; padding: 0; }");
  writeFileSync(join(home, ".config/user-dirs.dirs"), `XDG_DOWNLOAD_DIR="${downloads}"\n`);
  const screen = await launch("Xvfb", ["-displayfd", "3", "-screen", "0", "1280x1024x24"]);
  const [number] = await once(screen.stdio[3], "data", deadline());
  const DISPLAY = `:${String(number).trim()}`;
  const port = await freePort();
  // In this locale, `navigator.language` is not a language tag.
  await launch("WebKitWebDriver", [`--port=${port}`], { DISPLAY, LC_ALL: "C.UTF-8" });
  const request = async (path, body) => {
    const options = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, { ...options, ...deadline() });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`cannot run ${path}: ${value.error}: ${value.message}`);
    return value;
  };
  await until("WebKit's driver", () => request("status").catch(() => null));
  const { sessionId } = await request("session", { capabilities: {} });
  return (name, parameters) =>
    request(`session/${sessionId}/${COMMANDS[name](parameters)}`, parameters);
}

async function startFirefox({ home, downloads, launch }) {
  const preferences = {
    "marionette.port": 0,
    "browser.download.folderList": 2,
    "browser.download.dir": downloads,
    "browser.download.alwaysOpenPanel": false,
    // Firefox would otherwise contact its maker's services.
    "network.dns.disabled": true,
    "network.proxy.type": 0,
    "toolkit.legacyUserProfileCustomizations.stylesheets": true,
  };
  const profile = join(home, "profile");
  mkdirSync(join(profile, "chrome"), { recursive: true });
  const lines = Object.entries(preferences).map(
    ([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`,
  );
  writeFileSync(join(profile, "user.js"), lines.join(""));
  // The smallest window is otherwise wider than a phone.
  writeFileSync(join(profile, "chrome/userChrome.css"), ":root { min-width: 0 !important; }");
  await launch("firefox", ["--headless", "--marionette", "--no-remote", "--profile", profile]);
  const file = join(profile, "MarionetteActivePort");
  const port = await until("Firefox", () => existsSync(file) && Number(readFileSync(file, "utf8")));
  const socket = connect(port, "127.0.0.1").setTimeout(DEADLINE_MS, () => socket.destroy());
  const messages = messagesOf(socket);
  // The first message is a greeting.
  await messages.next();
  let id = 0;
  const send = async (name, parameters = { full: false }) => {
    id += 1;
    const command = JSON.stringify([0, id, `WebDriver:${name}`, parameters]);
    socket.write(`${Buffer.byteLength(command)}:${command}`);
    const [, , error, result] = (await messages.next()).value;
    if (error) throw new Error(`cannot run ${name}: ${error.error}: ${error.message}`);
    return result?.value;
  };
  await send("NewSession", {});
  return send;
}

/** A Marionette message is its length in bytes, a colon, and JSON. */
async function* messagesOf(socket) {
  let unread = Buffer.alloc(0);
  for await (const chunk of socket) {
    unread = Buffer.concat([unread, chunk]);
    for (let colon = unread.indexOf(":"); colon !== -1; colon = unread.indexOf(":")) {
      const end = colon + 1 + Number(unread.subarray(0, colon));
      if (unread.length < end) break;
      yield JSON.parse(unread.subarray(colon + 1, end));
      unread = unread.subarray(end);
    }
  }
  throw new Error("the connection to Firefox has closed");
}

const deadline = () => ({ signal: AbortSignal.timeout(DEADLINE_MS) });

/** WebKit's driver cannot choose a port itself. */
async function freePort() {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}
