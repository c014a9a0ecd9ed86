from cluster import wait
from differential_kit import PEER


def look_by_name(p):
    wait(lambda: p.execute("differential_hooked", "hooked", "sh", "-c", "echo $VERSION $(ps | grep -c 'slee[p] 777')") == 0, "the container has its name")
    p.say("by-name", p.said.strip())


def run(p):
    p.image("probe-hook", "ENV OTHER=image")
    if p.needs_engine("hook"):
        return
    p.up()
    for key in ("later.ready", "next", "below", "prepared"):
        p.wait(key)
    look_by_name(p)
    p.up()
    p.write(".env", "VERSION=2")
    p.up()
    p.wait("prepared", 2 * len(p.lines("pre")))
    look_by_name(p)
    (p.out / "stops").unlink()  # Compose leaves out pre_stop when it replaces a container
    if p.c:
        p.stop("hooked")
    else:
        p.command(PEER, "stop", "hooked")  # with a project's name, Compose would not read the file's hooks
    p.stop("next-command")
    p.stop("below-shell")
    p.write("bad.yaml", "services: {bad: {image: probe, init: true, command: sleep 99, post_start: [{command: sh -c 'echo no luck; exit 3'}]}}")
    p.say("failing-hook", f"{p.up(file='bad.yaml', name='hooks-bad', may_fail=True)} {'no luck' in p.said}")
