"""What people do in a drill. Each function types its commands, and notes in the scene what their exit statuses have promised."""
import json
import time

from machines import ADDRESSES, Machine
from cluster_life import PACKAGE, drain_command, is_native, printed_join, switch_command
from drill_plan import SIGNALS
from drill_rules import Backup
from drill_site import APPLY, DISK, Web, facts_of, instances
from first_year import point_dns, rent

DATABASE = "/shop/db"
COMMAND_SECONDS = 600
SLOW_START_SECONDS = 60  # including the build


class Stuck(Exception):
    """People cannot go on with this cluster."""


def type_in(scene, command, host=None, expected=0, text="", preamble=""):
    """Returns the output if the command has exited with 0, or else None. A step's signal hits its first command. With nothing in its way, a command must work."""
    host, interruption, scene.interruption = host or scene.site.laptop, scene.interruption, None
    if interruption:
        command = f"timeout --preserve-status --signal={SIGNALS[interruption.name]} {interruption.begin + 0.3} {command}"
    print(f"{time.strftime('%T')} {host}# {command}\n", end="", flush=True)
    begin = time.monotonic()
    status, output = host.attempt(preamble + command, COMMAND_SECONDS, text) if host.init() else (1, "the host is off\n")
    print(f"{output}[{command}: status {status} after {time.monotonic() - begin:.0f} s]\n", end="", flush=True)
    if status is None:
        scene.find(4, f"a command does not end\n{command}")
    elif scene.is_alone() and status != expected:
        scene.find(3, f"`{' '.join(command.split()[:3])}` ends with {status}, although nothing is in its way\n{output[-1000:]}")
    return output if status == 0 else None


def insist(scene, command, host=None, **options):
    """For work that cannot stay half done. The person repeats the command when the faults are over."""
    def complaints():
        outputs.append(type_in(scene, command, host, **options))
        return outputs[-1] is None
    outputs = []
    if complaints():
        scene.faults_over.wait()
        if scene.site.until(complaints, 90):
            raise Stuck(f"a command keeps failing after the faults\n{command}")
    return outputs[-1]


def change(scene, command, text="", **facts):
    """After a failure, the change may have been made or not. After a success it must last, and be there at once unless another part of the step interferes."""
    for fact, value in facts.items():
        scene.allowed[fact].add(value)
    if type_in(scene, command, text=text) is None:
        return False
    seen = facts_of(instances())
    for fact, value in facts.items():
        scene.allowed[fact] = {value}
        if scene.is_alone() and seen[fact] != {value}:
            scene.find(3, f"`{' '.join(command.split()[:3])}` has ended too early\nthe {fact} should be {value}, and is {seen[fact]}")
    return True


def release(scene, host=None, web=Web()):
    version = str(next(scene.site.numbers))
    scene.site.write_project(version, web)
    scene.is_good_release = True
    scene.allowed["note"] |= scene.site.notes  # after a rollback, the stored value is newer than the one in use
    return change(scene, APPLY, version=version)


def good_change(scene, kind):
    """A release that looks like a bad one at first, and needs no flag. The next release undoes the change."""
    late = int(time.time()) + SLOW_START_SECONDS
    release(scene, web={"moved_port": Web(port=8000 + next(scene.site.numbers)), "closed_port": Web(has_debug_port=False),
                        "slow_start": Web(ready_at=late), "no_health_check": Web(ready_at=late, has_health_check=False)}[kind])


def bad_release(scene, host):
    """The version passes its health check, and fails all orders."""
    scene.site.write_project("broken")
    scene.blame("/shop/web")
    scene.allowed["note"] |= scene.site.notes
    if type_in(scene, APPLY, expected=1) is not None or not scene.is_alone():
        # A release passes if a fault keeps the traffic from it, or fails the old version too. Then it is up to people.
        scene.faults_over.wait()
        scene.site.until(lambda: (scene.site.status() or {}).get("deployments") != 0, 180)
        if any(one.version == "broken" and one.app == "web" for one in instances()) and last_outcome(scene.site) == "succeeded":
            insist(scene, "muster app rollback shop")


def last_outcome(site):
    return next(iter(site.ask("app versions shop").get("releases", [])), {}).get("outcome")


def new_name(scene, host):
    site = scene.site
    site.name = f"name{time.time_ns()}.example.org"
    site.ca.point(site.name, *(gateway.address for gateway in site.hosts))
    if release(scene):
        scene.new_name = site.name


def rollback(scene, host):
    site = scene.site
    if len(site.releases) < 2:
        release(scene)
        return
    version, note = site.releases[-2]
    scene.allowed["replicas"] = {1, 2, 3, 4}  # a release may have changed the number too
    scene.is_rolled_back = True
    change(scene, "muster app rollback shop", version=version, note=note)


def scale(scene, host):
    replicas = {1: 3, 2: 4, 3: 2, 4: 1}[scene.site.facts["replicas"]]
    change(scene, f"muster app scale shop/web {replicas}", replicas=replicas)


def secret(scene, host):
    note = f"note-{next(scene.site.numbers)}"
    scene.site.notes.add(note)
    if change(scene, "muster secret set shop/note", text=note, note=note):
        scene.site.notes = {note}


def down_up(scene, host):
    begin = time.time()
    scene.blame(DATABASE)
    if type_in(scene, "muster compose -p shop down") is not None and scene.is_alone() and instances():
        scene.find(3, f"`muster compose down` has ended too early\n{instances()}")
    insist(scene, "muster compose -p shop start")
    scene.excused.append((begin, time.time()))


def backup(scene, host):
    site = scene.site
    due = {order.number for order in site.customers.acknowledged()} - site.given_up
    output = type_in(scene, "muster volume backup shop/db --json")
    if output is not None:
        answer = json.JSONDecoder().raw_decode(output, output.index("{"))[0]
        site.backup = Backup(answer["operations"][0]["backup"], due, time.time())


def restore(scene, host):
    site, begin = scene.site, time.time()
    scene.blame(DATABASE)
    scene.allowed["place"] = set(ADDRESSES)
    is_done = type_in(scene, f"muster volume restore shop/db --backup={site.backup.id}") is not None
    scene.restore = site.backup, begin, time.time() if is_done else None


def move(scene, host):
    names = [other.name for other in scene.site.hosts]
    goal = names[(names.index(scene.site.facts["place"]) + 1) % len(names)]
    scene.blame(DATABASE)
    change(scene, f"muster volume move shop/db --to={goal}", place=goal)


def reboot(scene, host):
    boot = host.init()
    scene.blame(f"{host}|{DATABASE}")
    if type_in(scene, f"muster node reboot {host}") is not None and host.init() == boot:
        scene.find(3, f"`muster node reboot` is done without a reboot\n{host}")


def switch(scene, host):
    """The host gets the other runtime, and keeps its volumes."""
    scene.blame(f"{host}|{DATABASE}")
    insist(scene, drain_command(host))
    insist(scene, switch_command(host), host)
    if is_native(host):
        insist(scene, "systemctl disable --now docker.socket docker", host)
    insist(scene, f"muster node undrain {host}")


def new_host(scene, old):
    """It takes the place of the target, which is retired."""
    site = scene.site
    names = [name for name in ADDRESSES if name.startswith("host")]
    name = next(name for name in (names * 2)[names.index(site.hosts[-1].name):] if not Machine(name).folder.exists())
    staying = [host for host in site.hosts if host.name != old.name]
    new, = rent(name, disk=DISK)
    scene.blame(DATABASE)
    scene.allowed["place"] = {host.name for host in (*staying, new)}
    insist(scene, printed_join(insist(scene, f"muster master token {new}", staying[0])), new)
    point_dns(site, staying)
    site.hosts = [*staying, new]
    insist(scene, f"muster node drain {old} --move-volumes --gone")
    insist(scene, f"muster master remove {old}")
    scene.faults_over.wait()
    left = [one for one in site.instances() if one.host == old.name]
    if left and scene.is_alone():
        scene.find(3, f"a retired host still has instances\n{left}")
    old.destroy()
    point_dns(site, site.hosts)


def upgrade(scene, host):
    """One host in each step. The laptop follows the last one."""
    site = scene.site
    host, before = site.old_hosts[0], site.instances()
    for machine in [host] if site.old_hosts[1:] else [host, site.laptop]:
        machine.copy(PACKAGE, "muster.deb")
        insist(scene, "apt-get install -qq -y ./muster.deb", machine)
    site.old_hosts.pop(0)
    if scene.is_alone() and site.instances() != before:
        scene.find(3, f"an upgrade has restarted instances\n{before}\n{site.instances()}")


ACTS = {act.__name__: act for act in (release, good_change, bad_release, new_name, rollback, scale, secret, down_up, backup, restore, move, reboot, switch, new_host, upgrade)}
