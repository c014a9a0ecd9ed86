"""A master with a full disk says so until it has space again, also while nobody makes changes (docs/reference/troubleshooting.md).

Run under with-zookeeper 1. ha_log_disk.py tests that the replicated log survives full disks."""
import cluster
from cluster import check, request, wait
from ha_log_disk import DiskCluster, fill, make_room
from ha_log_kit import logged, metrics
from howto import Page

PAGE = Page("troubleshooting.md")


def problems(c):
    status, _, value = c.try_ask("GET", "/muster/status")
    return value["problems"] if status == 200 else [value]


def wait_reported(c, node):
    text = f"the disk of master 127.0.0.1:{node.port} is full"
    wait(lambda: metrics(node).get("registrar/log/disk_full") == 1, "the metric shows the full disk")
    wait(lambda: sum(text in p for p in problems(c)) == 1, "the status names the master once")
    check(text in PAGE.run("grep full", MUSTER_URL=f"http://127.0.0.1:{node.api}"), "the command names the master")
    check("100%" in PAGE.run("df -h", WORK_DIR=str(c.dir / node.name)), "df shows the full disk")
    check(request(node.port, "GET", "/health")[0] == 503, "the master is not healthy")
    check(logged(node, "the disk of this master is full"), "the master logs it")


def wait_well(c, node):
    make_room(c, node)
    wait(lambda: request(node.port, "GET", "/health")[0] == 200 and not problems(c), "no problem is left")
    check(metrics(node)["registrar/log/disk_full"] == 0, "the metric is 0 again")
    c.wait_write()


def the_leader_names_an_idle_standby_with_a_full_disk():
    with DiskCluster() as c:
        node = c.standbys()[0]
        fill(c, node)
        wait_reported(c, node)
        check(request(node.port, "POST", "/api/v1/log/full-disk?address=%3Cb%3E:1")[0] == 400, "a report needs a real address")
        c.wait_write()
        wait(lambda: f":{node.port} cannot grow" in str(problems(c)), "the status names its history too")
        wait_well(c, node)


def a_single_master_refuses_changes_until_it_has_space():
    with DiskCluster(masters=1, registry=("replicated_log", 1)) as c:
        node = c.masters[0]
        fill(c, node)
        status, _, value = c.ask("POST", "/v2/apps", {"id": "large", "cmd": "x" * 20000, "instances": 0})
        check(status == 503, "the change is refused", status, value)
        wait_reported(c, node)
        uptime = metrics(node)["master/uptime_secs"]
        wait(lambda: metrics(node)["master/uptime_secs"] > uptime + 2, "the master has had time to open its log again")
        wait_reported(c, node)
        check(not logged(node, "accepts changes again"), "the master does not claim that it can write")
        wait_well(c, node)


if __name__ == "__main__":
    cluster.main(the_leader_names_an_idle_standby_with_a_full_disk, a_single_master_refuses_changes_until_it_has_space)
