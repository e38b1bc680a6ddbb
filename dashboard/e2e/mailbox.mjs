// An SMTP server with TLS that stores the pool's emails for tests to read.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createServer } from "node:tls";
import { until } from "./pool.mjs";

const CERTIFICATE =
  "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=localhost " +
  "-addext subjectAltName=DNS:localhost -addext basicConstraints=critical,CA:FALSE";

export async function startMailbox() {
  const directory = mkdtempSync(join(tmpdir(), "raftpool-mailbox-"));
  const [key, cert] = ["key.pem", "cert.pem"].map((name) => join(directory, name));
  execFileSync("openssl", [...CERTIFICATE.split(" "), "-keyout", key, "-out", cert], {
    stdio: "pipe",
  });
  const mails = [];
  const server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (socket) =>
    receive(socket, mails),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address();
  return {
    /** Points the nodes at this server. */
    env: {
      RAFTPOOL__NOTIFICATIONS__MAIL: `{host="localhost",port=${port},encryption="tls",from="pool@example.org"}`,
      RAFTPOOL__NOTIFICATIONS__CA_FILE: cert,
    },
    /** Waits for an email to `to` whose body or headers match `pattern`, and returns the match. */
    find: (to, pattern, part = "text") =>
      until(`a mail to ${to} with ${pattern}`, () =>
        mails
          .filter(({ head }) => head.includes(to))
          .map((mail) => pattern.exec(mail[part])?.[0])
          .findLast(Boolean),
      ),
    stop: () => {
      server.close();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function receive(socket, mails) {
  let lines = null;
  const send = (line) => socket.write(`${line}\r\n`);
  // Nodes are killed while they are connected.
  socket.on("error", () => {});
  const reader = createInterface({ input: socket, crlfDelay: Infinity }).on("error", () => {});
  reader.on("line", (line) => {
    if (lines !== null && line !== ".") return lines.push(line.replace(/^\./, ""));
    if (lines !== null) mails.push(mailOf(lines));
    lines = line === "DATA" ? [] : null;
    send({ DATA: "354 go on", QUIT: "221 bye" }[line] ?? "250 ok");
  });
  send("220 localhost");
}

function mailOf(lines) {
  const head = lines.slice(0, lines.indexOf("")).join("\n");
  const body = lines.slice(lines.indexOf("") + 1).join("\n");
  const encoding = /^content-transfer-encoding: (.*)$/im.exec(head)?.[1];
  if (encoding === "base64") return { head, text: Buffer.from(body, "base64").toString() };
  if (encoding !== "quoted-printable") return { head, text: body };
  const escaped = body.replaceAll("=\n", "").replaceAll("%", "%25").replaceAll("=", "%");
  return { head, text: decodeURIComponent(escaped) };
}
