"""A strict and slow CA and DNS. Run as root under with-own-network: BIND takes port 53.

| Part | Source of its rules |
| pebble with -strict and a required binding, behind a front that delays each answer | RFC 8555; 7.3.4 for the binding |
| the front's refusals | RFC 8555, 6.6; the words of Let's Encrypt's "Rate Limits" |
| the front's renewal information, which pebble 2.4 lacks | RFC 9773, 4.1 and 4.2 |
| BIND with the zone example.org, wildcards and signed updates | RFC 4592 and RFC 2136 |
| Cloudflare's API, which publishes a record late | the calls of lego's provider for it |
"""
import base64
import http.client
import http.server
import json
import ssl
import subprocess
import threading
import time
import urllib.parse

from acme_kit import Authority
from cluster import free_ports, wait

ANSWER_SECONDS, PUBLISH_SECONDS = 0.03, 1.5
KEY = base64.b64encode(b"32 bytes, so that it has padding").decode()  # of the binding, and of the updates
ZONE = """$TTL 1
@ SOA ns ops 1 1 1 1 1
@ NS ns
ns A 127.0.0.1
@ A 127.0.0.1
* A 127.0.0.1
*.alias CNAME example.net.
*.delegated CNAME example.net.
_acme-challenge.delegated CNAME example.org.
"""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(ANSWER_SECONDS)
        status, body, headers = self.server.answer(self)
        if not isinstance(body, bytes):
            body, headers = json.dumps(body).encode(), {"Content-Type": "application/problem+json" if status >= 400 else "application/json", **headers}
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    do_HEAD = do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass


def refusal(status, kind, detail="no", retry_after=None):
    return status, {"type": f"urn:ietf:params:acme:error:{kind}", "detail": detail, "status": status}, {"Retry-After": retry_after} if retry_after else {}


class StrictAuthority(Authority):
    """`refusals` maps a part of a path to its answer. `windows` maps the id of a certificate to the times of its renewal."""

    def __init__(self, http_port=80):
        super().__init__(http_port, dns_port=53)
        self.refusals, self.windows, self.asked, self.records = {}, {}, [], {}
        self.inner, (self.port,) = urllib.parse.urlsplit(self.directory).netloc, free_ports(1)
        self.directory = f"https://127.0.0.1:{self.port}/dir"
        config = json.loads((self.dir / "pebble.json").read_text())
        config["pebble"].update(externalAccountBindingRequired=True, externalAccountMACKeys={"team": KEY.rstrip("=")})
        (self.dir / "pebble.json").write_text(json.dumps(config))
        (self.dir / "eab").write_text(f"team:{KEY}\n")
        (self.dir / "zone").write_text(ZONE)
        (self.dir / "named.conf").write_text(f"""key team {{ algorithm hmac-sha256; secret "{KEY}"; }};
options {{ directory "{self.dir}"; pid-file none; session-keyfile none; listen-on {{ 127.0.0.1; }}; listen-on-v6 {{ ::1; }};
    recursion no; dnssec-validation no; notify no; }};
controls {{ }};
zone example.org {{ type primary; file "zone"; allow-update {{ key team; }}; }};
""")
        self.commands["names"] = ["/usr/sbin/named", "-g", "-n1", "-c", self.dir / "named.conf"]
        self.commands["pebble"].append("-strict")
        # lego finds the zone's own server through /etc/resolv.conf.
        (self.dir / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.script("lego", f"""echo "$*" >>{self.dir}/orders
exec unshare --mount sh -c 'mount --bind {self.dir}/resolv.conf /etc/resolv.conf && exec lego "$@"' lego "$@" """)
        self.enable = [*self.enable[:3], f"--directory={self.directory}", f"--trust={self.trust}", f"--eab-file={self.dir}/eab"]
        self.front, self.api = (http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler) for port in (self.port, *free_ports(1)))
        self.front.answer, self.api.answer = self.answer, self.cloudflare
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.trust, self.dir / "key.pem")
        self.front.socket = tls.wrap_socket(self.front.socket, server_side=True, do_handshake_on_connect=False)
        self.client = ssl.create_default_context(cafile=self.trust)
        for server in self.front, self.api:
            server.handle_error = lambda *_: None  # Muster kills a lego that would sleep
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *how):
        for server in self.front, self.api:
            server.shutdown()
            server.server_close()
        super().__exit__(*how)

    def tell(self, *_, **__):
        wait(lambda: self.look_up("example.org", "A") == "127.0.0.1", "BIND answers", every=0.2)

    def look_up(self, name, kind):
        return subprocess.run(["dig", "+short", "+time=2", "@127.0.0.1", name, kind], capture_output=True, text=True).stdout.strip()

    def update(self, line):
        subprocess.run(["nsupdate", "-y", f"hmac-sha256:team:{KEY}"], input=f"server 127.0.0.1\nzone example.org\nupdate {line}\nsend\n", text=True, check=True)

    def answer(self, r):
        if not r.headers["User-Agent"]:
            return refusal(400, "malformed")
        for part, answer in list(self.refusals.items()):
            if part in r.path:
                return answer
        if r.path.startswith("/renewal/"):
            self.asked.append(r.path.split("/", 2)[2])
            window = self.windows.get(self.asked[-1])
            if window is None:
                return refusal(404, "malformed", retry_after=1)
            start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at)) for at in window)
            return 200, {"suggestedWindow": {"start": start, "end": end}}, {"Retry-After": 1}
        link = http.client.HTTPSConnection(self.inner, context=self.client)
        link.request(r.command, r.path, r.body, dict(r.headers))
        reply = link.getresponse()
        body = reply.read()
        link.close()
        if r.path == "/dir":
            return 200, {**json.loads(body), "renewalInfo": f"https://127.0.0.1:{self.port}/renewal"}, {}
        return reply.status, body, {k: ", ".join(reply.headers.get_all(k)) for k in reply.headers if k not in ("Transfer-Encoding", "Date", "Content-Length")}

    def cloudflare(self, r):
        name, result = urllib.parse.parse_qs(urllib.parse.urlsplit(r.path).query).get("name", [""])[0], {}
        if "dns_records" not in r.path:
            result = [{"id": "z"}] * (name == "example.org")
        elif r.command == "GET":
            result = [{"id": name, "content": self.records[name]}] if name in self.records else []
        elif r.command == "POST":
            given = json.loads(r.body)
            self.records[given["name"]] = given["content"]
            threading.Timer(PUBLISH_SECONDS, self.update, [f'add {given["name"]} 1 TXT "{given["content"]}"']).start()
        else:
            name = r.path.split("/")[-1]
            self.update(f'delete {name} TXT "{self.records.pop(name)}"')
        return 200, {"success": True, "result": result}, {}


def id_of(pem):
    """RFC 9773, 4.1."""
    text = subprocess.run(["openssl", "x509", "-noout", "-serial", "-ext", "authorityKeyIdentifier"], input=pem, capture_output=True, text=True, check=True).stdout.split()
    serial = int(text[0].removeprefix("serial="), 16)
    parts = bytes.fromhex(text[-1].removeprefix("keyid:").replace(":", "")), serial.to_bytes(serial.bit_length() // 8 + 1, "big")
    return ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in parts)
