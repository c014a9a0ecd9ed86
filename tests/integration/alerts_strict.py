"""Alerts reach receivers that are strict: a mail server, Discord's limits, and a real Alertmanager."""
import asyncio
import contextlib
import json
import pathlib
import re
import subprocess
import urllib.request

import cluster
from alert_kit import QUICK, Mail, Webhook
from alerts import is_loaded, says
from cluster import Cluster, check, free_ports, wait

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/how-to/alerts.md"
PAGER_EXAMPLE = re.search(r"```yaml\n(route:.*?)```", MANUAL.read_text(), re.S)[1]


class StrictMail(Mail):
    """The rules of RFC 5321: a whole name or an address in EHLO (4.1.4), and a verdict for each recipient (3.3). A 421 ends the connection (3.8). aiosmtpd checks the order and the lines.

    It lists mechanisms that do not work, as servers beside a directory do (curl's issue 7156). It takes its time for each mail."""

    def __init__(self, folder):
        super().__init__(folder)
        self.verdicts, self.boxes = {}, {}

    async def handle_EHLO(self, server, session, envelope, name, lines):
        if not re.fullmatch(r"\[127\.0\.0\.1\]|[\w-]+(\.[\w-]+)+", name):
            return ["504 5.5.2 need a fully-qualified host name"]
        session.host_name = name
        return ["250-AUTH GSSAPI CRAM-MD5 PLAIN LOGIN" if "AUTH" in line else line for line in lines]

    def log_in(self, server, session, envelope, mechanism, data):
        return super().log_in(server, session, envelope, mechanism, data if mechanism == "LOGIN" else data._replace(password=b""))

    async def handle_RCPT(self, server, session, envelope, address, options):
        verdict = self.verdicts.get(address.partition("@")[0])
        if verdict and verdict.startswith("421"):
            await server.push(verdict)
            server.transport.close()
        envelope.rcpt_tos += [] if verdict else [address]
        return verdict or "250 OK"

    async def handle_DATA(self, server, session, envelope):
        await asyncio.sleep(0.1)
        await super().handle_DATA(server, session, envelope)
        if "casino" in (text := self.texts()[-1]):
            return "554 5.7.1 This looks like spam"
        for address in envelope.rcpt_tos:
            self.boxes[address] = self.boxes.get(address, "") + text
        return "250 OK"

    def box(self, name):
        return self.boxes.get(f"{name}@example.com", "")


class Discord(Webhook):
    """"Execute Webhook" in Discord's documentation: `content` has at most 2,000 characters. So has `text` at the Slack-compatible URL."""
    limit = 2000

    def refusal(self, body):
        text = json.loads(body)["content" if self.settings["kind"] == "discord" else "text"]
        return f"Must be {self.limit}\r\n\x1b or fewer in length." if len(text) > self.limit else ""


@contextlib.contextmanager
def alertmanager(folder, port, config="route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"):
    """Yield a function that lists its open alerts. It has no peers."""
    def open_alerts():
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/api/v2/alerts", timeout=60) as answer:
            return {alert["labels"]["key"]: alert for alert in json.load(answer)}

    (folder / "alertmanager.yml").write_text(config)
    with subprocess.Popen(["prometheus-alertmanager", f"--config.file={folder}/alertmanager.yml", f"--storage.path={folder}/alertmanager", "--log.level=error",
                           f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address="]) as server:
        try:
            wait(lambda: open_alerts() is not None, "Alertmanager answers")
            yield open_alerts
        finally:
            server.kill()


def break_apps(c, *names):
    c.accepted("PUT", "/v2/apps", [{"id": f"/{name}", "cmd": "sleep 600", "cpus": 100} for name in names])


def no_address_and_no_text_stops_the_mail():
    with Cluster(QUICK, docker="") as c, StrictMail(c.dir) as mail:
        wait(lambda: is_loaded(c), "the alerts are loaded")
        says(c, "alert add team --to=former@example.com --to=grey@example.com", "added", *mail.options(c.dir))
        says(c, "alert test team", "has taken")
        mail.verdicts = {"former": "550 5.1.1 User unknown", "grey": "450 4.2.0 Greylisted"}
        says(c, "alert test team", "former@example.com: 550 5.1.1 User unknown", fails=True)
        break_apps(c, "blog")
        wait(lambda: "refuses 2 of 3 addresses" in mail.box("ops"), "the good address hears of the others")
        says(c, "alert list", "grey@example.com: 450 4.2.0 Greylisted")
        check("example.com" not in str(c.get("/muster/status")), "the status names no address")
        del mail.verdicts["grey"]
        wait(lambda: "/blog" in mail.box("grey"), "the address that was put off catches up")
        break_apps(c, "casino", "shop")
        wait(lambda: "/shop" in mail.box("ops") and "this receiver refuses" in mail.box("ops"), "a refused text holds up no other alert")
        check([mail.box(name).count("why /blog") for name in ("ops", "grey", "former")] == [1, 1, 0], "nobody has got an alert twice", mail.boxes)
        mail.verdicts["former"] = "421 4.7.0 Too many errors"
        break_apps(c, "wiki")
        wait(lambda: "/wiki" in mail.box("ops") and "/wiki" in mail.box("grey"), "a server that hangs up at one address takes the mail of the others")


def chats_and_alertmanager_hear_of_many_problems():
    names = [f"shop/a-service-with-a-long-name-{i}" for i in range(10, 30)]
    with Cluster(QUICK, docker="") as c, Discord("discord") as discord, Discord("slack") as slack:
        port = free_ports(1)[0]
        wait(lambda: is_loaded(c), "the alerts are loaded")
        says(c, "alert add discord", "added", *discord.options(c.dir))
        says(c, "alert add slack", "added", *slack.options(c.dir))
        says(c, "alert add pager", "added", *slack.options(c.dir, kind="alertmanager", url=f"http://127.0.0.1:{port}/"))
        slack.limit = 5
        says(c, "alert test slack", "Must be 5 or fewer in length.", fails=True)
        slack.limit = 2000
        with alertmanager(c.dir, port) as open_alerts:
            says(c, "alert test pager", "has taken")
            break_apps(c, *names)
            wait(lambda: all(f"app/{name}" in open_alerts() for name in names), "Alertmanager has each problem")
        wait(lambda: all(name in str(slack.texts()) for name in names), "the refused message arrives in parts")
        wait(lambda: discord.taken, "Discord gets a message")
        check(json.loads(discord.taken[0][1])["allowed_mentions"] == {"parse": []}, "it mentions nobody", discord.taken)
        with alertmanager(c.dir, port) as open_alerts:
            key = f"app/{names[0]}"
            wait(lambda: key in open_alerts(), "an Alertmanager that has forgotten the alerts gets them again")
            labels = open_alerts()[key]["labels"]
            check(labels == {"alertname": "muster_app", "cluster": "Muster", "key": key, "app": f"/{names[0]}", "severity": "warning"}, "the labels", labels)
            c.accepted("DELETE", f"/v2/apps/{names[0]}?force=true")
            wait(lambda: key not in open_alerts() and f"app/{names[1]}" in open_alerts(), "only the alert of the deleted app ends")
        (c.dir / "example.yml").write_text(PAGER_EXAMPLE)
        subprocess.run(["amtool", "config", "routes", "test", f"--config.file={c.dir}/example.yml", "--verify.receivers=pager", "severity=critical"], check=True, timeout=120)


if __name__ == "__main__":
    cluster.main(no_address_and_no_text_stops_the_mail, chats_and_alertmanager_hear_of_many_problems)
