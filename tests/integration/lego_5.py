#!/usr/bin/python3 -B
"""A stand-in for lego 5, which no Debian has. It checks what lego 5 would, and lets the lego 4 beside the link to this script do the order.

Its rules come from lego's migration guide, and from its source: cmd/internal/flags, cmd/internal/storage/storage_accounts.go,
cmd/cmd_accounts_register.go and cmd/cmd_accounts_keyrollover.go. The file `registered` there has the key that the CA knows.
"""
import json
import os
import pathlib
import subprocess
import sys

ACCOUNT = {"--path", "--server", "--email", "--eab", "--eab.kid", "--eab.hmac"}
FLAGS = {"run": ACCOUNT | {"--accept-tos", "--domains", "--cert.timeout", "--dns", "--dns.resolvers", "--http", "--http.webroot"},
         "accounts register": ACCOUNT | {"--accept-tos"}, "accounts keyrollover": ACCOUNT | {"--private-key"}}


def log(level, text):
    print(f"time=2026-06-01T00:00:00.000Z level={level} msg={json.dumps(text)}")
    return 1


def main(words):
    if words == ["--version"]:
        return print("lego version 5.0.0 linux/amd64")
    length = 2 if words[0] == "accounts" else 1
    command, flags = " ".join(words[:length]), dict(word.partition("=")[::2] for word in words[length:])
    if command not in FLAGS or not FLAGS[command].issuperset(flags):
        return log("ERROR", "flag provided but not defined")
    registered = pathlib.Path(sys.argv[0]).with_name("registered")
    folder = pathlib.Path(flags["--path"], "accounts", flags["--server"].split("/")[2].replace(":", "_"), flags["--email"])
    key, account = folder / f"{flags['--email']}.key", folder / "account.json"
    if not account.exists() or not key.exists():
        folder.mkdir(parents=True, exist_ok=True)
        key.write_text(os.urandom(8).hex())
        account.write_text("{}")
        registered.write_text(key.read_text())
    json.loads(account.read_text())
    if not registered.exists() or registered.read_text() != key.read_text():
        return log("ERROR", "resolve account by key: acme: error: 400 :: urn:ietf:params:acme:error:accountDoesNotExist")
    if command == "accounts keyrollover":
        if sys.stdin.readline().upper() not in ("Y\n", "\n"):
            return log("ERROR", "Could not read from the console")
        for file in key, registered:
            file.write_text(pathlib.Path(flags["--private-key"]).read_text())
    if command != "run":
        return 0
    (folder / "keys").mkdir()
    key.rename(folder / "keys" / key.name)
    account.unlink()
    binding = [f"--kid={os.environ['LEGO_EAB_KID']}", f"--hmac={os.environ['LEGO_EAB_HMAC']}"] if "--eab" in flags else []
    done = subprocess.run([registered.with_name("lego"), *words[1:], *binding, "run"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    log("INFO", "progress")
    return done.returncode and log("ERROR", done.stdout[done.stdout.find("Could not"):])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
