#!/usr/bin/env python3
"""A team's first year with the Compose project in shop/, on hosts with systemd, Docker and a firewall.

The test itself is the rest of the world: the customers, a name server, a CA, a registry, the receiver of alerts and the target of backups."""
import concurrent.futures
import contextlib
import glob
import json
import os
import pathlib
import re
import shutil
import subprocess
import time
import types

import machines
from machines import ROOT, VISITOR, Machine, call
import cluster
from acme_kit import Authority
from alert_kit import Webhook
from both_servers import files, postgres_image
from cluster import check, wait
from cluster_life import PACKAGE, ask, check_cluster, give_runtime, is_native, new_hosts, printed_join, provide_package, step, with_hosts
from compose_projects import image
from customers import SITE, Customers
from registry import save_image
from volume_story import sftp_server

WORLD = pathlib.Path("/run/world")
REGISTRY = "registry.example.org"
TARGET = f"sftp://root@{VISITOR}:2222/{WORLD}/sftp/store"
APPLY = "muster apply -f shop/compose.yaml --name shop"


def python_image():
    home = os.path.realpath("/usr/bin/python3").replace("/bin/", "/lib/")
    modules = [path for folder in "collections ctypes email encodings html http importlib re urllib .".split() for path in glob.glob(f"{home}/{folder}/*.py")]
    loaded = *glob.glob(f"{home}/lib-dynload/_ctypes.*"), *glob.glob("/lib/*/libpq.so.5")
    return image("/usr/bin/python3", *loaded, more=files(*modules))


@contextlib.contextmanager
def registry_server(port, **http):
    config = WORLD / f"registry-{port}.yml"
    config.write_text(json.dumps({"version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{WORLD}/images"}}, "http": {"addr": f"{VISITOR}:{port}", **http}}))
    with subprocess.Popen(["docker-registry", "serve", config], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            wait(lambda: call("ss", "-Htln", f"sport = {port}"), "the registry listens")
            yield
        finally:
            server.kill()


def registry_with_tls():
    """The masters contact a registry only over HTTPS, when a project has credentials for it. Call this before a host boots, so that all hosts trust the certificate."""
    certificate, key = WORLD / "registry.pem", WORLD / "registry.key"
    call("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={REGISTRY}",
         "-addext", f"subjectAltName=DNS:{REGISTRY}", "-out", certificate, "-keyout", key)
    with open(machines.WORK / "base/etc/ssl/certs/ca-certificates.crt", "a") as trusted:
        trusted.write(certificate.read_text())
    return registry_server(443, tls={"certificate": str(certificate), "key": str(key)})


@contextlib.contextmanager
def registry():
    """It has PostgreSQL and Python, from this machine's packages."""
    images = {"postgres": postgres_image("bin/pg_isready"), "python": python_image()}
    with registry_server(80):
        for name, (layers, config) in images.items():
            call("skopeo", "copy", "--dest-tls-verify=false", "--dest-compress-level=0", f"docker-archive:{save_image(WORLD / 'image.tar', layers, **config)}",
                 f"docker://{VISITOR}/{name}", env={**os.environ, "NO_PROXY": "*"})
        yield


@contextlib.contextmanager
def world():
    WORLD.mkdir()
    with Authority(address=VISITOR, dns_port=53) as ca, Webhook(address=VISITOR) as alerts, sftp_server(WORLD / "sftp", VISITOR), registry():
        ca.point(REGISTRY, VISITOR)
        yield types.SimpleNamespace(ca=ca, alerts=alerts, customers=Customers(ca.root), laptop=Machine("laptop"))


def enter(host, command, status=0, text=""):
    """A person types this, once. The log is the transcript."""
    print(f"{time.strftime('%T')} {host}# {command}\n", end="", flush=True)
    begin = time.monotonic()
    ended, output = host.attempt(command, 600, text)
    print(f"{'' if command.startswith('apt ') and not ended else output}[{time.monotonic() - begin:.0f} s]", flush=True)
    check(ended == status, f"{host}: `{command}` ends with {status}", ended)
    return output


def rent(*names, package=PACKAGE, disk=None):
    """New hosts, with Docker running as after its installation, unless they are native."""
    def prepare(name):
        host, = new_hosts(name, disk=disk)
        host.copy(package, "muster.deb")
        host.write("/etc/resolv.conf", f"nameserver {VISITOR}\n")
        host.write("/etc/docker/daemon.json", json.dumps({"insecure-registries": [f"http://{REGISTRY}"]}))  # BuildKit needs the scheme
        host.write("/etc/containers/registries.conf.d/test.conf", f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
        enter(host, "apt install -y ./muster.deb zookeeper")
        if package == PACKAGE:
            give_runtime(host)
        if not is_native(host):
            host.run("systemctl enable --now docker")
        return host
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(prepare, names))


def check_out(host, version):
    shutil.copytree(ROOT / "tests/package/shop", host.path("shop"), dirs_exist_ok=True)
    host.write("shop/password.txt", "correct-horse-7f3a")
    host.write("shop/app/version", version)


def point_dns(team, hosts):
    team.ca.point(SITE, *(host.address for host in hosts))
    team.hosts = team.customers.gateways = hosts


def init(team, host, option="--one-port"):
    team.password = re.search(r"password +(\S+)", enter(host, f"muster init --start {option}"))[1]


def join(master, host):
    enter(host, printed_join(enter(master, f"muster master token {host}")))

    def serves():
        rows = (ask(master, "certificate list") or {}).get("certificates", [])
        return any(gateway["serves"] for row in rows for gateway in row["gateways"] if gateway["host"] == host.name)
    wait(serves, f"{host} has the certificate, and may get into the DNS record", 180, every=0.5)


def sign_in(team):
    master = team.hosts[0]
    fingerprint = enter(master, "openssl x509 -in /etc/muster/secure/ca.pem -noout -fingerprint -sha256").split("=")[1].strip()
    enter(team.laptop, f"muster login {master} --ca-sha256={fingerprint}", text=team.password)


def pipeline(team, version, status=0):
    """It runs on the laptop, but has only its variables, and not the profile of a login."""
    check_out(team.laptop, version)
    team.laptop.copy(team.hosts[0].path("/etc/muster/secure/ca.pem"), "ca.pem")
    urls = ",".join(f"https://{host}:5050" for host in team.hosts)
    return enter(team.laptop, f"HOME=/srv MUSTER_URL={urls} MUSTER_CA=ca.pem MUSTER_TOKEN=$(cat token) {APPLY}", status)


def containers(hosts):
    """Only those of tasks. An agent that has just started tests its engine with a container outside muster.slice."""
    return {name for host in hosts for name in host.run("cd /sys/fs/cgroup; find *.slice -path 'muster.slice/*' -name 'docker-*.scope'").split()}


def database_host(team):
    host, = (host for host in team.hosts if host.attempt("pgrep -f '^postgres -c listen'")[0] == 0)
    return host


def check_version(team, version):
    begin = time.time()
    wait(lambda: len(team.customers.acknowledged(begin)) >= 12, "the site takes orders", 180)
    versions = {order.version for order in team.customers.acknowledged(begin)}
    check(versions == {version}, f"only version {version} answers", versions)


def wait_for_calm(host):
    def is_calm():
        status = ask(host, "status")
        # The status remembers the crashes and the failed requests of a gap for some minutes.
        return status and status["instances"] == {"running": 4, "wanted": 4} and all(re.search("in the last|failing: ", text) for text in status["problems"])
    try:
        wait(is_calm, "the status names no problem", 180, every=2)
    finally:
        enter(host, "muster status")


@contextlib.contextmanager
def disaster(team, name):
    """After the night's backup. Only orders between its beginning and the disaster may be lost."""
    saved = team.customers.acknowledged()
    enter(team.laptop, "muster volume backup shop/db")
    with team.customers.gap(name):
        yield
    team.customers.may_be_lost.update(order.number for order in team.customers.acknowledged()[len(saved):] if order.text == saved[-1].text)


def one_host_serves_the_site(team):
    host, = rent("host1")
    point_dns(team, [host])
    check_out(host, "1")
    host.copy(team.ca.trust, "acme.pem")
    host.copy(WORLD / "sftp/backup-key", "backup-key")
    host.write("alert-url", team.alerts.settings["url"])
    init(team, host)
    enter(host, f"muster https enable --email=ops@example.org --directory={team.ca.directory} --trust=acme.pem")
    team.backup_password = re.search(r"^Password: (\S+)", enter(host, f"muster backup target add offsite {TARGET} --login=backup-key"), re.M)[1]
    enter(host, "muster alert add team --kind=webhook --url-file=alert-url")
    enter(host, "muster alert test team")
    check(team.alerts.taken, "the receiver has the test's message")
    enter(host, APPLY)
    team.customers.start()
    check_version(team, "1")
    enter(host, "muster volume backup shop/db")
    enter(host, "muster volume verify shop/db")
    check("checked" in enter(host, "muster volume backups shop/db"), "the backup is proven")


def two_hosts_join(team):
    first, = team.hosts
    before = containers([first])
    check(len(before) == 4, "four containers run", before)
    for host in rent("host2", "host3", "laptop")[:2]:
        join(first, host)
        point_dns(team, [*team.hosts, host])
    check_cluster(first, team.hosts)
    wait_for_calm(first)
    check(containers(team.hosts) == before, "no task has restarted", before, containers(team.hosts))
    enter(first, "muster rebalance")


def a_pipeline_releases_a_good_and_a_broken_version(team):
    sign_in(team)
    enter(team.laptop, f"muster token create ci --role=deployer --apps=/shop --hosts={SITE} > token")
    pipeline(team, "2")
    check_version(team, "2")
    pipeline(team, "broken", status=1)
    broken = [order for order in team.customers.failed() if order.version == "broken"]
    check(broken, "the broken version has failed real requests")
    team.customers.excuse("the broken version gets traffic", broken)
    check_version(team, "2")
    history = enter(team.laptop, "muster history shop")
    check(re.search(r"token\S*\bci\b.* of web of the project shop has failed", history) and "rolled back automatically" in history, "the history names the token and the rollback")


def each_host_is_upgraded_and_rebooted(team):
    # No release has all that this story needs. So the next package has the same programs, and a higher version.
    call("sh", "-ec", f"dpkg-deb -R {PACKAGE} next; sed -i '/^Version:/s/$/.1/' next/DEBIAN/control; dpkg-deb -Znone -b next {PACKAGE}", cwd=WORLD)
    for host in team.hosts:
        before, boot = containers(team.hosts), host.init()
        host.copy(PACKAGE, "muster.deb")
        check("1 upgraded" in enter(host, "apt install -y ./muster.deb"), "the package is upgraded")
        wait_for_calm(team.laptop)
        check(containers(team.hosts) == before, "the upgrade restarts no task", before, containers(team.hosts))
        with team.customers.gap("the database's host reboots") if host is database_host(team) else contextlib.nullcontext():
            enter(team.laptop, f"muster node reboot {host}")
        check(host.init() != boot, f"{host} has booted")
    wait(lambda: any(re.search(r"release 3 of the project shop \(web.*failed", text) for text in team.alerts.texts()), "meanwhile, the team has heard of the broken release", 180)


def the_databases_host_is_retired(team):
    old, (new,) = database_host(team), rent("host4")
    join(old, new)
    point_dns(team, [host for host in (*team.hosts, new) if host is not old])
    with team.customers.gap("the database moves"):
        enter(team.laptop, f"muster node drain {old} --move-volumes --gone")
    enter(team.laptop, f"muster master remove {old}")
    old.destroy()
    check_cluster(team.laptop, team.hosts)
    wait_for_calm(team.laptop)


def the_databases_host_dies(team):
    dead = database_host(team)
    with disaster(team, "the database is lost"):
        dead.destroy()
        point_dns(team, [host for host in team.hosts if host is not dead])
        wait(lambda: re.search(rf"^{dead} +(?!active)\w", team.laptop.attempt("muster node list")[1], re.M), f"the list shows that {dead} is away", 180, every=2)
        check(enter(team.laptop, "muster status --details").count("is in use, and on") <= 1, "the image of the web app and the worker is not named twice")
        enter(team.laptop, f"muster node remove {dead} --force --yes")
        enter(team.laptop, "muster volume restore shop/db --backup=latest")


def all_hosts_are_lost(team):
    with disaster(team, "all hosts are lost"):
        machines.cut_power(*team.hosts)
        for host in team.hosts:
            host.destroy()
        first, *others = hosts = rent("host5", "host6", "host7")
        first.copy(WORLD / "sftp/backup-key", "backup-key")
        first.write("password", team.backup_password)
        init(team, first)
        enter(first, f"muster backup recover {TARGET} --password-file=password --login=backup-key --gone")
        for host in others:
            join(first, host)
        point_dns(team, hosts)
        enter(first, "muster volume restore shop/db --backup=latest")
    check_version(team, "2")
    check_cluster(first, hosts)
    check(team.ca.issued() == 1, "the first certificate has served all year", team.ca.issued())


def the_new_cluster_does_all_that_the_old_one_did(team):
    sign_in(team)
    check("suspended" in pipeline(team, "2", status=1), "the token is suspended")
    check("muster token resume" in enter(team.laptop, "muster status"), "the status names the way on")
    enter(team.hosts[0], "muster token resume")
    wait_for_calm(team.laptop)
    check("restarts" not in pipeline(team, "2"), "the images and the secret are those of the repository, so nothing restarts")
    enter(team.laptop, "muster alert test team")
    enter(team.laptop, "muster volume backup shop/db")


STEPS = (one_host_serves_the_site, two_hosts_join, a_pipeline_releases_a_good_and_a_broken_version, each_host_is_upgraded_and_rebooted,
         the_databases_host_is_retired, the_databases_host_dies, all_hosts_are_lost, the_new_cluster_does_all_that_the_old_one_did)


@with_hosts
def a_teams_first_year():
    with world() as team:
        for part in STEPS:
            with step(part.__name__.replace("_", " ")):
                part(team)
                team.customers.audit()


if __name__ == "__main__":
    machines.isolate()
    provide_package()
    cluster.main(a_teams_first_year)
