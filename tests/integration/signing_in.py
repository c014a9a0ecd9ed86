"""The commands for users, tokens and logins, on two clusters that share their CA."""
import base64
import contextlib
import hashlib
import json
import os
import pathlib
import pty
import re
import ssl
import subprocess
import tempfile

import cluster
import people_kit as people
from cluster import Cluster, check
from howto import Page

PAGE = Page("sign-in.md")
APP = {"id": "/shop/web", "cmd": "echo awake; exec sleep 1000", "cpus": 0.1, "mem": 32}
BUILDER = '''#!/bin/sh
[ -z "$MUSTER_TOKEN" ] || exit 1
case $1 in save) tar c manifest.json config.json layer.tar ;; *) echo '[{"Id": "1", "Os": "linux", "Architecture": "amd64"}]' ;; esac
'''


class Laptop:
    def __init__(self, home, prefix=(), **variables):
        home.mkdir()
        self.home, self.command, self.profile = home, [*prefix, cluster.MUSTER], home / "muster/client.json"
        self.env = {"PATH": f"{home}:{os.environ['PATH']}", "XDG_CONFIG_HOME": str(home), "MUSTER_CONFIG_ROOT": str(home), **variables}

    def says(self, words, text="", code=0, typed="", **variables):
        done = subprocess.run([*self.command, *words.split()], input=typed, capture_output=True, text=True, timeout=120, cwd=self.home, env={**self.env, **variables})
        check(done.returncode == code and text in done.stdout + done.stderr, f"muster {words} says {text!r}", done.returncode, done.stdout, done.stderr)
        return done.stdout.strip()

    @contextlib.contextmanager
    def at_terminal(self, words):
        ours, theirs = pty.openpty()
        with subprocess.Popen([*self.command, *words.split()], stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=self.env) as child:
            try:
                yield child
            finally:
                child.kill()
                os.close(ours)
                os.close(theirs)

    def token(self):
        return json.loads(self.profile.read_text())["token"]


def url_of(c):
    return f"https://127.0.0.1:{c.api}"


def manage_users(c, admin):
    link = PAGE.run("user add", **admin.env).split()[-1]
    check(link.startswith(url_of(c) + "/#/welcome/"), "the link leads to the page", link)
    admin.says("user list", "invited")
    admin.says("user add bob", "--role", 2)
    admin.says("user set ann", "what to change", 2)
    link = admin.says("user set ann --reset --role=operator --ports=8000 --ports=9000")
    people.expect(200, c.api, "POST", "/muster/people/welcome", people.invitation({"link": link}), people.STRANGER)
    admin.says("user list", "8000,9000")
    admin.says("user set ann --ports=")
    check("8000" not in admin.says("user list", "operator"), "an empty list clears only that list")


def keep_clusters_apart(c, other, ann, ca, password):
    login = f"login {url_of(c)} ann --ca={ca}"
    ann.says(f"{login} --as=../x", "--as", 2)
    ann.says(f"{login} --as=prod", "Signed in as ann", typed=people.PASSWORD)
    check(people.PASSWORD not in ann.profile.read_text() and ann.profile.stat().st_mode & 0o777 == 0o600, "only a private token is stored")
    ann.says("whoami", "user:ann", MUSTER_URL=url_of(c), MUSTER_CA=str(ca))
    # The master would accept the token in both cases, so a refusal shows that it was not sent.
    ann.says(f"whoami --url=https://127.0.0.1:{c.port}", "muster login", 1)
    (ann.home / "more.pem").write_text(ca.read_text() * 2)
    ann.says("whoami --ca=more.pem", "muster login", 1)
    ann.says(f"login {url_of(other)} admin --ca={ca}", "muster use prod", typed=password)
    ann.says("whoami", f"admin at {url_of(other)}")
    ann.says("whoami --ca=more.pem", "muster login", 1)
    stored = pathlib.Path(json.loads(ann.profile.read_text())["ca"])
    for pin in "", "--ca-sha256=" + hashlib.sha256(ssl.PEM_cert_to_DER_cert(ca.read_text())).hexdigest():
        ann.says(f"login {url_of(other)} admin --ca=more.pem {pin}", typed=password)
        check(stored.read_text() == ca.read_text(), "a file with more CAs leaves the CA of other logins alone")
    check(json.loads(ann.profile.read_text())["ca"] == str(stored), "a fingerprint confirms only one CA")
    ann.says("use prod", "prod (current)")
    ann.says("whoami", f"user:ann at {url_of(c)}")
    check(str(other.api) not in ann.profile.with_name("known-masters").read_text(), "each cluster has its own masters")
    ann.says("use nowhere", "no stored credentials", 4)


def use_a_token(c, admin, ann, ci):
    check(url_of(c) in PAGE.run("token create", cwd=ann.home, **ann.env), "the command says where the cluster is")
    token = ci.env["MUSTER_TOKEN"] = (ann.home / "token.txt").read_text()
    check(re.fullmatch(r"mu_\w+\n", token), "standard output has only the token", token)
    ann.says("whoami", "token:ci-", MUSTER_TOKEN=token)
    ci.says(f"whoami --url=http://0.0.0.0:{c.api}", "without TLS", 2)
    ci.says(f"whoami --url=https://a:b@127.0.0.1:{c.api}", "only one", 2)
    ci.says("task exec shop/web echo inside", "inside", MUSTER_TOKEN=admin.says("token create shell --role=admin"))
    layer = "\0" * 1024
    for name, text in {"docker": BUILDER, "layer.tar": layer, "manifest.json": '[{"Config": "config.json", "Layers": ["layer.tar"]}]',
                       "config.json": json.dumps({"rootfs": {"diff_ids": ["sha256:" + hashlib.sha256(layer.encode()).hexdigest()]}}),
                       "compose.yaml": 'services: {web: {image: "x:${MUSTER_TOKEN:-unseen}"}}'}.items():
        (ci.home / name).write_text(text)
    (ci.home / "docker").chmod(0o755)
    ci.says("image push web shop/web --force", "sha256")
    ci.says("convert -f compose.yaml", "x:unseen")
    with ci.at_terminal("app logs -f shop/web") as logs, ci.at_terminal("app scale shop/large 1") as scale:
        check(any("wait" in line for line in scale.stdout), "a deployment waits")
        check(any("awake" in line for line in logs.stdout), "a stream carries the token")
        ann.says(f"token revoke {token}", "is revoked")
        check((logs.wait(100), scale.wait(100)) == (1, 1), "both commands give up after the revocation", scale.stdout.read())
    ann.says("token list", "revoked")


def type_a_code(c, laptop):
    with laptop.at_terminal(f"login {url_of(c)}") as login:
        code = login.stdout.readline().split()[-1]
        people.expect(200, c.api, "POST", "/muster/people/approve", {"code": code}, people.bearer(people.session(c.api, "ann")))
        check(login.wait(100) == 0, "the login ends", login.stdout.read())
    laptop.says("whoami", "user:ann")
    laptop.says(f"whoami --url=https://127.0.0.1:{c.port}", "muster login", 1)
    token = laptop.token()
    laptop.says("logout", "Signed out")
    check(not laptop.profile.exists(), "the token is deleted")
    laptop.says("whoami", "MUSTER_TOKEN is wrong", 1, MUSTER_URL=url_of(c), MUSTER_TOKEN=token)


def story(root):
    admin, ann, ca = Laptop(root / "admin"), Laptop(root / "ann"), root / "etc/secure/ca.pem"
    admin.says(f"init --dir={root}/etc")
    password = json.loads((root / "etc/client.json").read_text())["password"]
    flags = [f"--{line}" for line in (root / "etc/master.conf").read_text().splitlines() if line[:1].isalpha()]
    cluster.TLS = ssl.create_default_context(cafile=ca)
    cluster.HEADERS["Authorization"] = "Basic " + base64.b64encode(f"admin:{password}".encode()).decode()
    with Cluster(flags) as c:
        people.wait_loaded(c.api)
        for app in APP, {**APP, "id": "/shop/large", "cpus": 1000, "instances": 0}:
            c.accepted("POST", "/v2/apps", app)
        admin.says(f"login {url_of(c)} --ca={ca}", typed=password)
        admin.env["PATH"] = ann.env["PATH"] = f"{pathlib.Path(cluster.MUSTER).parent}:{os.environ['PATH']}"
        manage_users(c, admin)
        with Cluster(flags) as other:
            people.wait_loaded(other.api)
            keep_clusters_apart(c, other, ann, ca, password)
        c.wait_quiet()
        use_a_token(c, admin, ann, Laptop(root / "ci", MUSTER_URL=url_of(c), MUSTER_CA=str(ca)))
        # This laptop's system trusts the CA, as it trusts that of a console.
        trust = f'mount -t tmpfs none /etc/ssl/certs && cp {ca} /etc/ssl/certs/ca-certificates.crt && exec "$@"'
        type_a_code(c, Laptop(root / "public", ["unshare", "--mount", "sh", "-c", trust, "sh"]))
        admin.says("token resume")
        admin.says("backup save saved")
        admin.says("backup restore --replace --dry-run saved", "until you run 'muster token resume'")
        admin.says("user remove ann", "removed")
        ann.says("logout", "Signed out")
        admin.says("backup restore --replace saved", "has suspended all users and tokens")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="muster-login-") as folder:
        story(pathlib.Path(folder))
