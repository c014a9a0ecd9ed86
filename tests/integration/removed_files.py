"""The files of a work_dir are deleted while it is in use. No acknowledged change may be lost, and new tasks must run."""
import concurrent.futures
import errno

import cluster
from cluster import Cluster, check, request, wait

APP = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32}


def remove_tree(path):
    """Delete all files below path. A directory stays if Muster writes a deleted file again in the meantime."""
    for entry in path.iterdir():
        if entry.is_dir():
            remove_tree(entry)
        else:
            entry.unlink(missing_ok=True)
    try:
        path.rmdir()
    except OSError as e:
        check(e.errno == errno.ENOTEMPTY, "only a new file keeps the directory", e)


def create(c, name, want=(201,)):
    return c.accepted("POST", "/v2/apps", {**APP, "id": name}, want)


def apps(c):
    return sorted(a["id"] for a in c.get("/v2/apps")["apps"])


def a_master_keeps_its_apps_when_its_work_dir_is_deleted():
    with Cluster(docker="", two_processes=True) as c:
        master = c.processes[0]
        create(c, "before")
        remove_tree(c.dir / "master")
        create(c, "after")
        master.kill()  # kill at once: after the answer 201, the app must be on the disk
        master.start()
        c.wait_ready()
        check(apps(c) == ["/after", "/before"], "both apps are there", apps(c))
        remove_tree(c.dir / "master")  # the master must notice this even without a new change
        wait(lambda: all((c.dir / "master/replicated_log" / f"{name}.log").exists() for name in ("apps", "jobs", "master", "plugins")), "the logs are back")


def a_change_is_stored_although_the_first_copy_of_the_log_is_deleted_too():
    with Cluster(docker="", two_processes=True) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        log = c.dir / "master/replicated_log/apps.log"
        for n in range(10):
            log.unlink()
            change = pool.submit(c.accepted, "POST", "/v2/apps", {**APP, "id": f"a{n}", "instances": 0})
            while not change.done():
                try:
                    log.with_name("apps.log.tmp").unlink()
                    break
                except FileNotFoundError:
                    pass
            change.result()
        check(len(apps(c)) == 10, "all apps are there", apps(c))


def an_agent_whose_work_dir_was_deleted_runs_and_recovers_new_tasks():
    with Cluster(docker="", two_processes=True) as c:
        remove_tree(c.dir / "agent")
        create(c, "after")
        task = c.wait_running("after", 1)[0]["id"]
        c.processes[1].kill()
        c.processes[1].start()
        c.wait_ready()
        check([t["id"] for t in c.wait_running("after", 1)] == [task], "the same task runs after the agent's restart")


def changes_are_refused_while_another_file_is_in_the_place_of_the_log():
    with Cluster(docker="", two_processes=True) as c:
        log = c.dir / "master/replicated_log/apps.log"
        create(c, "before")
        other = c.dir / "other"
        other.write_text("another")
        other.rename(log)  # replace the log in one step: if the file were missing for a moment, the master would create a new log
        refusal = create(c, "refused", want=(503,))
        check("another file" in refusal["message"], "the answer names the cause", refusal)
        status, _, why = request(c.port, "GET", "/health")
        check(status == 503 and "another file" in why, "/health answers 503 and names the cause", status, why)
        check(apps(c) == ["/before"], "apps can still be read", apps(c))
        check(log.read_text() == "another", "the other file is left alone")


cluster.main(a_master_keeps_its_apps_when_its_work_dir_is_deleted, an_agent_whose_work_dir_was_deleted_runs_and_recovers_new_tasks,
             a_change_is_stored_although_the_first_copy_of_the_log_is_deleted_too, changes_are_refused_while_another_file_is_in_the_place_of_the_log)
