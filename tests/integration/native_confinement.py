"""A native task that a deployer may define is confined like a Compose service. MUSTER_TEST_OLD_BINARY names the previous release."""
import os
import sys

import cluster
import upgrade_kit
from cluster import Cluster, check, files_below, wait
from native_images import app, has_tools, muster, save_image

NEW = os.path.abspath(cluster.MUSTER)
SHOW = "cat /proc/self/status; ls -l /proc/self/ns/ipc"
REPORT = f"({SHOW}) >$MESOS_SANDBOX/report; echo end >>$MESOS_SANDBOX/report"
SERVE = f"{REPORT}; exec sleep 1000"
DOCKER_CAPABILITIES = 0xa80425fb
# Runs a command on which mount_setattr() fails with ENOSYS, as it does before Linux 5.12.
OLD_KERNEL = (sys.executable, "-c", """
import ctypes, os, sys
seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(seccomp.seccomp_init(0x7fff0000))
assert seccomp.seccomp_rule_add(rules, 0x50000 | 38, seccomp.seccomp_syscall_resolve_name(b"mount_setattr"), 0) == seccomp.seccomp_load(rules) == 0
os.execv(sys.argv[1], sys.argv[1:])
""")
ALL = {"seccomp", "no_new_privs", "capabilities", "ipc"}


def restrictions(report):
    fields = dict(line.split(":\t", 1) for line in report.splitlines() if ":\t" in line)
    found = {"seccomp": fields["Seccomp"] == "2", "no_new_privs": fields["NoNewPrivs"] == "1", "capabilities": int(fields["CapBnd"], 16) == DOCKER_CAPABILITIES,
             "ipc": os.readlink("/proc/self/ns/ipc") not in report}
    return {name for name, applies in found.items() if applies}


def reports(c, name, count):
    """The reports of all tasks so far, from the oldest on."""
    def finished():
        paths = sorted((path for path in files_below(c.dir / "agent/slaves", "report") if f"/executors/{name}" in str(path)), key=lambda path: path.stat().st_mtime_ns)
        texts = [text for text in (path.read_text() for path in paths) if text.endswith("end\n")]
        return texts if len(texts) == count else None
    return wait(finished, f"{count} tasks of {name} report")


def native_cluster():
    c = Cluster(docker="", two_processes=True)
    (c.dir / "images").mkdir()
    save_image(c.dir / "images", "busybox", Cmd=["sh"])
    c.processes[1].args.append(f"--docker_registry={c.dir}/images")
    return c


def pod(name):
    return {"id": name, "user": "nobody", "containers": [
        {"name": each, "image": {"kind": "DOCKER", "id": "busybox"}, "resources": {"cpus": 0.1, "mem": 16}, "exec": {"command": {"shell": SERVE}},
         "lifecycle": {"killGracePeriodSeconds": 0}} for each in ("a", "b")]}


def apps_pods_and_jobs_are_confined():
    chosen = {"linuxInfo": {"seccomp": {"unconfined": True}, "ipcInfo": {"mode": "SHARE_PARENT"}}}
    apps = {"nobody": ({"user": "nobody"}, ALL), "number": ({"user": "10001:10001"}, ALL), "root": ({}, set()),
            "narrow": ({"user": "nobody", "container": {"linuxInfo": {"boundingCapabilities": []}}}, ALL - {"capabilities"}),
            "chosen": ({"user": "nobody", "container": chosen}, {"no_new_privs", "capabilities"})}
    with native_cluster() as c:
        for name, (members, _) in apps.items():
            c.accepted("POST", "/v2/apps", app(name, cmd=SERVE, taskKillGracePeriodSeconds=0, **members))
        c.accepted("POST", "/v2/pods", pod("/pair"))
        c.accepted("POST", "/v1/jobs", {"id": "job", "run": {"cmd": REPORT, "cpus": 0.1, "mem": 32, "disk": 0, "user": "nobody", "ucr": {"image": {"id": "busybox"}}}})
        c.accepted("POST", "/v1/jobs/job/runs")
        for name, (_, expected) in {**apps, "job": (None, ALL)}.items():
            check(restrictions(reports(c, name, 1)[0]) == expected, f"{name} has {expected}", restrictions(reports(c, name, 1)[0]))
        a, b = reports(c, "pair", 2)
        check(restrictions(a) == restrictions(b) == ALL and a.split()[-2] == b.split()[-2], "a pod's containers are confined, and share their IPC", a, b)
        task = c.wait_running("nobody", 1)[0]["id"]
        upgrade_kit.run(c.processes[1], NEW)
        c.accepted("POST", "/v2/apps", app("later", cmd="sleep 1000", taskKillGracePeriodSeconds=0))
        c.wait_running("later", 1)
        check(restrictions(muster(c, "task", "exec", task, "--", "sh", "-c", SHOW)) == ALL, "so is a shell, also after the agent has restarted")


def an_old_kernel_refuses_confined_tasks():
    c = native_cluster()
    c.processes[1].prefix = OLD_KERNEL
    with c:
        for name, members in ("nobody", {"user": "nobody"}), ("root", {}):
            c.accepted("POST", "/v2/apps", app(name, cmd=SERVE, taskKillGracePeriodSeconds=0, **members))
        c.accepted("POST", "/v2/pods", pod("/pair"))
        c.wait_running("root", 1)
        for name in "nobody", "pair":
            wait(lambda: "Linux 5.12" in str(c.get(f"/muster/apps/{name}")), f"the failure of {name} names the kernel", 30)
        check(len(list(files_below(c.dir / "agent/slaves", "report"))) <= 1, "only the administrator's task has run")


def an_old_app_is_confined_at_its_next_change():
    c = native_cluster()
    for process in c.processes:
        process.start = lambda process=process: upgrade_kit.run(process, upgrade_kit.OLD)
    with c:
        web = app("web", cmd=SERVE, user="nobody", taskKillGracePeriodSeconds=0)
        c.accepted("POST", "/v2/apps", web)
        c.accepted("POST", "/v2/pods", pod("/pair"))
        task = c.wait_running("web", 1)[0]["id"]
        c.wait_quiet()
        upgrade_kit.run(c.processes[0], NEW)
        c.wait_ready()
        c.accepted("POST", "/v2/apps", {**web, "id": "early"})
        reports(c, "early", 1)  # the agent of the previous release ignores the label
        upgrade_kit.run(c.processes[1], NEW)
        c.accepted("PUT", "/v2/apps/web", web)
        c.wait_quiet()
        c.accepted("PUT", "/v2/apps/web", {"instances": 2})
        check([restrictions(report) for report in reports(c, "web", 2)] == [set()] * 2, "an unchanged app starts its tasks as before")
        check(task in [each["id"] for each in c.wait_running("web", 2)], "and keeps them")
        c.wait_quiet()
        c.accepted("PUT", "/v2/apps/web", {"env": {"A": "1"}})
        c.accepted("PUT", "/v2/pods/pair", {**pod("/pair"), "environment": {"A": "1"}})
        for name in "web", "pair":
            check([restrictions(report) for report in reports(c, name, 4)] == [set(), set(), ALL, ALL], f"a change confines {name}")


if __name__ == "__main__":
    if not has_tools():
        print("skipped: the package skopeo is not installed")
        sys.exit(1 if "skopeo" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    cluster.main(apps_pods_and_jobs_are_confined, an_old_kernel_refuses_confined_tasks, an_old_app_is_confined_at_its_next_change)
