"""Receivers of alerts on loopback: a web server, and the mail server aiosmtpd."""
import email
import email.policy
import http.server
import json
import logging
import ssl
import subprocess
import threading

from cluster import free_ports

QUICK = ["--alerts_interval=200ms", "--alerts_pending=1secs", "--alerts_resolve=1secs", "--alerts_batch=200ms", "--alerts_retry=50ms", "--alerts_heartbeat=1secs",
         "--alerts_per_hour=1000"]
SECRET = "hush-4711"  # in each URL or password
logging.getLogger("mail.log").setLevel(logging.CRITICAL)


class Receiver:
    """`settings` is the body for PUT /muster/alerts/receivers/NAME."""

    def options(self, folder, **changes):
        """The words after `muster alert add NAME`. A change to None leaves a setting out."""
        files = {"url": "url-file", "password": "password-file", "trust": "trust"}
        words = []
        for key, value in {**self.settings, **changes}.items():
            if value is not None and key in files:
                path = folder / f"receiver-{self.port}-{key}"
                path.write_text(value + "\n")
                words.append(f"--{files[key]}={path}")
            elif value is not None:
                words.append(f"--{key}={value}")
        return words

    def certify(self, folder):
        """Return a server's context with a new certificate, which the settings trust."""
        cert, key = folder / f"receiver-{self.port}.pem", folder / f"receiver-{self.port}.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=receiver", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-out", cert, "-keyout", key], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(cert, key)
        self.settings["trust"] = cert.read_text()
        return context


class Webhook(Receiver):
    """It answers with `status`, or hangs if that is None. `calls` has the path of each request, and `taken` the headers and text of those that got 200."""

    def __init__(self, kind="webhook", status=200, tls_folder=None, port=0, address="127.0.0.1"):
        self.status, self.calls, self.taken, self.ended = status, [], [], threading.Event()
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                length = int(self.headers.get("Content-Length", 0))
                body, answer = self.rfile.read(length), hook.status
                hook.calls.append(self.path)
                refusal = hook.refusal(body.decode())
                answer = 400 if refusal else answer
                if answer is None or len(body) < length:
                    hook.ended.wait()
                    return
                if answer == 200:
                    hook.taken.append((self.headers, body.decode()))
                self.send_response(answer)
                self.send_header("Location", "/moved")
                self.end_headers()
                self.wfile.write(f"{self.path} {refusal}".encode())

            do_GET = do_POST

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer((address, port), Handler)
        self.port = self.server.server_port
        self.settings = {"kind": kind, "url": f"{'https' if tls_folder else 'http'}://{address}:{self.port}/{SECRET}"}
        if tls_folder:
            self.server.socket = self.certify(tls_folder).wrap_socket(self.server.socket, server_side=True)

    def refusal(self, body):
        """The text of a 400 for this body, if it gets one."""
        return ""

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.1,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.server.shutdown()
        self.server.server_close()

    def texts(self):
        return [json.loads(body)["text"] if headers["Content-Type"] == "application/json" else body for headers, body in self.taken]

    def alerts(self):
        return [alert for _, body in self.taken for alert in json.loads(body)["alerts"]]


class Mail(Receiver):
    """`tls` is "starttls", "smtps" or None. With STARTTLS it demands the login, and otherwise it only offers one."""

    def __init__(self, folder, tls="starttls"):
        from aiosmtpd.controller import Controller  # the benchmarks use Webhook with any Python
        self.mails, self.recipients, self.logins, self.port = [], set(), [], free_ports(1)[0]
        self.settings = {"kind": "mail", "url": f"{'smtps' if tls == 'smtps' else 'smtp'}://127.0.0.1:{self.port}", "from": "muster@example.com", "to": "ops@example.com"}
        rules = {"auth_require_tls": False}
        if tls:
            context = self.certify(folder)
            rules = {**rules, "ssl_context": context} if tls == "smtps" else {"tls_context": context, "require_starttls": True, "auth_required": True}
            self.settings.update(user="muster", password=SECRET)
        self.server = Controller(self, "127.0.0.1", self.port, server_hostname="mail", ready_timeout=60, authenticator=self.log_in, **rules)

    def log_in(self, server, session, envelope, mechanism, data):
        from aiosmtpd.smtp import AuthResult
        self.logins.append(data.login)
        return AuthResult(success=(data.login, data.password) == (b"muster", SECRET.encode()), handled=False)

    async def handle_DATA(self, server, session, envelope):
        self.recipients.update(envelope.rcpt_tos)
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.default))
        return "250 OK"

    def __enter__(self):
        self.server.start()
        return self

    def __exit__(self, *_):
        self.server.stop()

    def texts(self):
        return [mail.get_content() for mail in self.mails]
