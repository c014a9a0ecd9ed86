"""Orders of one master with lego and pebble, and the reasons why a name has no certificate. tests/unit/certificates simulates the waits and the failovers."""
import http.server
import json
import subprocess
import threading

import cluster
from acme_kit import Authority
from alert_kit import QUICK, Webhook
from cluster import Cluster, check, wait

SECRET = "not-for-any-reader"
# A name, its address, its reason, and the orders that it may cost.
WRONG = (("nowhere.example.org", None, "no address", 0), ("elsewhere.example.org", "127.0.0.2", "points to 127.0.0.2", 0),
         ("closed.example.org", "127.0.0.3", "of 127.0.0.3 is closed", 1), ("refused.example.org", "127.0.0.1", "the CA refuses this name", 1),
         ("*.zone.example.org", None, "needs a DNS provider", 0), ("localhost", None, "no CA", 0), ("127.0.0.1", None, "IP address", 0))


class Other(http.server.BaseHTTPRequestHandler):
    """An inner server that is no gateway, and Cloudflare's API."""
    records = []

    def do_GET(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        if (self.command, self.path) == ("POST", "/zones/z/dns_records"):
            self.records.append({"id": "r", **body})
            self.server.ca.tell("set-txt", host=body["name"] + ".", value=body["content"])
        elif (self.command, self.path) == ("DELETE", "/zones/z/dns_records/r"):
            self.records.clear()
        result = self.records if "dns_records" in self.path else [{"id": "z"}] * (self.path == "/zones?name=example.org")
        self.send_response(200)
        self.end_headers()
        token = self.headers.get("Authorization", SECRET)
        self.wfile.write(json.dumps({"success": token == f"Bearer {SECRET}", "result": result, "errors": [{"message": f"bad token {token}"}]}).encode())

    do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass


def says(c, words, text="", given="", fails=False):
    done = subprocess.run([cluster.MUSTER, *words.split(), f"--url=http://127.0.0.1:{c.api}"], input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180)
    check((done.returncode != 0) == fails and text in done.stdout and SECRET not in done.stdout, f"'{words}' says '{text}', and no secret", done.stdout)
    return done.stdout


def row(c, name, member, text):
    def found():
        rows = c.get("/muster/certificates")["certificates"]
        return next((r for r in rows if r["name"] == name and text in str(r.get(member))), None)
    return wait(found, f"the {member} of {name} has '{text}'", 120, every=0.3)


def each_wrong_name_has_its_reason(c, ca, hook):
    for name, address, *_ in (*WRONG, ("good.example.org", "127.0.0.1")):
        if address:
            ca.point(name, address)
    expose = [{"port": 0, "host": name} for name, *_ in (*WRONG, ["good.example.org"])]
    # The good name makes the account alone, because pebble refuses one of two equal accounts that come at the same moment.
    first, app = (json.dumps({"id": "/web", "cmd": "sleep 600", "instances": 0, "portDefinitions": [{"port": 0}], "expose": part}) for part in (expose[-1:], expose))
    check("certificate" not in says(c, "apply -f -", given=first), "without HTTPS, a release says nothing of it")
    says(c, "alert add hook " + " ".join(hook.options(c.dir)))
    says(c, " ".join(ca.enable), "enabled")
    row(c, "good.example.org", "gateways", "'serves': True")
    says(c, "apply -f - --detach", given=app)
    row(c, "closed.example.org", "reason", "the CA cannot connect")
    for name, _, reason, orders in WRONG:
        row(c, name, "reason", reason)
        check(ca.orders(name) == orders, f"{name} costs {orders} orders")
    for text in says(c, "apply -f -", "https://good.example.org has its certificate", app), says(c, "certificate list", "forbidden by policy"):
        check(all(reason in text for _, _, reason, _ in WRONG), "the command gives all reasons", text)
    wait(lambda: {f"certificate/{name}" for name, *_ in WRONG[:5]} <= {a["key"] for a in hook.alerts()}, "each mistake has an alert")
    check("localhost" not in str(hook.texts()), "a local name has no alert")
    says(c, "certificate renew good.example.org", "--certificates_per_week", fails=True)


def a_zone_gives_a_wildcard(c, port):
    command, lines = "https dns zone.example.org --provider=cloudflare --login=-", f"CLOUDFLARE_BASE_URL=http://127.0.0.2:{port}\nCLOUDFLARE_DNS_API_TOKEN={SECRET}"
    says(c, command, "line 3", f"{lines}\nEXEC_PATH={c.dir}/mine", fails=True)
    says(c, command, given=lines + "-old")
    check(SECRET not in str(row(c, "*.zone.example.org", "detail", "bad token")), "lego's words have no credential")
    says(c, command, given=lines)
    row(c, "*.zone.example.org", "state", "valid")
    check(not Other.records, "the TXT record is removed")


def an_own_certificate_wins(c, ca, hook):
    subprocess.run(["openssl", "req", "-x509", "-key", ca.dir / "key.pem", "-subj", "/CN=own", "-addext", "subjectAltName=DNS:*.example.org", "-out", c.dir / "own"], check=True)
    key, chain = (ca.dir / "key.pem").read_text(), (c.dir / "own").read_text()
    for name, pem, text in ("a.example.org", chain, "its key"), ("a.example.org", ca.root.read_text() + key, "does not belong"), ("example.org", chain + key, "not for this name"):
        says(c, f"certificate set {name} -", text, pem, fails=True)
    in_the_way = c.dir / "work/traffic/https/nowhere.example.org"
    in_the_way.mkdir()
    says(c, "certificate set *.example.org -", given=key + chain)
    version = row(c, "nowhere.example.org", "source", "own")["version"]
    wait(lambda: "cannot write the certificate" in str(hook.texts()), "the fault of a gateway has an alert")
    in_the_way.rmdir()
    for name, pem in ("joined", key.strip() + chain), ("indented", (key + chain).replace("\n", "\n\n  ")), ("explained", "Modulus:\n" * 3000 + key + chain):
        says(c, f"certificate set {name}.example.org -", given=pem)
        row(c, f"{name}.example.org", "version", version)
    says(c, "certificate set a.example.org -", "undamaged", key + chain + chain[1:], fails=True)
    weak = subprocess.run(["openssl", "x509", "-in", c.dir / "own", "-sha1", "-CA", ca.trust, "-CAkey", ca.dir / "key.pem"], check=True, capture_output=True, text=True)
    says(c, "certificate set a.example.org -", "SHA-1", weak.stdout + key, fails=True)
    says(c, "certificate remove *.example.org")
    row(c, "nowhere.example.org", "state", "failing")


def a_backup_has_everything(c, ca, https_port):
    says(c, "secret key rotate")
    says(c, f"backup save {c.dir}/saved")
    says(c, "https dns zone.example.org --remove")
    says(c, "https disable --yes")
    row(c, "good.example.org", "state", "unused")

    def is_served():
        return ca.curl("--no-fail", "--cacert", ca.root, "--resolve", f"good.example.org:{https_port}:127.0.0.1", f"https://good.example.org:{https_port}/")
    wait(lambda: not is_served(), "the gateway drops the certificate", every=0.5)
    says(c, f"backup restore {c.dir}/saved --replace --yes")
    wait(is_served, "the gateway serves the certificate again", every=0.5)
    says(c, "certificate list", "DNS zone: zone.example.org")
    check(ca.issued() == 2 and ca.orders("refused.example.org") == 1, "nothing is ordered twice")
    written = c.processes[0].log.read_bytes() + (c.dir / "saved").read_bytes()
    check(SECRET.encode() not in written and b"PRIVATE KEY" not in written, "the log and the backup show no secret")


def names_get_a_certificate_or_a_reason():
    port, https_port = cluster.free_ports(2)
    flags = [*QUICK, "--gateway", f"--gateway_http_port={port}", f"--gateway_https_port={https_port}", "--certificates_per_week=1",
             "--certificates_allow=CLOUDFLARE_BASE_URL"]
    with http.server.ThreadingHTTPServer(("127.0.0.2", port), Other) as other, Authority(port, blocked=["refused.example.org"]) as ca, Webhook() as hook, \
            Cluster([*flags, *ca.master_flags], docker="") as c:
        other.ca = ca
        threading.Thread(target=other.serve_forever, daemon=True).start()
        wait(lambda: all(c.ask("GET", f"/muster/{part}")[0] == 200 for part in ("alerts", "certificates")), "the store is loaded")
        each_wrong_name_has_its_reason(c, ca, hook)
        says(c, "https console admin.example.org", "require authentication", fails=True)
        says(c, "https console good.example.org", "an app has it", fails=True)
        a_zone_gives_a_wildcard(c, port)
        an_own_certificate_wins(c, ca, hook)
        a_backup_has_everything(c, ca, https_port)


if __name__ == "__main__":
    cluster.main(names_get_a_certificate_or_a_reason)
