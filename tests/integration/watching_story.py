"""A version passes its health check and fails real requests, and the leader dies during its release. Run under with-zookeeper 1."""
import concurrent.futures
import json
import os
import re
import subprocess

import cluster
from access import files, signed_in
from alert_kit import QUICK, Mail, Webhook
from cluster import check, main, wait
from ha_log_kit import log_cluster, wait_votes
from services_kit import PATIENT, SMALL

PUBLIC = {"/shop/web": 8000, "/blog": 8001}
VALUE = "value-of-a-variable"
NGINX = """cat > nginx.conf <<END
daemon off; master_process off; pid nginx.pid; events {}
http { log_format short 'answered \\$status'; access_log /dev/stdout short;
       server { listen $PORT0; location /health { access_log off; return 200; } location / { return $STATUS; } } }
END
exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf"""


def site(name, status, **more):
    return json.dumps({**SMALL, "id": name, "cmd": NGINX, "instances": 2, "env": {"STATUS": str(status), "TOKEN": f"{VALUE}-{status}"},
                       "portDefinitions": [{"name": "http"}], "healthChecks": [{"protocol": "HTTP", "path": "/health", **PATIENT}],
                       "expose": [{"port": "http", "public": PUBLIC[name], "protocol": "http"}], **more})


def muster(c, user, *words, status=0, given=""):
    env = {**os.environ, "MUSTER_URL": ",".join(f"http://{user}:secret@{m.ip}:{m.api}" for m in c.masters)}
    done = subprocess.run([cluster.MUSTER, *words], input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400, env=env)
    check(done.returncode == status, f"muster {words} exits with {status}", done.returncode, done.stdout)
    return done.stdout


def visit(name="/shop/web"):
    try:
        return cluster.request(PUBLIC[name], "GET", "/")[0]
    except OSError:
        return 0


def a_bad_release_rolls_back(c):
    muster(c, "ops", "apply", "-f", "-", given=site("/shop/web", 200))
    wait(lambda: visit() == 200, "the gateway serves the app", every=0.1)
    old = {t["id"] for t in c.running("shop/web")}
    bad = site("/shop/web", 500, release={"canary": 1, "watchSeconds": 600})
    applying = concurrent.futures.ThreadPoolExecutor().submit(muster, c, "pipeline", "apply", "-f", "-", status=1, given=bad)
    # One failed request is too little for a verdict, so the next leader has to find it.
    wait(lambda: visit() == 500, "the canary fails a request", every=0.1)
    leader = c.wait_leader()
    leader.kill()
    wait(lambda: visit() and applying.done(), "the release ends", 300, every=0.1)
    said = applying.result()
    check(re.search(r"new: (\d+) of \1 requests failed; old: 0 of [1-9]", said), "the command ends with the evidence", said)
    c.wait_quiet()
    check({t["id"] for t in c.running("shop/web")} == old and {visit() for _ in range(10)} == {200}, "the old instances serve all requests")
    wait(lambda: c.get("/muster/apps")["apps"][0]["status"] == "running", "the app is green again")
    wait_votes(leader.start())


def people_are_told(c, *receivers):
    for receiver in receivers:
        told = wait(lambda: [text for text in receiver.texts() if "by pipeline has failed" in text], "the receiver hears of the release")
        check(len(told) == 1 and all(word in told[0] for word in ("/shop/web", "requests failed", "muster ")), "one message has the reason and a command", told)
        check(VALUE not in str(receiver.texts()), "no message has the value of a variable")


def a_healthy_app_that_fails_requests_is_not_green(c, hook):
    muster(c, "ops", "apply", "-f", "-", given=site("/blog", 500, instances=1))
    wait(lambda: visit("/blog") and "/blog is failing requests" in str(hook.texts()), "the symptom becomes an alert", 120, every=0.1)
    said = muster(c, "ops", "status", "--details") + muster(c, "ops", "app", "list")
    check(len(re.findall(r"/blog .*failing.* requests failed", said)) == 2, "the status and the list show the symptom", said)
    check('muster_app_failing_requests{app="/blog"} 1' in c.get("/metrics/prometheus", c.wait_leader()), "a metric shows it")


def the_history_has_it_all(c):
    def entries(query):
        return c.get(f"/muster/timeline?app=/shop/web&{query}")["entries"]
    wait(lambda: sorted(e["kind"] for e in entries("user=pipeline")) == ["change", "release"], "the history has the change and its release, once", every=0.2)
    wait(lambda: entries("kind=task"), "the history has the canary's end", every=0.2)
    said = muster(c, "ops", "history", "/shop/web")
    check(re.search(r"pipeline.*requests failed", said) and VALUE not in said, "the history names the author and the reason, and no value", said)
    check([r["user"] for r in c.get("/muster/stats?app=/shop/web")["releases"] if r["failed"]] == ["pipeline"], "the graphs mark the release")
    said = muster(c, "ops", "app", "logs", "/shop/web", "--grep=answered 5..", "--since=1h")
    check("answered 500" in said and "answered 200" not in said, "a search finds the output of the ended canary", said)


def the_story():
    with files(users="ops secret\npipeline secret\n", master="ops secret", key=os.urandom(32).hex()) as f, signed_in("ops", "secret"):
        flags = [f"--credentials={f['users']}", f"--credential=file://{f['master']}", f"--secrets_key={f['key']}",
                 "--authenticate_http_readonly", "--authenticate_http_readwrite", "--no-authenticate_agents", *QUICK]
        with log_cluster(flags=flags, agent_flags=["--gateway"]) as c, Webhook() as hook, Mail(c.dir) as mail:
            for master in c.masters:
                wait_votes(master)
            for name, receiver in ("hook", hook), ("mail", mail):
                muster(c, "ops", "alert", "add", name, *receiver.options(c.dir))
            a_bad_release_rolls_back(c)
            people_are_told(c, hook, mail)
            a_healthy_app_that_fails_requests_is_not_green(c, hook)
            the_history_has_it_all(c)
            wait(lambda: c.get("/muster/stats?app=/shop/web")["totals"]["errors"] >= 5, "the graphs count the errors", every=0.2)
            for node in c.nodes:
                node.stop()
            for node in c.nodes:
                node.start()
            c.wait_ready()
            the_history_has_it_all(c)
            wait(lambda: c.get("/muster/stats?app=/shop/web")["totals"]["errors"] >= 5, "the graphs outlive a restart of all hosts", every=0.2)


if __name__ == "__main__":
    main(the_story)
