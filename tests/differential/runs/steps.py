from cluster import wait


def has_ended(p, name):
    if p.c:
        return not p.c.tasks(f"runs/{name}")
    return not any(name in container["Name"] for container in p.containers())


def run(p):
    p.up(file="failing.yaml", name="failing", may_fail=True)
    # The second round changes nothing.
    for number, version in enumerate((1, 1, 2), 1):
        p.write("db.env", f"VERSION={version}\n")
        p.up()
        for name in "once", "not-twice":
            p.wait(name, number)
            wait(lambda: has_ended(p, name), f"{name} has ended")
    for name, count in ("db", 2), ("follower", 2), ("web", 1), ("twice", 2), ("policy", 3), ("after", 1):
        p.wait(name, count)
