from cluster import wait


def run(p):
    if p.needs_engine("network"):
        return
    for version in "12":
        p.write(".env", f"VERSION={version}")
        p.up()
        p.wait(f"sees-{version}")
        wait(lambda: p.command("curl", "-sm2", "127.0.0.1:8401/version") == 0 and p.said.strip() == version, "the joiner answers at its partner's port")
    for config in (each["Config"] for each in p.containers()):
        labels = config["Labels"]
        p.say(f"engine-{labels['com.docker.compose.service']}", [labels["com.docker.compose.project"], *sorted(config.get("ExposedPorts", []))])
