"""Checks of oot.py: extensions on the kit are built against the installed files alone, and run."""
import http.server
import json
import os
import shutil
import threading
import time
import urllib.error

from oot import BACK_ENDS, SOURCE, build, check_loads, expect, find, guide, running, shell


def must_work(command, folder, env):
    status, output = shell(command, folder, env)
    expect((status, output) == (0, ""), f"{command} works without a warning", output)


def build_copy(name, folder, env):
    """Build a copy of one of Muster's extensions with the guide's command."""
    shutil.copytree(SOURCE / "plugins/extension" / name, folder / name)
    if (folder / name / "openapi.json").exists():
        must_work(f'"$(pkg-config --variable=examplesdir muster)/embed-openapi" {name}/openapi.json >{name}/extension_{name}_openapi.h', folder, env)
    sources = " ".join(str(path) for path in (folder / name).rglob("*.c") if path.parent.name != "program")
    must_work(guide("cc ", "extension_notes").replace("extension_notes.c", sources).replace("extension_notes", f"extension_{name}"), folder, env)
    check_loads([f"extension_{name}"], folder, env, r"0.\d+")


def replace_alert_program(tmp, folder, env):
    must_work("cc -o muster-alert alerts/program/*.c $(pkg-config --cflags --libs muster-kit libcurl)", folder, env)
    must_work('mv muster-alert "$(pkg-config --variable=programdir muster-kit)"', folder, env)
    find(tmp / "dest", "muster-alert")


def when_loaded(ask, *request):
    end = time.monotonic() + 60
    while True:
        try:
            return json.loads(ask(*request))
        except urllib.error.HTTPError as error:
            expect(error.code == 503 and time.monotonic() < end, f"{request} is answered", error.read().decode())
            time.sleep(0.02)


def check_kit(tmp, env):
    """A note and a sealed receiver outlive their master, and the receiver gets a message."""
    folder = build(BACK_ENDS, tmp / "kit", env)
    must_work(guide("cp ", "extension_notes"), folder, env)
    must_work(guide("cc ", "extension_notes"), folder, env)
    build_copy("alerts", folder, env)
    replace_alert_program(tmp, folder, env)
    (folder / "key").touch(0o600)
    (folder / "key").write_text(os.urandom(32).hex())
    flags = ("--api=muster,secrets", f"--secrets_key={folder}/key")
    env = dict(env, MUSTER_TEST_STRICT="1", no_proxy="*")
    received = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
            self.send_response(204)
            self.end_headers()

    server = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with running(folder, folder / "work", env, *flags) as ask:
        when_loaded(ask, "/notes/a", b"kept", "PUT")
        when_loaded(ask, "/muster/alerts/receivers/ops", json.dumps({"kind": "webhook", "url": f"http://127.0.0.1:{server.server_port}/"}).encode(), "PUT")
    with running(folder, folder / "work", env, *flags) as ask:
        note = when_loaded(ask, "/notes/a")
        expect(note["text"] == "kept", "the note has outlived its master", note)
        when_loaded(ask, "/muster/alerts/receivers/ops/test", b"", "POST")
        expect(any("this receiver gets the alerts" in body for body in received), "the copy of alerts sends a message", received)
        paths = when_loaded(ask, "/muster/openapi.json")["paths"]
        expect({"/notes/{name}", "/muster/alerts"} <= set(paths), "both plugins describe their routes", str(list(paths)))
    check_wrong_parts(folder, env, flags)


def check_wrong_parts(folder, env, flags):
    source = (folder / "extension_notes.c").read_text()
    for wrong, reason in ("/muster/alerts", "another plugin has"), ('\\"', "expected"):
        (folder / "extension_notes.c").write_text(source.replace('\\"/notes/{name}', '\\"' + wrong))
        must_work(guide("cc ", "extension_notes"), folder, env)
        with running(folder, folder / "work", env, *flags) as ask:
            try:
                said = ask("/muster/openapi.json")[:200]
            except urllib.error.HTTPError as error:
                said = error.read().decode()
            expect("describes its routes wrongly" in said and reason in said, "a wrong part is named", said)
