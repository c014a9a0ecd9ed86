"""The rules of the drills. README.md lists them. The checker asks Muster only to compare its words with what it sees itself."""
import collections
import concurrent.futures
import contextlib
import ipaddress
import json
import os
import re
import socket
import time

from cluster_life import is_native
from drill_acts import Stuck, backup, type_in
import drill_rules as rules
from drill_site import FLOATING_IP, balancer_check, facts_of, instances
from first_year import WORLD

# Seconds on a machine without other work. A crashed instance may wait a minute for its next start.
RETURN_SECONDS, CALM_SECONDS, TIDY_SECONDS = 75, 30, 15
# The loss of a path is an average, and an ejected instance waits for the end of its back-off. Any fault can cause one ejection.
MEMORY_SECONDS = {"packet_loss": 60, "failing_instance": 300}
EJECTION_SECONDS = 90
PRIVATE_RANGE = ipaddress.ip_network("10.56.0.0/13")
MORE_DESCRIPTORS = 25  # than at the first look: connections come and go
# Connections to a host that is off do not count while TCP retransmits. The kernel closes them after 15 minutes.
COUNT_DESCRIPTORS = """for unit in muster-master muster-agent; do
    pid=$(systemctl show -P MainPID $unit)
    echo $unit $(($(ls /proc/$pid/fd | wc -l) - $(ss -tnpo | grep -c "pid=$pid,.*timer:(on,[^,]*,[1-9]" || true)))
done"""
IMAGES_OF_BUILDS = 12
ABRUPT = {"power_cut", "partition", "crash", "silent_target", "one_way_partition"}
LASTING_SECONDS, RECOVERY_SECONDS = 25, 45
IDLE_VISITS, IDLE_SECONDS = 20, 1.5


def has_certificate(site, host, name):
    with contextlib.suppress(OSError), socket.create_connection((host.address, 443), 5) as plain, site.customers.tls.wrap_socket(plain, server_hostname=name):
        return True
    return False


def what_does_not_work(scene, since):
    site, running = scene.site, instances()
    counts = collections.Counter(one.app for one in running)
    complaints = [f"{counts[app]} instances of {app} run" for app in ("db", "worker") if counts[app] != 1]
    complaints += [f"the instances differ in their {fact}" for fact, values in facts_of(running).items() if len(values) > 1]
    recent = sorted((order for order in site.customers.orders[-200:] if order.begin > since), key=lambda order: order.begin)
    for host in site.hosts:
        if [order.status for order in recent if order.gateway == host.name][-2:] != [200, 200]:
            complaints.append(f"the gateway of {host} takes no orders")
        elif scene.new_name and not has_certificate(site, host, scene.new_name):
            complaints.append(f"the gateway of {host} lacks the new name's certificate")
    if not complaints:
        _, status, _, shipped = site.customers.request("GET", "/shipped")
        if status != 200 or {str(order.number) for order in recent}.isdisjoint(shipped.split()):
            complaints.append("the worker ships no new orders")
    return complaints


def what_goes_on(site):
    """Work that Muster has not finished."""
    status = site.status()
    if not status or "leader" not in status:
        return ["no master leads"]
    if status["deployments"]:
        return ["a deployment runs"]
    if status["instances"]["wanted"] != len(site.instances()):
        return ["the status wants another number of instances than there are"]
    return [f"a {one['kind']} is {one['state']}" for one in site.ask("volume backups").get("operations", []) if one["state"] not in ("done", "failed")]


def kind_of(text):
    """The same for two complaints that differ only in their numbers and names."""
    return re.sub(r"\b[\w.-]*\d[\w.-]*", "N", text.splitlines()[0])


def news(site, complaints):
    return [text for text in complaints if kind_of(text) not in site.known]


def wait_for_return(scene, find_failures):
    """Rule 4."""
    def complaints():
        return find_failures(scene, since) or what_goes_on(site)
    site, since = scene.site, time.time()
    if not site.until(complaints, RETURN_SECONDS):
        return
    problems = (site.status() or {}).get("problems", [])
    commands = rules.remedies(problems)
    for command, name in commands:
        type_in(scene, command, next((host for host in site.hosts if host.name == name and command.startswith("systemctl")), None))
    last = site.until(complaints, RETURN_SECONDS if any(not re.search(" (why|logs|list|show)", command) for command, _ in commands) else 0)
    if last:
        raise Stuck(f"the site does not return: {last[0]}\n{last}\nthe status says {problems}")


def must_recover(scene, part):
    """Whether rule 6 applies. Ask before the fault."""
    if not scene.is_alone() or scene.site.old_hosts or part.end - part.begin < LASTING_SECONDS:
        return False
    if part.name == "failing_instance":
        return scene.site.facts["replicas"] > 1
    return part.name not in GATEWAY_CHECKS and scene.targets[part.target].name not in facts_of(instances())["place"]


def check_recovery(scene, customers):
    """Rule 6, while the fault lasts. Orders from its first seconds prove nothing, because the cluster has not reacted yet."""
    since = time.time() - rules.PATIENCE_SECONDS
    if scene.site.until(lambda: not rules.has_recovered(customers.orders, customers.open.copy(), since), RECOVERY_SECONDS):
        failed = [order for order in customers.orders if order.status != 200]
        scene.find(6, f"the site does not recover while the fault lasts\n{len(customers.open)} orders wait, and {len(failed)} have failed: {failed[-3:]}")


def broken_visits(site):
    """The visits begin over several seconds, so that one move of the IP breaks only a few."""
    def visit(number):
        time.sleep(number / 4)
        return balancer_check(FLOATING_IP, IDLE_SECONDS)
    with concurrent.futures.ThreadPoolExecutor(IDLE_VISITS) as pool:
        return rules.judge_idle_visits(list(pool.map(visit, range(IDLE_VISITS))))


def false_passes(site):
    serving = {one.host for one in instances() if one.app == "web"}
    return rules.judge_balancer_checks({host.name: balancer_check(host.address) for host in site.hosts if host.name not in serving}, site.customers.orders[-200:])


GATEWAY_CHECKS = {"gateways_apart": broken_visits, "deaf_gateway": false_passes}


def check_gateways(scene, part):
    """Rule 7, while the fault lasts."""
    if part.name in GATEWAY_CHECKS and part.end - part.begin >= LASTING_SECONDS and not scene.site.old_hosts:
        for text in scene.site.until(lambda: GATEWAY_CHECKS[part.name](scene.site), RECOVERY_SECONDS):
            scene.find(7, text)


def expire_locks(scene):
    """As the manual says, an abrupt end of restic blocks its repository for 30 minutes. This lets them pass, and returns whether there was such a lock."""
    ends = [scene.begin + part.end + 2 for part in scene.step if part.name in ABRUPT]
    found = False
    for lock in (WORLD / "sftp").glob("store-*/**/locks/*") if ends else ():
        with contextlib.suppress(FileNotFoundError):  # its restic was alive
            if lock.stat().st_mtime < max(ends):
                lock.unlink()
                found = True
    return found


def check_calm(scene, back_up):
    """The second half of rule 2."""
    def complaints():
        status = site.status() or {"problems": ["the status fails"]}
        return news(site, rules.present_problems(status) + rules.stale_memories(status, time.time() - site.disturbed))
    site = scene.site
    # A failed backup is a true problem until somebody repeats it.
    if expire_locks(scene) or any(command.startswith("muster volume backup /") for command, _ in rules.remedies((site.status() or {}).get("problems", []))):
        # An agent reconnects when its disk has space again, which would interrupt the backup.
        site.until(lambda: [text for text in complaints() if text.startswith("agent ")], CALM_SECONDS)
        back_up(scene, None)
    left = site.until(complaints, max(CALM_SECONDS, *(MEMORY_SECONDS.get(part.name, 0) for part in scene.step)))
    if left and all("ejected for failed requests" in text for text in left):
        left = site.until(complaints, EJECTION_SECONDS)
    for text in left:
        site.known.add(kind_of(text))
        scene.find(2, f"all works, but a problem stays: {text}")


def check_statuses(scene):
    """The first half of rule 2. Returns what only a clock on the wall would object to."""
    site = scene.site
    orders = [order for order in site.customers.orders if order.begin >= scene.begin and not any(begin <= order.begin <= end for begin, end in scene.excused)]
    statuses = [status for status in site.statuses if status.begin >= scene.begin and not any(begin <= status.end <= end for begin, end in scene.excused)]
    at_least = rules.HUNG_DISK_SECONDS if any(part.name == "hung_disk" for part in scene.step) else 0
    complaints = rules.judge_statuses(orders, statuses, scene.causes, site.clocks.timers.between, site.customers.IS_QUIET, at_least)
    for text in complaints:
        scene.find(2, text)
    return [] if complaints else rules.judge_statuses(orders, statuses, scene.causes, lambda begin, end: end - begin, site.customers.IS_QUIET, at_least)


def check_orders(scene):
    """Rule 1, and rule 3 for backups and releases."""
    def read():
        answers.append(site.customers.request("GET", "/orders", len(answers)))
        return answers[-1][1] != 200
    site, answers = scene.site, []
    orders = [order for order in site.customers.acknowledged() if order.number not in site.given_up]
    if site.until(read, RETURN_SECONDS):
        raise Stuck(f"the site does not list its orders\n{answers[-1]}")
    stored = set(map(int, answers[-1][3].split()))
    numbers = due = {order.number for order in orders}
    if scene.restore:
        due, complaints = rules.judge_restore(orders, stored, *scene.restore)
        for text in complaints:
            scene.find(3, text)
    if due - stored:
        scene.find(1, f"acknowledged orders are lost\n{rules.spans(due - stored)}")
    site.given_up = (site.given_up | numbers) - stored
    failed = [order for order in site.customers.orders if order.begin >= scene.begin and order.status != 200]
    if failed and scene.is_good_release and scene.is_alone():
        scene.find(3, f"orders fail during a good release\n{len(failed)}, such as {failed[:3]}")


def check_facts(scene):
    """Rule 3: what a command has promised is true after the step, and nothing else has changed."""
    def complaints():
        seen = facts_of(instances())
        site.facts.update({fact: min(values) for fact, values in seen.items() if values})
        return [f"the instances lack the {fact} that the commands have promised\nthey have {values}, and not one of {scene.allowed[fact]}"
                for fact, values in seen.items() if len(values) != 1 or not values <= scene.allowed.get(fact, values)]
    site = scene.site
    # A stand-in may just be taking the place of an instance.
    for text in site.until(complaints, TIDY_SECONDS):
        scene.find(3, text)
    release = site.facts["version"], site.facts["note"]
    if scene.is_rolled_back and release in site.releases:
        del site.releases[site.releases.index(release) + 1:]
    elif site.releases[-1:] != [release]:
        site.releases.append(release)


def addresses_of(running):
    found = set()
    for one in running:
        with contextlib.suppress(OSError), open(f"/proc/{one.pid}/net/fib_trie") as table:
            found.update(re.findall(r"(\S+)\n\s+/32 host LOCAL", table.read()))
    return found


def leftovers_on(site, host, running):
    here = sum(one.host == host.name for one in running)
    # Rules that do nothing are markers, and differ only in their priority.
    looks = {"containers": "docker ps -a --format '{{.Names}} {{.Status}}'", "links": "ip -o link | grep -o ' mu-[^:@]*@' || true",
             "network": "nft list ruleset 2>/dev/null; ip route show table all; ip -o address", "rules": "iptables-save | grep ^-A || true; ip rule | sed '/ nop /!s/.*\\t//'",
             "images": "docker images -q --no-trunc", "helpers": "ps -o pid=,args= -C restic,rsync,lego,ssh || true",
             "daemons": COUNT_DESCRIPTORS}
    if is_native(host):
        looks |= {"containers": "ls /var/lib/muster/agent/containers 2>/dev/null || true", "images": "true"}
    status, output = host.attempt("\necho ====\n".join(looks.values()))
    if status != 0:
        return [f"{host} cannot be searched for leftovers\n{output[-500:]}"]
    seen = {name: text.strip().splitlines() for name, text in zip(looks, output.split("====\n"))}
    complaints = [f"{host} has more {name} than instances\n{seen[name]}" for name in ("containers", "links") if len(seen[name]) > here]
    strays = {"addresses of ended tasks": rules.stray_addresses("\n".join(seen["network"]), PRIVATE_RANGE, addresses_of(running)),
              "rules twice": [rule for rule, count in collections.Counter(seen["rules"]).items() if count > 1],
              "images that its agent will never remove": [image for image in seen["images"] if image not in listed_images(host)],
              "programs without work": seen["helpers"]}
    complaints += [f"{host} has {what}\n{things}" for what, things in strays.items() if things]
    for unit, count in map(str.split, seen["daemons"]):
        first = site.descriptors.setdefault(unit, int(count))
        if int(count) > first + MORE_DESCRIPTORS:
            complaints.append(f"{unit} on {host} keeps descriptors\n{count}, after {first} at first")
    return complaints


def listed_images(host):
    path = host.path("/var/lib/muster/agent/meta/docker-images.json")
    return path.read_text() if path.exists() else ""


def leftover_znodes(site):
    return rules.judge_znodes(site.on_each_host(lambda host: host.attempt("exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; cat <&3")[1]))


def check_leftovers(scene):
    """Rule 5."""
    def complaints():
        running = site.instances()
        found = sum(site.on_each_host(lambda host: leftovers_on(site, host, running)), leftover_znodes(site))
        built = set(site.laptop.run("docker images -q").split())
        return news(site, found + ([f"the laptop keeps old builds\n{len(built)} images"] if len(built) > IMAGES_OF_BUILDS else []))
    site = scene.site
    for text in site.until(complaints, TIDY_SECONDS):
        site.known.add(kind_of(text))
        scene.find(5, text)


# The parts of the rules that depend on the project.
Checks = collections.namedtuple("Checks", "find_failures check_data check_facts back_up must_recover")
CHECKS = Checks(what_does_not_work, check_orders, check_facts, backup, must_recover)


def check(scene, checks):
    """Returns doubts: what would be a finding on a machine without other work. The status and the tidiness of an older version are not judged."""
    site = scene.site
    try:
        wait_for_return(scene, checks.find_failures)
    finally:
        doubts = [] if site.old_hosts or scene.step[:1] and scene.step[0].name == "upgrade" else check_statuses(scene)
    if any(order.status != 200 for order in site.customers.orders if order.end >= scene.begin) or not scene.is_alone() or scene.causes:
        site.disturbed = time.time()
    checks.check_data(scene)
    if not site.old_hosts:
        check_calm(scene, checks.back_up)
        check_leftovers(scene)
    checks.check_facts(scene)
    return doubts


def keep_evidence(scene, folder):
    site = scene.site
    folder.mkdir(parents=True, exist_ok=True)

    def clock_time(moment):
        return time.strftime("%T", time.localtime(moment))
    (folder / "orders").write_text("".join(f"{clock_time(order.begin)} {order}\n" for order in sorted(site.customers.orders) if order.end >= scene.begin))
    (folder / "statuses").write_text("".join(f"{clock_time(one.end)} {json.dumps(one.answer and one.answer['problems'])}\n" for one in site.statuses if one.end >= scene.begin))
    questions = "status", "history --since=1h", "task list", "deployment list", "volume list", "volume backups", "app why shop", "app versions shop", "node list", "master list", "network"
    (folder / "cluster").write_text(site.laptop.attempt("set +e -x\n" + "\n".join(f"timeout 20 muster {words}" for words in questions))[1])
    (folder / "logs").write_text(site.laptop.attempt("timeout 20 muster compose -p shop logs --timestamps --tail=200")[1])
    (folder / "machine").write_text(f"load {os.getloadavg()}\n" + "".join(f"{one}\n" for one in site.instances()))
    for host in site.hosts:
        (folder / f"{host}.journal").write_text(host.journal(f"--since=@{scene.begin - 60:.0f}"))
