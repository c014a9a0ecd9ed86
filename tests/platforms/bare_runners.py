"""The example pipelines release a project from systems that have only curl and Docker's client. Run it with --download, and then under with-dockerd."""
import hashlib
import json
import shutil
import ssl
import sys

from platform_kit import cached_folder, download, machines
import client
import cluster
from cluster import check


def bare_debian(release):
    def fill(folder):
        suite = machines.RELEASES[release][0]
        machines.call("unshare", "--mount", "mmdebstrap", "--variant=essential", "--include=curl" + ",docker-cli" * (release != "12"), suite, folder, machines.mirror())
        if release == "12":  # its package of Docker's client also has the engine
            download(["docker.io"], folder / "docker", suite)
            shutil.move(folder / "docker/usr/bin/docker", folder / "usr/bin")
            shutil.rmtree(folder / "docker")
    return cached_folder(f"bare-{release}", fill)


def old_libcurl():
    """Debian 11 has libcurl 7.74."""
    return cached_folder("libcurl-7.74", lambda folder: download(["libcurl4", "libssl1.1", "libldap-2.4-2"], folder, "bullseye"))


def pipelines_release_from_debian_12_and_13(site):
    for release in machines.RELEASES:
        root = bare_debian(release)
        check(not [path for name in ("jansson", "yaml", "llhttp", "uv") for path in root.glob(f"usr/lib/*/lib{name}[-.]*")], "the system lacks Muster's libraries")
        client.the_shown_line_fetches_the_client(site, root)
        for kind in "github", "gitlab":
            site.release(root, kind, f"{kind} on Debian {release}")


def the_client_works_with_an_old_libcurl(site):
    root = bare_debian("12")
    shutil.copytree(next(old_libcurl().glob("usr/lib/*-linux-*")), site.project / "old", symlinks=True)
    (site.project / ".dockerignore").write_text("old\n")
    # The program curl of Debian 12 needs its own library.
    old = {"LD_LIBRARY_PATH": "/project/old", "before": 'curl() { LD_LIBRARY_PATH= command curl "$@"; }'}
    site.release(root, "gitlab", "an old libcurl", **old)
    shutil.copy(client.MUSTER, site.project)
    admin = {"MUSTER_TOKEN": site.admin("token", "create", "boss", "--role=admin").stdout.strip(), "MUSTER_URL": client.URL, "MUSTER_CA": "ca.pem"}
    for script, says in (("LD_DEBUG=libs ./muster status", "calling init: /project/old/libcurl.so.4"), ("./muster task exec shop/web cat /word", "an old libcurl"),
                         ("./muster app logs shop/web && ./muster history shop", "token:ci")):
        site.on_runner(root, script, says=says, LD_LIBRARY_PATH="/project/old", **admin)
    password = json.loads((site.config / "client.json").read_text())["password"]
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(site.ca)).hexdigest()
    site.on_runner(root, f'echo "$WORD" | ./muster login 127.0.0.1 --ca-sha256={fingerprint} && ./muster whoami', says="admin at",
                   LD_LIBRARY_PATH="/project/old", WORD=password)


def bare_runners():
    with client.Site().running() as site:
        pipelines_release_from_debian_12_and_13(site)
        the_client_works_with_an_old_libcurl(site)


if sys.argv[1:] == ["--download"]:
    bare_debian("12"), bare_debian("13"), old_libcurl()
else:
    cluster.main(bare_runners)
