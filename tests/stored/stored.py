#!/usr/bin/env python3
"""The current build opens the data that older versions have stored, changes it, and opens it again. Runs under with-zookeeper. README.md describes the data."""
import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import shutil
import sys
import tempfile
import unittest.mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
import accounts  # noqa: E402
import cluster  # noqa: E402
import team  # noqa: E402
from alert_kit import Webhook  # noqa: E402
from cluster import Process, check, request, wait  # noqa: E402
from contents import (AGENT_FLAGS, MASTER_PORTS, SECRETS_KEY, accepted, agents, containers, differences, get, is_up, jobs, pinned, pods_and_settings, read,  # noqa: E402
                      releases, shared_volumes, watched, RECEIVER_PORT)
from people_kit import bearer, expect, session  # noqa: E402
from zookeepers import ZooKeepers  # noqa: E402

SETS = sorted(p.parent for p in HERE.glob("*/one"))
NEW = {"id": "/new", "cmd": "true", "instances": 0}
FRAME, SEAL = b"MUjr", b"MUjs"  # core/journal/README.md
SEAL_SIZE = 32


class Host:
    """A directory with copies of stored data, and the processes that use them."""

    def __init__(self, stored):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-stored-"))
        self.stored, self.processes = stored, []
        self.expected = json.loads((stored / "expected.json").read_text())

    def copy(self, name):
        shutil.copytree(self.stored / name, self.dir / name)
        return self.dir / name

    def run(self, role, name, *flags):
        words = [role, f"--work_dir={self.dir / name}", "--ip=127.0.0.1", f"--hostname=new-{name}", *flags]
        self.processes.append(Process(words, self.dir / f"{name}.log").start())
        return self.processes[-1]

    def master(self, name="master", number=0, *flags):
        port, api = MASTER_PORTS[number]
        return self.run("master", name, f"--port={port}", f"--marathon_port={api}", "--zk_session_timeout=2secs", *self.expected["flags"], *flags)

    def agent(self, *flags):
        return self.run("agent", "agent", "--port=5051", f"--master=127.0.0.1:{MASTER_PORTS[0][0]}", f"--cgroups_root={self.dir.name}", *AGENT_FLAGS, *flags)

    def wait_up(self, api=MASTER_PORTS[0][1]):
        def up():
            check(any(p.alive() for p in self.processes), "at least one started process is still running")
            return is_up(api)
        wait(up, "a master leads")

    def close(self, failed):
        for p in reversed(self.processes):
            p.kill()
        for log in sorted(self.dir.glob("*.log")) if failed else []:
            print(f"--- the end of {log.name}\n" + "\n".join(log.read_text(errors="replace").splitlines()[-30:]))
        cluster.kill(cluster.processes_with(self.dir.name))
        cluster.remove_cgroups(self.dir.name)
        shutil.rmtree(self.dir, ignore_errors=True)


@contextlib.contextmanager
def host(stored):
    h = Host(stored)
    try:
        yield h
    except BaseException:
        h.close(True)
        raise
    h.close(False)


def compare(h, port=MASTER_PORTS[0][0], api=MASTER_PORTS[0][1]):
    """Check that the master has all data of expected.json, and nothing else except the app /new. Return true if /new exists."""
    # The apps' registry may be read before that of the agents.
    got = {"agents": wait(lambda: agents(port), "the master has read its agents"), **read(api), **pods_and_settings(port)}
    wrong = list(differences({k: v for k, v in h.expected.items() if k != "flags"}, got))
    check(not wrong, "the master reports all data of expected.json unchanged", *wrong[:20])
    for kind in ("agents", "apps", "deployments", "tasks"):
        more = set(got[kind]) - set(h.expected[kind]) - {NEW["id"]}
        check(not more, f"the master has no {kind} beyond expected.json", more)
    file = h.stored / "releases.json"
    # Versions without stored numbers are counted, and only the result of the current one is known.
    first = "succeeded" if (h.stored.parent / "one/releases.json").exists() else None
    for name, wanted in (json.loads(file.read_text()) if file.exists() else {"/clock": [[2, "succeeded"], [1, first]]}).items():
        check(releases(api, name) == wanted, f"the versions of {name} have their numbers and results", releases(api, name))
    for file in h.stored.glob("pinned.json"):
        check(pinned(api) == json.loads(file.read_text()), "the versions have the digests of their images", pinned(api))
    return NEW["id"] in got["apps"]


def opens_changes_and_opens_again(h, restart):
    h.wait_up()
    check(not compare(h), "the app /new does not exist before it is created")
    accepted(MASTER_PORTS[0][1], "POST", "/v2/apps", NEW)
    restart()
    h.wait_up()
    check(compare(h), "the app /new still exists after the restart")


def a_single_master_reads_and_changes_the_old_log(stored):
    with host(stored / "one") as h:
        h.copy("master")
        m = h.master()

        def restart():
            m.stop()
            m.start()
        opens_changes_and_opens_again(h, restart)


def master_and_agent_start_with_torn_journals(stored):
    """Simulate a crash during the last write of each file. One run cuts the seal that closes a journal, and the other cuts an unacknowledged record."""
    def cut_seal(data):
        check(data[-SEAL_SIZE:].startswith(SEAL), "the stored journal ends with a seal")
        return data[:-SEAL_SIZE // 2]

    def half_a_record(data):
        begin = data.index(FRAME)
        return data[:-SEAL_SIZE] + data[begin:begin + SEAL_SIZE + 3]

    for tear in (cut_seal, half_a_record):
        with host(stored / "one") as h:
            files = [*h.copy("master").glob("replicated_log/*.log"), h.copy("agent") / "meta/agent.journal"]
            for file in files:
                file.write_bytes(tear(file.read_bytes()))
            h.master()
            h.wait_up()
            compare(h)
            h.agent()
            wait_agent(h)


def wait_agent(h):
    """The agent has come back under its old id."""
    def back():
        return [a["id"] for a in request(MASTER_PORTS[0][0], "GET", "/slaves")[2]["slaves"] if a["active"]]
    check(wait(back, "the agent is back") == list(h.expected["agents"]), "the agent registers with its old id", back())


def an_agent_keeps_its_id_and_replaces_the_old_tasks(stored):
    """The agent's stored tasks ended with their host. The agent reports their end, runs their replacements, and keeps the replacements over a restart."""
    with host(stored / "one") as h:
        h.copy("master")
        h.copy("agent")
        h.master()
        h.wait_up()
        a = h.agent()
        wait_agent(h)

        def replaced():
            tasks = get(MASTER_PORTS[0][1], "/v2/apps/clock/tasks")["tasks"]
            running = sorted(t["id"] for t in tasks if t["state"] == "TASK_RUNNING")
            return running if len(running) == 2 and not set(running) & set(h.expected["tasks"]) else None
        tasks = wait(replaced, "the tasks are replaced")
        for volume in (h.stored / "agent").glob("volumes/roles/*/*/log"):
            log = h.dir / volume.relative_to(h.stored)
            wait(lambda: log.read_text() == volume.read_text() + "start\n", "the app starts again on its old volume")
        for file in h.stored.glob("shared.json"):
            wait(lambda: shared_volumes(MASTER_PORTS[0][0]) == json.loads(file.read_text()), "the agent reports its shared volume, and the tasks that had it")
        state = json.dumps(request(MASTER_PORTS[0][0], "GET", "/state")[2])
        check(not [t for t in h.expected["tasks"] if t not in state], "the master's /state lists all old tasks")
        a.stop()
        a.start()
        wait_agent(h)
        check(wait(replaced, "the tasks run") == tasks, "the same tasks run after the agent's restart")


def an_agent_knows_its_terminals_and_nested_containers(stored):
    with host(stored / "one") as h:
        h.copy("master")
        nests = list(h.copy("agent").glob("slaves/*/frameworks/*/executors/custom/nest/*/tasks/*"))
        check(len(nests) == 2, "the set has a running and an ended nested container", nests)
        h.master()
        h.wait_up()
        h.agent("--gc_delay=1ms")
        wait_agent(h)
        got = containers(5051)
        check(got == json.loads((h.stored / "containers.json").read_text()), "the tasks have their parents and pids", got)
        tasks = request(5051, "POST", "/api/v1", {"type": "GET_TASKS"})[2]["get_tasks"]
        terminals = [t["container"].get("tty_info") for t in tasks["terminated_tasks"] if t["name"] == "terminal"]
        check(terminals == [{"window_size": {"rows": 30, "columns": 90}}], "the task has its terminal", tasks)
        wait(lambda: not any(p.exists() for p in nests), "the agent removes the sandboxes of the nested containers, which only their records name")


def a_task_gets_the_stored_value_that_its_app_pins(stored):
    api = MASTER_PORTS[0][1]
    with host(stored / "one") as h:
        h.copy("master")
        h.copy("agent")
        (h.dir / "key").write_text(SECRETS_KEY)
        h.master("master", 0, f"--secrets_key={h.dir}/key")
        h.wait_up()
        listed = json.loads((h.stored / "secrets.json").read_text())
        listed["secrets"] = [{"jobs": [], "kind": "secret", **secret} for secret in listed["secrets"]]
        wait(lambda: request(api, "GET", "/muster/secrets")[0] != 503, "the leader has loaded the jobs, which may use secrets")
        check(get(api, "/muster/secrets") == listed, "the secrets are listed as before", get(api, "/muster/secrets"))
        check(not request(api, "PUT", "/muster/secrets/vault/db?dryRun=true", b"newer")[2]["changed"], "the newest value opens")
        h.agent()
        accepted(api, "PUT", "/v2/apps/vault", {"instances": 1})
        wait(lambda: [p for p in cluster.paths(h.dir, "agent/slaves/*/frameworks/*/executors/vault.*/runs/*/stdout") if "older older!" in p.read_text()],
             "the task has the older value, and its files")


def authors_and_evidence_stay_and_a_waiting_alert_is_sent(stored):
    with host(stored / "one") as h, Webhook(port=RECEIVER_PORT) as hook:
        h.copy("master")
        (h.dir / "key").write_text(SECRETS_KEY)
        h.master("master", 0, f"--secrets_key={h.dir}/key")
        h.wait_up()
        wrong = list(differences(json.loads((h.stored / "watched.json").read_text()), watched(MASTER_PORTS[0][1])))
        check(not wrong, "the master reports all data of watched.json unchanged", *wrong)
        alert = wait(hook.alerts, "the receiver gets the alert")[0]
        check(hook.calls[0] == "/sealed" and "/watched by ann has failed" in alert["text"], "the URL and the alert are as before", hook.calls, alert)


def jobs_keep_their_runs_and_a_retry_borrows_the_volume_again(stored):
    api = MASTER_PORTS[0][1]
    with host(stored / "one") as h:
        h.copy("master")
        h.copy("agent")
        h.master()
        wait(lambda: is_up(api) and request(api, "GET", "/muster/jobs")[0] == 200, "the jobs are loaded")
        wait(lambda: agents(MASTER_PORTS[0][0]), "the master has read its agents")
        # The agent is not back yet, so a task that is stored as running is shown as unknown.
        wrong = list(differences(json.loads((h.stored / "jobs.json").read_text().replace("TASK_RUNNING", "TASK_UNKNOWN")), jobs(api)))
        check(not wrong, "the master reports all data of jobs.json unchanged", *wrong[:20])
        h.agent()
        task = wait(lambda: jobs(api)["kept.dump"]["runs"][0]["tasks"][1:], "the agent reports the end of the first attempt")[0]["id"]
        wait(lambda: [p for p in cluster.paths(h.dir, f"agent/slaves/*/frameworks/*/executors/{task}/runs/*/stdout") if p.read_text() == "start\n"],
             "the second attempt reads the volume")
        check(b"used_stores/jobs" in (h.dir / "master/replicated_log/apps.log").read_bytes(), "the store of the apps notes that jobs are stored")
        wait(lambda: all(t["state"] == "TASK_RUNNING" for t in get(api, "/v2/tasks")["tasks"]), "no launch is under way")


def three_masters_read_and_change_the_old_log(stored):
    with host(stored / "three") as h:
        zk = ZooKeepers().url(f"/{h.dir.name}")
        masters = []
        for i in range(3):
            h.copy(f"master{i}")
            masters.append(h.master(f"master{i}", i, f"--zk={zk}"))

        def restart():
            for m in masters:
                m.kill()
            for m in masters[1:]:  # any two masters together have all acknowledged changes
                m.start()
        h.wait_up()
        check(not compare(h, leading_port()), "the app /new does not exist before it is created")
        accepted(MASTER_PORTS[0][1], "POST", "/v2/apps", NEW)
        restart()
        api = MASTER_PORTS[1][1]
        h.wait_up(api)
        check(compare(h, leading_port(api), api), "the app /new still exists after the restart")


def leading_port(api=MASTER_PORTS[0][1]):
    leader = get(api, "/v2/leader")["leader"]
    return next(port for port, api in MASTER_PORTS if leader.endswith(f":{api}"))


def depth(path):
    return path.count("/")


def a_master_reads_and_changes_the_old_zk_registry(stored):
    with host(stored / "zk") as h:
        zk, path = ZooKeepers(), f"/{h.dir.name}"
        zk.create(path)
        nodes = {path + name.removeprefix("/zk"): data.encode() for name, data in json.loads((h.stored / "nodes.json").read_text()).items()}
        with concurrent.futures.ThreadPoolExecutor(16) as pool:  # parents first
            for _, names in itertools.groupby(sorted(nodes, key=depth), depth):
                list(pool.map(lambda name: zk.create(name, nodes[name]), names))
        m = h.master("master", 0, f"--zk={zk.url(path)}")

        def restart():
            m.stop()
            m.start()
        opens_changes_and_opens_again(h, restart)


def users_tokens_and_certificates_stay():
    parts = sorted(HERE.glob("*/accounts"))
    check(parts, "a set has accounts")
    for part in parts:
        with host(part) as h:
            h.copy("master")
            h.master("master", 0, *accounts.flags(h.dir))
            wrong = list(differences(h.expected["rows"], accounts.read()))
            check(not wrong, "the lists are unchanged", *wrong)
            for who in h.expected["session"], bearer(h.expected["kept"]), bearer(session(8080, "ann")):
                expect(200, 8080, "GET", "/muster/people/me", by=who)
            expect(401, 8080, "GET", "/muster/people/me", by=bearer(h.expected["revoked"]))
            wait(lambda: request(8080, "GET", "/muster/network", headers=accounts.ADMIN)[2].get("isolate_groups"), "the groups are closed")


def a_team_finds_everything_and_restores_its_backup(part):
    with host(part) as h, Webhook(port=RECEIVER_PORT) as hook, unittest.mock.patch.dict(cluster.HEADERS, accounts.ADMIN):
        answers, admin = json.loads((part / "answers.json").read_text()), h.expected["admin"]
        for name in "master", "agent", "target":
            h.copy(name)
        h.processes.append(team.start(h.dir, "master", h.expected["made"]))
        wrong = list(differences(answers, team.read()))
        check(not wrong, "the master reports all data of answers.json unchanged", *wrong[:20])
        for who in h.expected["session"], bearer(h.expected["kept"]), bearer(session(8080, "ann")):
            expect(200, 8080, "GET", "/v2/apps/shop/web", by=who)
        expect(401, 8080, "GET", "/v2/apps/shop/web", by=bearer(h.expected["revoked"]))
        wait(lambda: [a for a in hook.alerts() if "/watched by admin has failed" in a["text"]], "the receiver gets the alert that has waited")
        blobs = [{"digest": f"sha256:{file.name}", "size": file.stat().st_size} for file in part.glob("master/pushed_images/" + "?" * 64)]
        missing = expect(200, 8080, "POST", "/muster/images/missing", {"repository": "shop/web", "blobs": blobs})["missing"]
        check(blobs and not missing, "the master has the blobs of the pushed image", missing)
        h.processes.append(team.start(h.dir, "agent", h.expected["made"]))
        wait(lambda: [t for t in get(8080, "/v2/apps/ledger/tasks")["tasks"] if t["state"] == "TASK_RUNNING" and t["id"] not in answers["tasks"]], "the task is replaced")
        plan = json.loads(team.muster(admin, "diff", "-f", part / "compose.yaml", "--json", code=7))
        changed = {change["member"] for app in plan["apps"] for change in app.get("changes", [])}
        check("directClients" in changed and not changed & {"container.volumes", "borrows"}, "the same Compose file brings new defaults, and keeps its volumes", changed)
        team.muster(admin, "apply", "-f", part / "compose.yaml", "--force", "--detach", code=1)  # the published port would bypass the firewall
        wrong = list(differences({name: app["version"] for name, app in answers["apps"].items()}, {a["id"]: a["version"] for a in get(8080, "/v2/apps")["apps"]}))
        check(not wrong, "the refused deploy changes no app", *wrong)
        team.muster(admin, "apply", "-f", part / "compose.yaml", "--force", "--detach", "--drop-kept-defaults")  # no host is a gateway
        check([file.read_text() for file in team.orders(h.dir)] == ["not saved\n"], "the volume has its data")
        team.muster(admin, "volume", "restore", "ledger", "--backup=latest")
        wait(lambda: len(team.orders(h.dir)) == 1, "the replaced volume is given up")
        check(team.orders(h.dir)[0].read_text() == "in the backup\n", "the backup is restored")
        team.muster(admin, "app", "scale", "ledger", "0")  # the task's variables lack the folder's name, so close() would not find it


def teams_find_everything():
    parts = sorted(HERE.glob("*/team"))
    check(parts, "a set has a team")
    for part in parts:
        a_team_finds_everything_and_restores_its_backup(part)


def tests():
    for stored in SETS:
        of_registries = (master_and_agent_start_with_torn_journals, three_masters_read_and_change_the_old_log,
                         a_master_reads_and_changes_the_old_zk_registry) if (stored / "zk").exists() else ()
        of_containers = (an_agent_knows_its_terminals_and_nested_containers,) if (stored / "one/containers.json").exists() else ()
        of_secrets = (a_task_gets_the_stored_value_that_its_app_pins,) if (stored / "one/secrets.json").exists() else ()
        of_jobs = (jobs_keep_their_runs_and_a_retry_borrows_the_volume_again,) if (stored / "one/jobs.json").exists() else ()
        of_alerts = (authors_and_evidence_stay_and_a_waiting_alert_is_sent,) if (stored / "one/watched.json").exists() else ()
        for test in (a_single_master_reads_and_changes_the_old_log, an_agent_keeps_its_id_and_replaces_the_old_tasks, *of_containers, *of_secrets, *of_jobs, *of_alerts,
                     *of_registries):
            def run(test=test, stored=stored):
                test(stored)
            run.__name__ = f"{test.__name__}_of_{stored.name}"
            yield run


check(SETS, "there are stored sets")
cluster.main(*tests(), users_tokens_and_certificates_stay, teams_find_everything)
