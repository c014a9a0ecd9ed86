#!/usr/bin/env python3
"""Make the part `accounts` of a set: a master's log with a user, tokens, a certificate and closed groups.

    tests/integration/with-own-network tests/stored/accounts.py MUSTER DIRECTORY"""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
import cluster  # noqa: E402
from access import basic  # noqa: E402
from contents import SECRETS_KEY  # noqa: E402
from people_kit import CLOSED, expect, token, user  # noqa: E402

ADMIN = basic("admin", "only-for-tests")


def flags(folder):
    (folder / "credentials").write_text("admin only-for-tests\n")
    (folder / "key").write_text(SECRETS_KEY)
    return [*CLOSED, f"--credentials={folder}/credentials", f"--secrets_key={folder}/key"]


def read():
    def rows(kind):
        with contextlib.suppress(OSError):
            status, _, body = cluster.request(8080, "GET", f"/muster/{kind}", headers=ADMIN)
            return status == 200 and body
    return {kind: {row["name"]: row for row in cluster.wait(lambda: rows(kind), f"the {kind} are loaded")[kind]} for kind in ("users", "tokens", "certificates")}


def certificate():
    return subprocess.check_output("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj /CN=shop.example.org "
                                   "-addext subjectAltName=DNS:shop.example.org -keyout -".split(), text=True)


def make(folder, out):
    pem = certificate()
    # A token lasts at most a year, so this master lives in the future.
    os.environ.update(LD_PRELOAD="/usr/$LIB/faketime/libfaketimeMT.so.1", FAKETIME="+50y", DONT_FAKE_MONOTONIC="1")
    cluster.HEADERS.update(ADMIN)
    master = cluster.Process(["master", f"--work_dir={folder}", "--ip=127.0.0.1", "--hostname=old-master", "--quorum=1", "--registry=replicated_log",
                              "--isolate_groups", *flags(folder)], folder / "log").start()
    try:
        read()
        ann = user(8080, "ann", "deployer", apps="/shop", hosts="*.example.org", ports="8000-8099")
        secrets = {name: token(8080, name, "viewer", ann, apps="/shop") for name in ("kept", "revoked")}
        expect(200, 8080, "DELETE", "/muster/tokens/revoked")
        expect(200, 8080, "PUT", "/muster/certificates/shop.example.org", {"pem": pem})
        expected = {"flags": ["--quorum=1", "--registry=replicated_log"], "rows": read(), "session": ann, **secrets}
    finally:
        master.stop()
    shutil.copytree(folder / "replicated_log", out / "master/replicated_log")
    (out / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")


if __name__ == "__main__":
    cluster.MUSTER = sys.argv[1]
    with tempfile.TemporaryDirectory() as scratch:
        make(pathlib.Path(scratch), pathlib.Path(sys.argv[2]) / "accounts")
