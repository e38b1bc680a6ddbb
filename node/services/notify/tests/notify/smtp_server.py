"""A mail server for tests, on loopback: aiosmtpd, and Python's own reader of mail.

    smtp_server.py starttls|tls|plain CERTIFICATE KEY

Prints its port, then a line of JSON for each mail that it takes; ends with its input, whose lines
it repeats, so that a reader knows when it has seen all. How a receiver's name begins says what
happens to a mail. The one log-in is "relay-user" with "relay-password"; none is needed.
While the file CERTIFICATE.closed exists, every recipient is rejected.
"""

import asyncio
import email
import email.policy
import json
import logging
import os
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

REFUSALS = {
    "nobody": "550 5.1.1 <{}>: Recipient address rejected",
    "greylisted": "451 4.7.1 Try again later",
    "elsewhere": "550 5.7.1 Relaying denied",
    "exim": "550 relay not permitted",
}


class Handler:
    def __init__(self):
        self.dropped = set()

    async def handle_RCPT(self, server, session, envelope, address, options):
        if os.path.exists(sys.argv[2] + ".closed"):
            return "550 relay not permitted"
        for name, refusal in REFUSALS.items():
            if address.startswith(name):
                return refusal.format(address.upper())
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        to = ",".join(envelope.rcpt_tos)
        if to.startswith("filtered"):
            return "554 5.6.0 Content refused"
        if to.startswith("quota"):
            return "554 5.2.0 Daily sending limit exceeded"
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        taken = {
            "to": to,
            "headers": {name.lower(): str(value) for name, value in mail.items()},
            "text": mail.get_content().replace("\r\n", "\n").rstrip("\n"),
            "is_ascii": envelope.content.isascii(),
            "is_logged_in": bool(session.authenticated),
        }
        print(json.dumps(taken), flush=True)
        if to.startswith("dropped") and to not in self.dropped:
            self.dropped.add(to)
            server.transport.abort()
        return "250 OK"


def authenticate(server, session, envelope, mechanism, data):
    is_right = (data.login, data.password) == (b"relay-user", b"relay-password")
    return AuthResult(success=is_right, handled=False)


async def main(mode, certificate, key):
    logging.disable()
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    handler, loop = Handler(), asyncio.get_running_loop()

    def session():
        return SMTP(
            handler,
            hostname="relay.test",
            tls_context=tls if mode == "starttls" else None,
            require_starttls=True,
            authenticator=authenticate,
            auth_require_tls=mode == "starttls",
        )

    server = await loop.create_server(session, "127.0.0.1", 0, ssl=tls if mode == "tls" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        print(line, end="", flush=True)


asyncio.run(main(*sys.argv[1:]))
