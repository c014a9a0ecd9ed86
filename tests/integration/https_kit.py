"""Three gateways of a cluster with TLS and a sign-in, beside a CA. Run under with-zookeeper, whose network has no way out."""
import base64
import contextlib
import json
import os
import socket
import ssl

import acme_kit
import authority
import cluster
import hosts
from cluster import wait
from services_kit import ThreeHosts

SHOP = "shop.example.org"
USER, PASSWORD = "ann", "ann-" + os.urandom(8).hex()
RELOADS = "traffic/haproxy/reloads_total"


class HttpsHosts(ThreeHosts):
    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.ca = stack.enter_context(acme_kit.Authority())
            self.visitor = ssl.create_default_context(cafile=self.ca.root)
            inner = authority.Authority(self.dir / "tls")
            inner.issue("node", ",".join(f"IP:{agent.ip}" for agent in self.agents))
            (self.dir / "muster").mkdir()
            for name, text in {"credentials": f"{USER} {PASSWORD}\n", "secrets.key": os.urandom(32).hex(), "muster/client.json": json.dumps(
                    {"url": self.urls(), "ca": str(inner.ca), "user": USER, "password": PASSWORD})}.items():
                (self.dir / name).write_text(text)
                (self.dir / name).chmod(0o600)
            for node in self.nodes:
                node.args = [word for word in node.args if word != "--services"] + [*inner.flags(), f"--credential={self.dir}/credentials"]
            for master in self.masters:
                master.args += [*self.ca.master_flags, "--certificates_retry=2secs", "--certificates_per_week=100", f"--secrets_key={self.dir}/secrets.key",
                                f"--credentials={self.dir}/credentials", "--authenticate_http_readonly", "--authenticate_http_readwrite", "--authenticate_agents"]
            os.environ["XDG_CONFIG_HOME"] = str(self.dir)
            cluster.HEADERS["Authorization"] = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
            stack.enter_context(authority.secure(inner.client()))
            super().__enter__()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *how):
        with getattr(self, "stack", contextlib.nullcontext()):
            super().__exit__(*how)

    def urls(self):
        return ",".join(f"https://{hosts.BASE}:{m.api}" for m in self.masters)

    def point(self, name):
        self.ca.point(name, *(agent.ip for agent in self.agents))

    def serial(self, agent, name):
        """None unless the gateway shows a good chain for the name."""
        with contextlib.suppress(OSError), self.visitor.wrap_socket(socket.create_connection((agent.ip, 443), 60), server_hostname=name) as s:
            return s.getpeercert()["serialNumber"]

    def wait_served(self, name, but=None):
        """Wait until all gateways serve the same certificate, and return its serial number."""
        def common():
            first = self.serial(self.agents[0], name)
            return first not in (None, but) and all(self.serial(agent, name) == first for agent in self.agents[1:]) and first
        return wait(common, f"all gateways serve a new certificate for {name}", 180, every=0.2)

    def renew(self, name):
        asked = name.replace("*", "any")
        before = self.wait_served(asked)
        self.muster("certificate", "renew", name)
        return self.wait_served(asked, but=before)

    def reloads(self):
        return sum(self.metric(agent, RELOADS) for agent in self.agents)
