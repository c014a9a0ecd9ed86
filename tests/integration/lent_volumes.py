"""Releases add and drop volumes, and apps and jobs borrow the volumes of others. Run under with-own-network."""
import os
import pathlib

import cluster
from cluster import Cluster, check, wait
from kept_volumes import muster, volumes, wait_kept

IDLE = "exec sleep 1000"


def disks(*paths, size=10):
    return {"type": "MESOS", "volumes": [{"containerPath": p, "mode": "RW", "persistent": {"size": size}} for p in paths]}


def borrows(lender, *names):
    return [{"containerPath": f"my-{n}", "app": lender, "volume": n} for n in names]


def files(c):
    """The files in all volumes, as "volume/file"."""
    return sorted(f"{p.parent.name.split('#')[1]}/{p.name}" for p in cluster.paths(c.dir, "*/volumes/roles/*/*/*"))


def wait_files(c, *names):
    wait(lambda: files(c) == sorted(names), f"the volumes have {names}", every=0.1)


def refused(c, method, path, body, words):
    status, _, answer = c.ask(method, path, body)
    check(400 <= status < 500 and words in str(answer), f"{method} {path} is refused with '{words}'", status, answer)


def a_release_adds_and_drops_volumes():
    with Cluster(docker="") as c:
        def release(word, *paths, size=10):
            cmd = f"touch a/{word} b/{word}; {IDLE}"
            return c.accepted("PUT", "/v2/apps/db?force=true", {"cmd": cmd, "cpus": 0.1, "mem": 32, "container": disks(*paths, size=size)})

        release("1", "a")
        wait_files(c, "a/1")
        first = c.get("/v2/apps/db")["app"]["version"]
        release("2", "a", "b", size=20)
        wait_files(c, "a/1", "a/2", "b/2")
        release("3", "b", size=20)
        wait_files(c, "a/1", "a/2", "b/2", "b/3")
        check([v["path"] for v in volumes(c, "dropped")] == ["a"], "the list shows the dropped volume")
        release("4", "a", "b", size=20)
        wait_files(c, "a/1", "a/2", "a/4", "b/2", "b/3", "b/4")
        c.wait_quiet()
        c.accepted("PUT", "/v2/apps/db", {"version": first})
        c.wait_quiet()
        check([v["size"] for v in volumes(c, "used")] == [20 << 20], "a rollback keeps the larger volume")
        task = c.running("db")
        muster(c, "volume", "delete", volumes(c, "dropped")[0]["id"])
        wait_files(c, "a/1", "a/2", "a/4")
        check([t["id"] for t in c.running("db")] == [t["id"] for t in task], "the deletion of a dropped volume leaves the task alone")


def a_job_gets_no_later_loan_from_another_group(c):
    def start(job, cmd=None, **more):
        if cmd:
            c.accepted("PUT", f"/muster/jobs/{job}", {"id": job, "run": {"cmd": cmd, "cpus": 0.1, "mem": 32, "like": "/blog/web", "likeVolumes": True, **more}})
        return f"/muster/jobs/{job}/runs/" + c.accepted("POST", f"/muster/jobs/{job}/runs")["id"]

    def succeeds(run, what):
        wait(lambda: c.get(run)["status"] == "SUCCESS", what)
    own, foreign = borrows("/blog/volumes", "own"), borrows("/shop/volumes", "b")
    run = start("early", "test -d my-own")
    c.accepted("PUT", "/v2/apps", [{"id": "/blog/volumes", "holdsOnly": True, "container": disks("own")}, {"id": "/blog/web", "cmd": IDLE, "instances": 0, "borrows": own}])
    succeeds(run, "a job gets later volumes of the app's group")
    c.wait_quiet()
    c.accepted("PUT", "/v2/apps/blog/web", {"borrows": own + foreign})
    run = start("early")
    wait(lambda: "the job's own 'borrows'" in str(c.get(run)["waitsFor"]), "nobody has checked the right to the new lender")
    succeeds(start("late", "test -e my-b/job"), "a job that is stored later has been checked")
    c.accepted("PUT", "/v2/apps/blog/web?force=true", {"cmd": "true"})
    succeeds(start("late"), "also after a release")
    succeeds(start("early", "test -e my-b/job", borrows=foreign), "the way out works")


def apps_and_jobs_borrow_the_volumes_of_a_holder():
    with Cluster(docker="") as c:
        c.dir.chmod(0o755)  # for the other users
        holder = {"id": "/shop/volumes", "holdsOnly": True, "container": disks("a")}
        web = {"id": "/shop/web", "cmd": f"touch my-a/$(id -u); {IDLE}", "cpus": 0.1, "mem": 32, "instances": 2, "borrows": borrows("/shop/volumes", "a")}
        refused(c, "POST", "/v2/apps", web, "does not exist")
        refused(c, "POST", "/v2/apps", {**holder, "cmd": "true"}, "cannot have a command")
        users = ["1", "2"] if os.geteuid() == 0 and pathlib.Path("/proc/self/uid_map").read_text().split()[2] != "1" else []
        others = [{**web, "id": f"/shop/u{u}", "instances": 1, "user": {"1": "daemon", "2": "bin"}[u]} for u in users]
        c.accepted("PUT", "/v2/apps", [web, holder, *others])
        written = [f"a/{u}" for u in [os.geteuid(), *users]]
        wait_files(c, *written)
        c.wait_quiet()
        check("only holds volumes" in muster(c, "app", "list") and "0/1" not in muster(c, "app", "list"), "the list says what a holder is")
        check("/shop/volumes" not in [s["id"] for s in c.get("/muster/services")["services"]], "a holder is no service")
        refused(c, "DELETE", "/v2/apps/shop/volumes", None, "uses a volume")
        check("uses a volume" in muster(c, "volume", "delete", volumes(c, "held")[0]["id"], code=None), "a borrowed volume is not deleted")

        tasks = [t["id"] for t in c.running("shop/web")]
        c.accepted("PUT", "/v2/apps/shop/volumes", {"container": disks("a", "b", size=20)})
        c.wait_quiet()
        check([v["size"] for v in volumes(c, "held")] == [20 << 20] * 2, "the holder has grown and added a volume")
        check([t["id"] for t in c.running("shop/web")] == tasks, "its borrowers have kept running")
        c.accepted("POST", "/v1/jobs", {"id": "fill", "run": {"cmd": "touch my-b/job", "cpus": 0.1, "mem": 32, "borrows": borrows("/shop/volumes", "b")}})
        c.accepted("POST", "/v1/jobs/fill/runs")
        wait_files(c, *written, "b/job")

        c.accepted("DELETE", "/v2/groups/shop")
        wait_kept(c, 2)
        c.accepted("POST", "/v2/apps", {**holder, "container": disks("b", size=20), "instances": 0})
        c.wait_quiet()
        muster(c, "volume", "restore", "shop/volumes")
        muster(c, "app", "scale", "shop/volumes", "1")
        wait_files(c, "b/job")
        check([v["path"] for v in volumes(c, "kept")] == ["a"] and len(volumes(c, "held")) == 1, "a restore leaves the other volume kept")
        a_job_gets_no_later_loan_from_another_group(c)


if __name__ == "__main__":
    cluster.main(a_release_adds_and_drops_volumes, apps_and_jobs_borrow_the_volumes_of_a_holder)
