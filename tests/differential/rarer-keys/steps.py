from cluster import wait
from differential_kit import HOST

CURL = "curl", "-sf", "--noproxy", "*", "-m", "20"


def run(p):
    p.avoid_engine("memory", '"memory:/memory"', "{type: tmpfs, target: /memory}")
    p.up("--profile", "wanted")
    p.wait_ready()
    p.wait_ready("included")
    p.say("public", wait(lambda: p.visit(*CURL, f"{HOST}:8691"), "the public port answers"))
    wait(lambda: p.command(*CURL, "127.0.0.1:8690") == 0, "the port on loopback answers")
    p.say("loopback-from-outside", p.visit(*CURL, f"{HOST}:8690"))
