"""Port 80 belongs either to the domains or to one service that publishes it. No deploy closes it by accident. Run under with-dockerd."""
import json

import cluster
from cluster import check, wait
from compose_ready import SITE, page
from differential_kit import Project, one_host

PORT_80 = {"ports": ["80:80"]}
DOMAIN = {"x-muster": {"expose": [{"host": SITE, "port": 80}]}}


def up(c, p, name, settings, *words, status=0):
    web = {"image": "probe", "stop_grace_period": "0s", "command": ["sh", "-c", f"echo {name} > /tmp/index.html; exec httpd -f -h /tmp"], **settings}
    p.write("compose.yaml", json.dumps({"services": {"web": web}}))
    check(p.command(p.muster, "compose", "-p", name, "up", "-d", *words) == status, f"up of {name} exits with {status}", p.said)
    if status == 0:
        wait(lambda: not c.get("/v2/deployments"), "the release is over")


def the_later_project_is_refused():
    with one_host() as c, Project("ready", c) as p:
        up(c, p, "proxy", PORT_80)
        up(c, p, "site", DOMAIN, status=1)
        check("port 80 from proxy/web" in p.said and page(80) == "proxy", "the first domain leaves the proxy its port", p.said)
        up(c, p, "proxy", DOMAIN)
        check(page(80) == "proxy", "a project replaces its own port with a domain")
        up(c, p, "site", {"ports": ["8000:80"]})
        up(c, p, "site", PORT_80, status=1)
        check("--port 80=8081" in p.said and page(8000) == "site", "a move to port 80 changes nothing while a domain exists", p.said)
        up(c, p, "proxy", PORT_80)
        check(page(80) == "proxy", "a project replaces the last domain with its own port")
        check(p.command(p.muster, "compose", "-p", "proxy", "stop") == 0, "the proxy stops", p.said)
        up(c, p, "site", DOMAIN)
        check(page(80) == "site", "a stopped proxy does not block a domain")


if __name__ == "__main__":
    cluster.main(the_later_project_is_refused)
