"""Alerts of one master, with receivers of all kinds on loopback. tests/unit/alerts simulates the waits and the failovers."""
import json
import pathlib
import subprocess
import tempfile

import cluster
from alert_kit import QUICK, SECRET, Mail, Webhook
from cluster import Cluster, check, wait

TALKING_CHECK = {"protocol": "COMMAND", "command": {"value": "echo PRIVATE; false"}, "gracePeriodSeconds": 0, "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1,
                 "maxConsecutiveFailures": 1}


def says(c, words, text="", *options, fails=False):
    done = subprocess.run([cluster.MUSTER, *words.split(), *options, f"--url=http://127.0.0.1:{c.api}"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=120)
    check((done.returncode != 0) == fails and text in done.stdout and SECRET not in done.stdout, f"'{words}' says '{text}', and no secret", options, done.stdout)


def is_loaded(c):
    return c.is_ready() and c.ask("GET", "/muster/alerts")[0] == 200


def refuse_bad_receivers(c, hook, mail):
    for receiver, changes, text in ((hook, {"kind": "pager"}, "'kind'"), (hook, {"url": f"file://{c.dir}/{SECRET}"}, "https://"), (mail, {"url": hook.settings["url"]}, "smtp://"),
                                    (hook, {"url": f"http://me:{SECRET}@127.0.0.1:{hook.port}"}, "credentials"), (hook, {"password": SECRET}, "https://"),
                                    (hook, {"apps": "shop"}, "'apps'"), (hook, {"to": "a@example.com"}, "neither"), (mail, {"password": None}, "'user'"),
                                    (mail, {"to": "a@example.com\r\nBcc: b@example.com"}, "plain addresses")):
        says(c, "alert add bad", text, *receiver.options(c.dir, **changes), fails=True)
    with Mail(c.dir, None) as plain, Mail(c.dir, "smtps") as smtps, Webhook(status=307) as moved, Webhook(tls_folder=c.dir) as https:
        for receiver, changes, text in ((plain, {"user": "muster", "password": SECRET}, "offers no TLS"), (mail, {"trust": None}, "not trusted"),
                                        (mail, {"password": "wrong"}, "refuses the login"), (moved, {}, "307"), (plain, {}, ""), (smtps, {}, ""),
                                        (https, {"password": SECRET, "trust": None}, "not trusted"), (https, {"url": f"https://localhost:{https.port}"}, "not trusted"),
                                        (https, {"password": SECRET}, ""), (https, {"user": "a", "password": "b"}, "")):
            says(c, "alert add trial", "", *receiver.options(c.dir, **changes))
            says(c, "alert test trial", text, fails=text != "")
        says(c, "alert remove trial", "removed")
        check(not plain.logins and "/moved" not in moved.calls, "no password goes in the clear, and no redirect is followed")
        check(plain.mails and smtps.mails and smtps.logins, "both tests have arrived")
        check([head["Authorization"] for head, _ in https.taken] == [f"Bearer {SECRET}", "Basic YTpi"], "only a trusted server gets the login", https.taken)
    says(c, "alert test trial", "no receiver", fails=True)


def receivers_hear_of_problems_and_of_their_ends():
    with Webhook() as hook, Webhook(status=500) as shop, Webhook("heartbeat") as pulse, Webhook(status=None) as hanging, \
            Cluster([*QUICK, "--alerts_timeout=1hrs", "--cluster=prod"], docker="") as c, Mail(c.dir) as mail:
        def states(key, receiver=hook):
            return [a["state"] for a in receiver.alerts() if a["key"] == key]

        wait(lambda: is_loaded(c), "the alerts are loaded")
        refuse_bad_receivers(c, hook, mail)
        for name, receiver, *more in ("hanging", hanging), ("hook", hook), ("shop", shop, "--apps=/shop"), ("pulse", pulse), ("mail", mail, "--to=dev@example.com"):
            says(c, f"alert add {name}", "added", *receiver.options(c.dir), *more)
        c.accepted("POST", "/v2/apps", {"id": "/blog", "cmd": "sleep 600", "cpus": 100, "instances": 0})
        says(c, "alert add typo --apps=/blog,/blo", "matches '/blo'", *pulse.options(c.dir, kind="ntfy"))
        check(c.ask("PUT", "/muster/alerts/receivers/typo", {**pulse.settings, "kind": "ntfy", "apps": "/blog,/"})[2]["unmatched"] == [], "a match gets no warning")
        says(c, "alert remove typo")
        says(c, "alert mute blog --for=2h", "muted until")
        says(c, "alert mute no/such", "no app or pod '/no/such'", fails=True)
        c.accepted("PUT", "/v2/apps/blog", {"instances": 1})
        c.accepted("POST", "/v2/apps", {"id": "/shop/web", "cmd": "echo PRIVATE; exit 3", "cpus": 0.1, "release": {}, "healthChecks": [{"command": {"value": "false"}}]})
        wait(lambda: states("release/shop/web") and "release 1 of /shop/web has failed" in str(mail.texts()), "the failed release is sent")
        check(mail.recipients == {"ops@example.com", "dev@example.com"} and mail.mails[0]["Subject"].startswith("[prod] Problem: "), "the mail's head", mail.mails[0].items())
        wait(lambda: "'shop' gets no alerts" in str(c.get("/muster/status")["problems"]), "a failing receiver is a problem")
        wait(lambda: any(a["key"] == "app/blog" and a["state"] == "firing" for a in c.get("/muster/alerts")["alerts"]), "the muted app has an alert")
        wait(lambda: "'shop' gets no alerts" in str(hook.texts()), "the others hear of the failing receiver")
        wait(lambda: c.get("/muster/alerts")["receivers"][1]["waiting"] == 0, "the webhook has everything")
        check(not states("app/blog"), "a muted app sends nothing", hook.texts())
        says(c, "alert list", "/blog is muted")
        says(c, "alert unmute blog", "not muted")
        wait(lambda: states("app/blog") == ["firing"], "the alert follows the mute")
        c.accepted("DELETE", "/v2/apps/blog?force=true")
        wait(lambda: states("app/blog") == ["firing", "resolved"], "the alert ends")

        says(c, "secret key rotate")
        says(c, f"backup save {c.dir}/saved")
        wait(lambda: hanging.calls and len(pulse.calls) > 1, "one receiver hangs, and the heart beats")
        check(c.processes[0].stop() == 0, "the master does not wait for the receiver that hangs")
        shop.status = 200
        c.processes[0].start()
        wait(lambda: states("release/shop/web", shop), "the next leader sends what has waited")
        check({a.get("app") for a in shop.alerts()} == {"/shop/web"}, "--apps limits a receiver", shop.alerts())
        says(c, "alert remove hook")
        says(c, f"backup restore {c.dir}/saved --replace --yes")
        wait(lambda: is_loaded(c) and len(c.get("/muster/alerts")["receivers"]) == 5, "the backup has the receivers")
        c.accepted("POST", "/v2/apps", {"id": "/last", "cmd": "sleep 600", "cpus": 0.1, "release": {"watchSeconds": 600}, "healthChecks": [TALKING_CHECK]})
        wait(lambda: states("release/last"), "the restored receiver works")
        check(states("release/shop/web") == ["event"] and "PRIVATE" not in str(hook.taken), "the release was told once, without output", hook.texts())
        check(SECRET.encode() not in c.processes[0].log.read_bytes() + (c.dir / "saved").read_bytes(), "the log and the backup show no secret")


def texts_stay_text():
    text = "=?utf-8?q?x?= <!channel> & *grüße*\r\nBcc: b@example.com\r\n.\r\nQUIT"
    alerts = [{"state": "firing", "key": str(i), "text": text, "command": "muster status", "since": "2026-01-02T03:04:05.000Z"} for i in range(100)]
    with tempfile.TemporaryDirectory() as folder, Mail(pathlib.Path(folder)) as mail, Webhook("slack") as slack, Webhook("ntfy") as ntfy:
        for r in mail, slack, ntfy:
            order = {"receiver": r.settings, "now": 0, "message": {"cluster": "prod", "alerts": alerts}}
            subprocess.run([pathlib.Path(cluster.MUSTER).with_name("muster-alert"), r.settings["kind"]], input=json.dumps(order), text=True, check=True, timeout=120,
                           stdout=subprocess.DEVNULL)
        check(mail.texts()[0].count(f"Problem: {text}\nSince: 2026-01-02 03:04:05 UTC\nMore: muster status\n") == 100, "the mail has everything", mail.texts())
        for head, name in (mail.mails[0], "Subject"), (ntfy.taken[0][0], "Title"):
            check("Bcc" not in head and "_?utf-8" in head[name] and head[name].endswith("(and 99 more)"), "the title is one plain header", head.items())
        check("&lt;!channel&gt; &amp; *grüße*" in slack.texts()[0] and json.loads(slack.taken[0][1])["mrkdwn"] is False, "Slack gets no markup", slack.taken)
        check(len(ntfy.texts()[0].encode()) < 4096 and "left out: " in ntfy.texts()[0], "ntfy gets a short text", ntfy.texts())
        alerts[0].update(key="outage/shop", text="/shop is down")
        subprocess.run([pathlib.Path(cluster.MUSTER).with_name("muster-alert"), "ntfy"], input=json.dumps(order), text=True, check=True, timeout=120, stdout=subprocess.DEVNULL)
        check(ntfy.texts()[1].startswith("Problem: /shop is down") and len(ntfy.texts()[1].encode()) < 4096, "a short text keeps its outage", ntfy.texts())


if __name__ == "__main__":
    cluster.main(texts_stay_text, receivers_hear_of_problems_and_of_their_ends)
