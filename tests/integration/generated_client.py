"""Public tools check the served specification, and make a client of it. generated_client.ts uses that client. With --download, npm installs the tools beside the build."""
import json
import pathlib
import shutil
import subprocess
import sys

import cluster
from access import files, signed_in
from cluster import Cluster, check, wait

TOOLS = pathlib.Path(cluster.MUSTER).resolve().parent / "openapi-tools"
# TypeScript stays at 6.0, because openapi-ts calls a compiler API that TypeScript 7 lacks.
PACKAGES = ["@hey-api/openapi-ts@0.99.0", "@seriousme/openapi-schema-validator@2.12.0", "typescript@6.0.3"]


def output(folder, *command):
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
    check(done.returncode == 0, f"{command} works", done.stdout[-3000:])
    return done.stdout


def download():
    TOOLS.mkdir(exist_ok=True)
    (TOOLS / "package.json").write_text('{"private": true}')
    output(TOOLS, "npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", *PACKAGES)


def generate(c):
    folder, tools = c.dir / "client", TOOLS / "node_modules/.bin"
    folder.mkdir()
    (folder / "openapi.json").write_text(json.dumps(c.get("/muster/openapi.json")))
    check('"valid": true' in output(folder, tools / "validate-api", "openapi.json"), "the document is OpenAPI 3.1")
    output(folder, tools / "openapi-ts", "--input", "./openapi.json", "--output", "muster", "--no-log-file")
    shutil.copy(pathlib.Path(__file__).with_suffix(".ts"), folder / "use.ts")
    output(folder, tools / "tsc", "--strict", "--target", "es2022", "--module", "commonjs", "--outDir", "out", "use.ts")
    return folder


def a_generated_client_lists_apps_makes_a_token_and_starts_a_backup():
    sign_in = ["--authenticate_http_readonly", "--authenticate_http_readwrite"]
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret", key="5a" * 32) as f, signed_in("ops", "ops-secret"), \
            Cluster([f"--credentials={f['users']}", "--authenticate_agents", f"--secrets_key={f['key']}", *sign_in], docker="", two_processes=True,
                    agent_flags=[f"--http_credentials={f['users']}", f"--credential=file://{f['agent']}", *sign_in]) as c:
        wait(lambda: all(c.ask("GET", path)[0] == 200 for path in ("/muster/tokens", "/muster/backups/targets")), "the leader has loaded tokens and targets")
        (c.dir / "target").mkdir()
        c.accepted("PUT", "/muster/backups/targets/disk", {"url": str(c.dir / "target"), "password": "a long password for tests"})
        c.accepted("POST", "/v2/apps", {"id": "/shop/db", "cmd": "echo row >data/table; exec sleep 1000", "cpus": 0.1, "mem": 32, "backup": {"to": "disk", "schedule": "0 0 29 2 *"},
                                        "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}})
        c.wait_running("shop/db", 1)
        c.wait_quiet()
        seen = json.loads(output(generate(c), "node", "-e", f"require('./out/use.js').use('http://127.0.0.1:{c.api}', 'ops:ops-secret')"))
        check(seen["apps"] == ["/shop/db running"] and seen["cmd"].startswith("echo row"), "the client lists the app, and reads its definition", seen)
        check([token["id"] for token in c.get("/muster/tokens")["tokens"]] == [seen["token"]], "the cluster has the client's token", seen)
        ended = wait(lambda: (lambda operation: "ended" in operation and operation)(c.get(f"/muster/backups/operations/{seen['operation']}")), "the backup ends")
        check(ended["state"] == "done" and list((c.dir / "target").glob("volumes/*/snapshots/*")), "the target has the backup", ended)


if __name__ == "__main__":
    download() if sys.argv[1:] == ["--download"] else cluster.main(a_generated_client_lists_apps_makes_a_token_and_starts_a_backup)
