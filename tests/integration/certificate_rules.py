"""Orders at the strict CA and DNS of strict_acme_kit.py, with the lego in PATH. Most tests run muster-certificate as the leader does."""
import json
import os
import pathlib
import socket
import ssl
import subprocess
import tempfile
import time

import cluster
from certificate_orders import row, says
from cluster import Cluster, check, wait
from strict_acme_kit import KEY, StrictAuthority, id_of, refusal

HOURS_28 = 28 * 3600
UPDATES = {"RFC2136_NAMESERVER": "127.0.0.1", "RFC2136_TSIG_ALGORITHM": "hmac-sha256.", "RFC2136_TSIG_KEY": "team", "RFC2136_TSIG_SECRET": KEY}


def step(verb, **given):
    program = pathlib.Path(cluster.MUSTER).resolve().with_name("muster-certificate")
    return json.loads(subprocess.run([program, verb], input=json.dumps({"lego": "lego", **given}), capture_output=True, text=True, timeout=240).stdout)


def orders_at(ca):
    account = step("account")["key"]
    return lambda name, provider="rfc2136", variables=UPDATES, **more: step(
        "order", name=name, provider=provider, variables=variables, account=account, email="ops@example.org", directory=ca.directory,
        trust=ca.trust.read_text(), eab=f"team:{KEY}", resolver="127.0.0.1:53", **{"lego": str(ca.dir / "lego"), **more})


def the_time_of_a_refusal_is_found():
    with StrictAuthority() as ca:
        order = orders_at(ca)
        for part, answer, words in ("order-plz", refusal(429, "rateLimited", retry_after=HOURS_28), "rate limits"), ("/dir", (503, b"busy", {"Retry-After": HOURS_28}), "busy"):
            ca.refusals = {part: answer}
            got = order("a.example.org")
            check(got["wait"] == HOURS_28 * 1000 and words in got["failure"], "the header gives the wait", got)
        ca.refusals = {"order-plz": refusal(429, "rateLimited", "too many certificates (5), retry after 2100-01-01 00:00:00 UTC: see", HOURS_28)}
        got = order("a.example.org")
        check(got["retry_at"] == 4102444801000 and "too many" in got["quote"], "Let's Encrypt's words give the time", got)
        ca.refusals = {"order-plz": refusal(400, "rejectedIdentifier", retry_after=HOURS_28)}
        got = order("a.example.org")
        check(got["wait"] == got["retry_at"] == 0 and "DEBUG" not in got["quote"], "another refusal has no time", got)
        check(not got["unsent"], "a refused order counts", got)
        ca.directory = "https://127.0.0.1:1/dir"
        got = order("a.example.org")
        check(got["unsent"] and "cannot reach" in got["failure"], "an order that has not reached the CA does not", got)


def only_the_ca_names_a_time():
    """The lines have the forms of lego 4 and 5. lego's client for deSEC logs its waits as the client for the CA does."""
    with tempfile.TemporaryDirectory() as name:
        lego = pathlib.Path(name, "lego")

        def order(line, then):
            lego.write_text(f"#!/bin/sh\n[ $1 = --version ] && exit\necho '{line}'\n{then}\nexit 1\n")
            lego.chmod(0o755)
            return step("order", name="a.example.org", account="key", email="ops@example.org", directory="https://127.0.0.1:1/dir", lego=str(lego))

        for form in ("2026/01/01 00:00:00 [DEBUG] POST {} (status: 429): retrying in 45s (4 left)",
                     'time=2026-01-01T00:00:00.000Z level=DEBUG msg="retrying request" request="POST {} (status: 429)" timeout=45s remaining=4'):
            got = order(form.format("https://127.0.0.1:1/order"), "sleep 600")
            check(got["wait"] == 45000, "lego does not sleep through a wait of the CA", got)
            got = order(form.format("https://127.0.0.1:2/rrsets"), "sleep 0.2; echo 2026/01/01 00:00:45 it went on")
            check(got["wait"] == 0 and got.get("quote") == "it went on", "lego may wait for a DNS provider", got)
        got = order('2026/01/01 00:00:00 acme: error: 403 :: urn:ietf:params:acme:error:unauthorized :: Invalid response: "retry after 2100-01-01 00:00:00"', "")
        check(got["retry_at"] == 0 and "wrong answer" in got["failure"], "a page that the CA quotes holds no name back", got)


def only_a_delegation_is_followed():
    with StrictAuthority() as ca:
        order = orders_at(ca)
        api = {"CLOUDFLARE_BASE_URL": f"http://127.0.0.1:{ca.api.server_port}", "CLOUDFLARE_DNS_API_TOKEN": "token"}
        for name, provider, variables in ("*.alias.example.org", "rfc2136", UPDATES), ("*.delegated.example.org", "cloudflare", api):
            got = order(name, provider, variables)
            check("pem" in got, f"{name} gets its certificate", got)
        check(not ca.records and not ca.look_up("example.org", "TXT") and ca.look_up("_acme-challenge.alias.example.org", "CNAME") == "example.net.", "the records are removed")


def each_lego_is_called_in_its_way():
    with StrictAuthority() as ca:
        order, lego = orders_at(ca), ca.dir / "lego5"
        lego.symlink_to(pathlib.Path(__file__).resolve().with_name("lego_5.py"))
        got = order("*.example.org", lego=str(lego))
        known = (ca.dir / "registered").read_text()
        check("pem" in got and "PRIVATE KEY" in known, "lego 5 registers the cluster's key, and orders", got)
        ca.refusals = {"order-plz": refusal(400, "rejectedIdentifier")}
        got = order("a.example.org", lego=str(lego))
        check(got["failure"] == "the CA refuses this name" and "progress" not in got["quote"], "its errors are read", got)
        token, key = {"HETZNER_API_TOKEN": "t"}, {"HETZNER_API_KEY": "k"}
        for version, provider, variables, words in (("dev", "hetzner", token, "lego 4.27 or newer"), ("v4.27.0", "hetzner", token, ""), ("5.1.0", "hetzner", key, "HETZNER_API_TOKEN"),
                                                    ("4.30.1", "gandiv5", {}, "lego 4.31 or newer"), ("4.35.2", "gandiv5", {}, ""), ("dev", "netcup", {}, ""),
                                                    ("dev", "netcup", {"NETCUP_PROPAGATION_TIMEOUT": "20m"}, "seconds")):
            ca.script("some", f"echo lego version {version} linux/amd64")
            failure = step("provider", lego=str(ca.dir / "some"), provider=provider, variables=variables).get("failure", "")
            check(words in failure and bool(words) == bool(failure), f"lego {version} with {provider} gives '{words}'", failure)
        ca.script("some", 'echo "waits $NETCUP_PROPAGATION_TIMEOUT."; exit 1')
        for variables, seconds in ({}, 900), ({"NETCUP_PROPAGATION_TIMEOUT": "1200"}, 1200):
            got = order("a.example.org", "netcup", variables, lego=str(ca.dir / "some"))
            check(got["quote"] == f"waits {seconds}.", "a slow provider gets its time", got)


def a_cluster_follows_the_ca():
    port, https_port = cluster.free_ports(2)
    flags = ["--gateway", f"--gateway_http_port={port}", f"--gateway_https_port={https_port}", "--certificates_retry=2secs"]
    with StrictAuthority(port) as ca, Cluster([*flags, *ca.master_flags], docker="") as c:
        def expose(*names):
            app = {"id": "/web", "cmd": "sleep 600", "instances": 0, "portDefinitions": [{"port": 0}], "expose": [{"port": 0, "host": name} for name in names]}
            return says(c, "apply -f -", given=json.dumps(app))

        def served(name):
            context = ssl.create_default_context(cafile=ca.root)
            with context.wrap_socket(socket.create_connection(("127.0.0.1", https_port), 60), server_hostname=name) as s:
                return ssl.DER_cert_to_PEM_cert(s.getpeercert(True))

        def tries_without_long_pause(name):
            found = row(c, name, "reason", "cannot reach")
            check((found.get("next_try") or "") < time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + 5)), "the pause does not outgrow --certificates_retry", found)
            return ca.orders(name)

        wait(lambda: c.ask("GET", "/muster/certificates")[0] == 200, "the store is loaded")
        says(c, " ".join(ca.enable), "enabled")
        says(c, "https dns p.example.org --provider=hetzner --login=-", "Nothing is changed", "HETZNER_API_KEY=old", fails=True)
        says(c, "https dns p.example.org --provider=rfc2136 --login=-", given="\n".join(f"{k}={v}" for k, v in UPDATES.items()))
        names = "*.p.example.org", "a.p.example.org", "b.p.example.org"
        expose(*names)
        for name in names:
            row(c, name, "gateways", "'serves': True")
        first = served("a.p.example.org")
        check(first == served("b.p.example.org") and ca.issued() == 1, "one certificate covers the names")
        says(c, "certificate renew a.p.example.org", "Renew '*.p.example.org'", fails=True)

        ca.windows[id_of(first)] = time.time() + 86400, time.time() + 2 * 86400
        ca.asked.clear()
        wait(lambda: ca.asked.count(id_of(first)) >= 2, "the leader asks again, as Retry-After says")
        check(ca.orders(names[0]) == 1, "a later window causes no order")
        ca.windows[id_of(first)] = time.time() - 7200, time.time() - 3600
        wait(lambda: served("a.p.example.org") != first, "a revoked certificate is replaced", every=0.3)

        ca.refusals = {"order-plz": refusal(429, "rateLimited", retry_after=HOURS_28)}
        expose(*names, "new.example.org")
        next_try = row(c, "new.example.org", "reason", "rate limits")["next_try"]
        check(next_try > time.strftime("%Y-%m-%dT%H", time.gmtime(time.time() + HOURS_28 - 3600)), "the next try is at the CA's time", next_try)
        says(c, "certificate renew new.example.org", "the CA has named a later time", fails=True)
        ca.refusals = {}
        says(c, " ".join(ca.enable), "enabled")
        row(c, "new.example.org", "state", "valid")

        if not cluster.IS_SHORT:
            ca.refusals = {"/dir": (200, b"the page of a proxy", {})}
            expose(*names, "late.example.org")
            wait(lambda: tries_without_long_pause("late.example.org") > 4, "five orders have not reached the CA", 120, every=0.3)
            ca.refusals = {}
            row(c, "late.example.org", "state", "valid")


if __name__ == "__main__":
    for variable in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[variable]
    cluster.main(the_time_of_a_refusal_is_found, only_the_ca_names_a_time, a_cluster_follows_the_ca,
                 *cluster.if_long(only_a_delegation_is_followed, each_lego_is_called_in_its_way))
