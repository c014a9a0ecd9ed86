"""A CA (pebble) and its name server (pebble-challtestsrv) for tests of certificates.

Give `master_flags` to every master. With them, a master asks only this name server, and lego refuses every other CA.
"""
import json
import pathlib
import shutil
import subprocess
import tempfile

from cluster import free_ports, wait


class Authority:
    """Names have no address until point(). `prefix` runs a command in the network that has `address`. The CA refuses the names `blocked`."""

    def __init__(self, http_port=80, address="127.0.0.1", prefix=(), lifetime_seconds=90 * 86400, blocked=(), dns_port=None):
        self.address, self.prefix = address, list(prefix)
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-acme-"))
        acme, self.management, resolver, self.zone = (f"{address}:{port}" for port in free_ports(4))
        resolver = f"{address}:{dns_port}" if dns_port else resolver
        self.directory = f"https://{acme}/dir"
        self.trust, self.root = self.dir / "trust.pem", self.dir / "root.pem"  # of the CA's API, and of what it issues
        self.hold = self.dir / "hold"  # while this file exists, an order does not end, although the CA has answered
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble", "-addext",
                        f"subjectAltName=IP:{address}", "-out", self.trust, "-keyout", self.dir / "key.pem"], check=True, capture_output=True)
        (self.dir / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": acme, "managementListenAddress": self.management, "certificate": str(self.trust), "privateKey": str(self.dir / "key.pem"),
            "httpPort": http_port, "certificateValidityPeriod": lifetime_seconds, "domainBlocklist": list(blocked)}}))
        (self.dir / "orders").touch()
        # This name server has no NS records, so lego cannot ask the zone's own servers.
        self.script("lego", f"""case "$*" in --version) exec lego --version;; *--server={self.directory}*) ;; *) echo "this is not the test's CA"; exit 1;; esac
echo "$*" >>{self.dir}/orders
EXEC_POLLING_INTERVAL=1 lego --dns.disable-cp "$@" || exit
while [ -e {self.hold} ]; do sleep 0.1; done""")
        self.script("dns", f"""[ "$1" = present ] && verb=set || verb=clear
exec curl -sSf -d '{{"host": "'"$2"'", "value": "'"$3"'"}}' http://{self.zone}/$verb-txt""")
        self.master_flags = [f"--certificates_resolver={resolver}", f"--certificates_http_port={http_port}", f"--certificates_lego={self.dir}/lego",
                             f"--certificates_dns_program={self.dir}/dns"]
        self.enable = ["https", "enable", "--email=ops@example.org", f"--directory={self.directory}", f"--trust={self.trust}"]
        self.commands = {
            "names": ["pebble-challtestsrv", "-defaultIPv4=", "-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=", f"-dns01={resolver}", f"-management={self.zone}"],
            "pebble": ["env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0", "pebble", f"-config={self.dir}/pebble.json", f"-dnsserver={resolver}"]}
        self.processes = []

    def script(self, name, text):
        (self.dir / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.dir / name).chmod(0o755)

    def curl(self, *words):
        return subprocess.run([*self.prefix, "curl", "-sf", "--noproxy", "*", "--cacert", self.trust, *words], capture_output=True).returncode == 0

    def __enter__(self):
        try:
            for name, command in self.commands.items():
                with open(self.dir / f"{name}.log", "w") as log:
                    self.processes.append(subprocess.Popen([*self.prefix, *command], stdout=log, stderr=log))
            wait(lambda: self.curl(f"https://{self.management}/roots/0", "-o", self.root) and self.curl(self.directory), "pebble answers", 120, every=0.3)
            self.tell("clear-a", host="example.org")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.dir)

    def tell(self, verb, **body):
        wait(lambda: self.curl("-d", json.dumps(body), f"http://{self.zone}/{verb}"), f"the name server takes {verb}")

    def point(self, name, *addresses):
        """Replace the name's IPv4 addresses."""
        self.tell("clear-a", host=name)
        self.tell("add-a", host=name, addresses=addresses)

    def orders(self, name):
        """How often lego has started for this name."""
        return (self.dir / "orders").read_text().split().count(f"--domains={name}")

    def issued(self):
        return (self.dir / "pebble.log").read_text().count("Issued certificate serial")
