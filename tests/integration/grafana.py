"""Each query of the Grafana dashboard names metrics and labels that a cluster really has. Run under with-own-network."""
import json
import pathlib
import re
import subprocess

import cluster
from cluster import Cluster, check, wait
from running_out import muster
from task_usage import metrics

DASHBOARD = pathlib.Path(__file__).resolve().parents[2] / "docs/grafana-dashboard.json"
DOMAIN = "shop.example.org"
WEB = {"id": "web", "cmd": "echo hello >index.html; exec busybox httpd -f -p $PORT0", "cpus": 0.1, "mem": 32,
       "portDefinitions": [{"name": "web"}], "expose": [{"port": "web", "host": DOMAIN}, {"port": "web", "as": 7000, "public": 8000}]}
DB = {"id": "db", "cmd": "echo row >data/table; exec sleep 600", "cpus": 0.1, "mem": 32, "backup": {"to": "disk"},
      "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}


def missing_from(samples):
    for panel in json.loads(DASHBOARD.read_text())["panels"]:
        for query in panel["targets"]:
            labels = set(re.findall(r"{{(\w+)}}", query["legendFormat"])) - {"instance"}  # Prometheus adds that one
            for name in re.findall(r"\b[a-z]+_\w+\b(?!\()", query["expr"]):
                if not any(sample.split("{")[0] == name and all(f"{label}=" in sample for label in labels) for sample in samples):
                    yield name


def each_panel_has_its_metrics():
    c = Cluster(["--services", "--gateway"], docker="")
    (c.dir / "certificates").mkdir()
    c.processes[0].args.append(f"--gateway_certificates={c.dir}/certificates")
    with c:
        pem = c.dir / "site.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", pem, "-out", pem, "-subj", f"/CN={DOMAIN}",
                        "-addext", f"subjectAltName=DNS:{DOMAIN}"], capture_output=True, check=True)
        c.accepted("POST", "/v2/apps", WEB)
        c.wait_running("web", 1)
        muster(c, "certificate", "set", DOMAIN, pem)
        (c.dir / "target").mkdir()
        muster(c, "backup", "target", "add", "disk", c.dir / "target")
        c.accepted("POST", "/v2/apps", DB)
        c.wait_running("db", 1)
        c.wait_quiet()
        muster(c, "volume", "backup", "db")
        samples = {}

        def is_complete():
            subprocess.run(["curl", "-sm5", "--noproxy", "*", "http://127.0.0.1:8000/", "http://127.0.0.1:80/"], capture_output=True, check=False)
            samples.update({**metrics(c.port), **metrics(c.agent_port)})
            missing = list(missing_from(samples))
            print("missing:", missing)
            return not missing
        wait(is_complete, "all metrics exist", 90, every=3)
        check(samples["certificates_first_expiry_timestamp_seconds"] > 0, "the certificate's expiry is known")


if __name__ == "__main__":
    cluster.main(each_panel_has_its_metrics)
