"""Which volume, size and host name a Compose service gets after renames and upgrades. The master is the mock of compose_volumes.py."""
import json
import subprocess

import cluster
from cluster import check
from compose_volumes import MUSTER, project


def persistent(app):
    return [volume["persistent"] for volume in app["container"]["volumes"] if "persistent" in volume]


def only_new_volumes_get_the_small_size():
    with project() as p:
        p.put("site/index")
        p.volumes["w"] = {"x-muster": {"size": "5g"}}
        file = {"a": ["v:/v", "w:/w", "/unnamed", "./site:/site", "/srv/x:/x"]}
        p.release(**file)
        volumes = persistent(p.apps["a"]) + persistent(p.apps["volumes"])
        check(sorted(each["size"] for each in volumes) == [2, 16, 16, 16, 5120], "the sizes", volumes)
        for each, size in zip([each for each in volumes if each["size"] == 16], (1024, 64, 8)):
            each["size"] = size
        p.run("diff", **file)
        check(p.sent == p.apps, "stored sizes stay", p.sent, p.apps)
    for kept, size in (1024, 1024), (50000, 16):
        with project() as p:
            p.rows = [{"app": "/shop/a", "path": "v", "state": "kept", "host": "one", "size": kept << 20}]
            p.run("diff", a=["v:/v"])
            check(persistent(p.sent["a"]) == [{"size": size}], "kept data of the former default size can be restored", p.sent)


def the_sizes_of_the_former_version_still_fit():
    with project() as p:
        p.put("settings")
        p.put("site/index")
        p.run("diff", a=["./settings:/settings"])
        check(persistent(p.sent["volumes"]) == [{"size": 64}], "0.4.0 would not raise the size of a text", p.sent)
        p.run("diff", a=["./site:/site"])
        p.rows = [{"app": "/shop/volumes", "path": p.sent["a"]["borrows"][0]["volume"], "state": "kept", "host": "one", "size": 4096 << 20}]
        p.run("diff", a=["./site:/site", "v:/v"])
        check(persistent(p.sent["volumes"]) == [{"size": 4096}], "the kept data of a large folder can be restored", p.sent)
        group = json.loads(subprocess.run([MUSTER, "convert", "--network=private", "--json"], cwd=p.folder, check=True, capture_output=True).stdout)
        check([persistent(app) for app in group["apps"]] == [[{"size": 1024}]] * 2, "the output of convert shrinks no volume", group)


def a_key_and_its_name_must_find_one_volume():
    with project() as p:
        p.release(a=["v:/data"])
        p.volumes = {"pg": {"name": "shop_v"}}
        p.release(a=["pg:/data"])
        p.rows.append({**p.rows[0], "path": "pg"})  # as a forced deploy of 0.4.0 leaves it
        p.refuses("is in the volume 'v'", a=["pg:/data"])
        p.volumes = {"third": {"name": "shop_v"}}
        p.release(a=["third:/data"])
        check(p.place("a", "/data") == ("a", "v"), "the advice leads back to the data")


def a_sidecar_leaves_no_host_name():
    for sidecar in {"image": "other", "volumes": ["v:/v"]}, ["v:/v:ro"]:
        with project() as p:
            p.release(backup=sidecar, db=["v:/v"])
            p.release(pg={"image": "app:2", "volumes": ["v:/v"]})
            check(p.apps["pg"]["labels"].get("MUSTER_COMPOSE_FIRST_ID") == "/shop/db", "the database is the predecessor", p.apps["pg"])


def a_volume_is_found_by_its_name():
    for first, name, users in (None, "shop_v", "a"), ({"name": "own"}, "own", "a"), ({"name": "own"}, "own", "ab"):
        with project() as p:
            def release(key, **volumes):
                p.volumes = volumes
                p.release(**{user: [f"{key}:/data"] for user in users})
                return p.place("a", "/data")
            data = release("v", v=first)
            check(release("pg", pg={"name": name, "x-muster": {"backup": {"to": "far"}}}) == data and "backup" in p.apps[data[0]], "a new key keeps the data")
            if first:
                check(release("v", v=None, pg={"name": name}) != data, "the first key is free again")
            check(release("third", third={"name": name}) == data, "the data returns under a third key")
            check(release("other", other=None) != data, "a new key without a name starts empty")


def an_unknown_name_is_not_guessed():
    with project() as p:
        p.release(a=["v:/data"])
        p.volumes = {"v": {"name": "own"}}
        check(p.run("diff", a=["v:/data"]) == 0, "no service restarts only to record a name", p.sent)
        p.volumes = {"pg": {"name": "own"}}
        p.refuses("write 'name: shop_v'", a=["pg:/data"])
        p.refuses("write 'name: shop_v'", renamed=["pg:/data"])
        p.refuses("write 'name: shop_v'", "apply --force", a=["pg:/data"])
        p.run("apply --rename-volumes", a=["pg:/data"])
        check({"containerPath": "/data", "hostPath": "pg", "mode": "RW"} in p.sent["a"]["container"]["volumes"], "--rename-volumes starts empty", p.sent, p.said)
        p.volumes = {"v": None, "pg": {"name": "shop_v"}}
        p.refuses("belongs to the key 'v'", a=["pg:/data"])
        for key, name in ("pg", "shop_v"), ("v", "own"):
            p.volumes = {key: {"name": name}}
            p.release(a=[f"{key}:/data"])
            check(p.place("a", "/data") == ("a", "v"), "the advice keeps the data, and so does a revert")


def only_a_successor_inherits_the_host_name():
    with project() as p:
        for name, first in ("a", None), ("b", "/shop/a"), ("c", "/shop/a"), ("a", None):
            p.release(**{name: ["v:/v"]})
            check(p.apps[name]["labels"].get("MUSTER_COMPOSE_FIRST_ID") == first, f"the first id of {name}", p.apps[name])
        p.release(a=["v:/v"], reader=["v:/v:ro"])
        check("MUSTER_COMPOSE_FIRST_ID" not in p.apps["reader"]["labels"], "a second user has its own name")


if __name__ == "__main__":
    cluster.main(only_new_volumes_get_the_small_size, a_volume_is_found_by_its_name, an_unknown_name_is_not_guessed, only_a_successor_inherits_the_host_name,
                 the_sizes_of_the_former_version_still_fit, a_key_and_its_name_must_find_one_volume, a_sidecar_leaves_no_host_name)
