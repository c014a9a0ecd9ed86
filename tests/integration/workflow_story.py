"""A project's life with `muster compose` and a deployer's token: the first up, a cron job, a preview, a rollback and a restore.

It prints each command with its output. Only the long form waits for the cron job's schedule."""
import os
import subprocess

import cluster
from client import MUSTER, URL, Site
from cluster import check, wait
from previews import visit

COMPOSE = """
services:
  web:
    build: .
    init: true
    command: [sh, -c, "echo $$(cat /word) $$GREETING >/data/index.html; exec httpd -f -p 3000 -h /data"]
    environment:
      GREETING: ${GREETING:-default}
    volumes: [data:/data]
    x-muster:
      release: {watchSeconds: 0}
      expose: [{port: 3000, host: shop.example.org}]
  report:
    build: .
    command: [sh, -c, "cp /data/orders /data/report; echo reported"]
    volumes: [data:/data]
    x-muster: {schedule: "%s"}
volumes:
  data:
    x-muster: {backup: {to: safe}}
""" % ("0 3 29 2 *" if cluster.IS_SHORT else "* * * * *")
PREVIEW = """
services:
  web:
    x-muster:
      expose: !override [{port: 3000, host: pr-12.example.org, https: "off", basicAuth: {user: team, password: sesame}}]
"""


class User:
    def __init__(self, site, role):
        token = site.admin("token", "create", role, f"--role={role}", "--apps=/shop,/pr", "--hosts=*.example.org").stdout.strip()
        self.directory = site.project
        self.env = {**os.environ, "MUSTER_URL": URL, "MUSTER_CA": str(site.project / "ca.pem"), "MUSTER_TOKEN": token}

    def compose(self, line, status=0, stdin=""):
        done = subprocess.run([MUSTER, "compose", *line.split()], cwd=self.directory, env=self.env, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=300)
        print(f"$ muster compose {line}\n{done.stdout}", flush=True)
        check(done.returncode == status, f"`{line}` exits with {status}", done.returncode, done.stdout)
        return done.stdout


def served(name):
    return cluster.request(80, "GET", f"/{name}", headers={"Host": "shop.example.org"})[2]


def a_project_needs_only_muster_compose():
    cluster.use_cheaper_programs()
    with Site().running() as site:
        (site.host.dir / "safe").mkdir()
        site.admin("backup", "target", "add", "safe", site.host.dir / "safe")
        site.admin("quota", "set", "shop", "--mem=1GB")
        for name, text in ("compose.yaml", COMPOSE), ("preview.yaml", PREVIEW), ("word", "one"):
            (site.project / name).write_text(text)
        compose = User(site, "deployer").compose
        compose("variables set GREETING", stdin="stored")
        summary = compose("up -d")
        check("http://shop.example.org" in summary and "scheduled" in summary, "up prints the URL and the cron job")
        wait(lambda: visit("shop.example.org") == ["one", "stored"], "the site has the stored variable")
        compose("run --rm -T web cp /word /data/orders")

        wait(lambda: "Scheduled" in compose("ps -a"), "ps lists the cron job between its runs", 60, every=1)
        if cluster.IS_SHORT:
            compose("run --rm -T report")
        wait(lambda: served("report") == "one", "the cron job writes to the volume", 180)
        compose("backup")

        (site.project / "word").write_text("two")
        compose("-f compose.yaml -f preview.yaml -p pr/12 up -d --expires 3d")
        wait(lambda: visit("pr-12.example.org", "sesame") == ["two", "default"], "the preview serves the change")
        check(visit("pr-12.example.org") == 401 and visit("shop.example.org") == ["one", "stored"], "the preview has a password, and production is unchanged")
        compose("ls")
        compose("-p pr/12 down --remove-project")

        compose("diff", 7)
        compose("up --wait")
        wait(lambda: visit("shop.example.org") == ["two", "stored"], "production serves the change")
        compose("rollback")
        wait(lambda: visit("shop.example.org") == ["one", "stored"], "the rollback restores the first image")
        compose("releases")

        compose("run --rm -T web rm /data/orders")
        check(served("orders") != "one", "the order is lost")
        compose("backup --list")
        check("operator" in compose("restore --backup=latest", 1), "a pipeline's token cannot replace data, and the error names the role that can")
        User(site, "operator").compose("restore --backup=latest")
        wait(lambda: served("orders") == "one", "the restore brings the order back")
        compose("why")

        compose("down --remove-project")
        check("of 1 GB" in site.admin("quota", "list").stdout, "the quota outlives the project")


if __name__ == "__main__":
    cluster.main(a_project_needs_only_muster_compose)
