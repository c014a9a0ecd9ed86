"""What people do with a real application. Together, the acts use every `muster compose` command. Each notes in the scene what may change, and what must."""
import base64
import contextlib
import json
import time

from machines import ADDRESSES
import app_images
from app_site import IN_CHECKOUT
from app_users import content_of
import drill_acts
from drill_acts import type_in
from drill_rules import Backup
from first_year import REGISTRY


def compose(scene, words, preamble=IN_CHECKOUT, **options):
    return type_in(scene, f"muster compose {words}", preamble=preamble, **options)


def insist(scene, words):
    return drill_acts.insist(scene, f"muster compose {words}", preamble=IN_CHECKOUT)


def expect(scene, words, text):
    output = compose(scene, words)
    if output is not None and scene.is_alone() and text not in output:
        scene.find(3, f"`muster compose {words}` does not print what is there\n{text!r} is not in {output[-1000:]}")


def disturb(scene, *targets):
    """These services may restart. Returns them as the arguments of a command."""
    services = scene.site.SERVICES if "all" in targets else targets
    scene.may_restart.update(services)
    for service in services:
        scene.blame(f"/shop/{service}")
    return "" if "all" in targets else " ".join(targets)


def allow(scene, facts):
    for fact, value in facts.items():
        scene.allowed[fact].add(value)


def promise(scene, facts):
    """A command has exited with 0."""
    seen = scene.site.observe()
    for fact, value in facts.items():
        scene.allowed[fact] = {value}
        if scene.is_alone() and value not in seen[fact]:
            scene.find(3, f"a command has exited too early\nthe {fact} should be {value}, and is {seen[fact]}")


def before_up(scene):
    """Each `up` resets the number of workers, and applies a stored variable that a rollback or a failure has left unused."""
    site = scene.site
    scene.allowed["greeting"] |= site.greetings
    if site.facts["workers"] > 1:
        allow(scene, {"workers": 1})
        disturb(scene, "worker")
    if not site.is_in_sync:
        disturb(scene, *site.WITH_CODE)


def deploy(scene, words, facts, **options):
    before_up(scene)
    allow(scene, facts)
    scene.site.is_in_sync = compose(scene, words, **options) is not None
    # After `up -d`, a fault can still make the release fail.
    if scene.site.is_in_sync and (scene.is_alone() or "--wait" in words):
        promise(scene, facts)


def deploy_for_sure(scene, words, facts):
    before_up(scene)
    insist(scene, words)
    promise(scene, facts)


def wait_for_deployments(scene):
    scene.faults_over.wait()
    scene.site.until(lambda: (scene.site.status() or {}).get("deployments") != 0, 60)


@contextlib.contextmanager
def outage_on_purpose(scene):
    begin = time.time()
    yield
    scene.excused.append((begin, time.time()))


def new_version(scene):
    change = {"version": str(next(scene.site.numbers))}
    scene.site.commit(**change)
    disturb(scene, *scene.site.WITH_CODE)
    return change


def release(scene, _):
    deploy(scene, "up -d --build", new_version(scene))


def bad_release(scene, _):
    """Muster must roll back a version that crashes or fails every request. People revert the commit if a fault has interfered."""
    site = scene.site
    site.commit(version="broken")
    disturb(scene, *site.WITH_CODE)
    deploy(scene, "up --wait", {}, expected=1)
    site.commit()
    site.is_in_sync = False
    if not scene.is_alone():
        wait_for_deployments(scene)
        insist(scene, "up --wait --cancel-deployments")


def pull(scene, service):
    insist(scene, f"pull {disturb(scene, service)}")
    deploy_for_sure(scene, "up --wait", {f"image of {service}": scene.site.latest})


def bad_image(scene, service):
    site = scene.site
    app_images.publish(site.IMAGES[service], "broken")
    words = f"up --wait --pull=always --no-deps {disturb(scene, service)}"
    deploy(scene, words, {}, expected=1)
    if not scene.is_alone():
        wait_for_deployments(scene)
        site.move_tags(site.latest)
        deploy_for_sure(scene, f"{words} --cancel-deployments", {f"image of {service}": site.latest})


def setting(scene, _):
    change = {"setting": str(next(scene.site.numbers))}
    scene.site.commit(**change)
    disturb(scene, "db", *scene.site.WITH_CODE)
    deploy(scene, "up -d", change)


def variable(scene, _):
    site = scene.site
    greeting = f"hello-{next(site.numbers)}"
    site.greetings.add(greeting)
    site.is_in_sync = False
    if compose(scene, "variables set GREETING", text=greeting) is not None:
        site.greetings = {greeting}
        deploy(scene, "up --wait", {"greeting": greeting})


def up(scene, _):
    deploy(scene, "up -d", {})


def recreate(scene, service):
    was_in_sync = scene.site.is_in_sync
    deploy(scene, f"up -d --force-recreate --no-deps {disturb(scene, service)}", {})
    scene.site.is_in_sync &= was_in_sync
    check_stopped(scene, service, scene.before, seconds=30)


def clone(scene, _):
    """A pipeline deploys a fresh clone with a deployer's token: first the commit that runs, then a new one."""
    site = scene.site
    urls = ",".join(f"https://{host}:5050" for host in site.hosts)
    pipeline = f"""cd "$(mktemp -d)"; git clone -q ~/shop job 2>/dev/null; cd job
        export MUSTER_URL={urls} MUSTER_CA=~/ca.pem MUSTER_TOKEN=$(cat ~/token) $(cat ~/shop/.env); HOME=$OLDPWD; """
    # The clone lacks the first upload. If that shares a mount with tracked files, the two checkouts deploy different versions of the mount.
    is_same = not site.ARE_UPLOADS_BESIDE_CODE
    if scene.is_alone() and is_same:
        deploy(scene, "up --wait", {}, preamble=pipeline)
        check_bystanders(scene)
    deploy(scene, "up --wait", new_version(scene), preamble=pipeline)
    site.is_in_sync &= is_same


def login(scene, _):
    config = {"auths": {REGISTRY: {"auth": base64.b64encode(b"ops:only-for-tests").decode()}}}
    scene.site.laptop.write(".docker/config.json", json.dumps(config))
    disturb(scene, *scene.site.IMAGES)  # their definitions get a reference to the credentials
    deploy(scene, "up -d --with-registry-auth", {})
    compose(scene, f"logout {REGISTRY}")


def rollback(scene, _):
    site = scene.site
    earlier = [(number, facts) for number, facts in list(site.releases.items())[-3:] if not facts.items() <= site.facts.items()]
    if not earlier:
        release(scene, None)
        return
    number, facts = earlier[-1]
    disturb(scene, "all")
    allow(scene, facts)
    scene.allowed["workers"] = {0, 1, 2}
    site.is_in_sync = False
    if compose(scene, f"rollback {number}") is not None:
        promise(scene, facts)


def scale(scene, _):
    site = scene.site
    if "worker" not in site.SERVICES:
        compose(scene, "scale db=2", expected=1)  # a second database would split the posts
        return
    change = {"workers": 3 - site.facts["workers"]}
    allow(scene, change)
    if compose(scene, f"scale {disturb(scene, 'worker')}={change['workers']}") is not None:
        promise(scene, change)


def check_stopped(scene, service, containers, seconds=0):
    def left():
        return [one for one in scene.site.instances() if service in ("all", one.app) and one in containers]
    if scene.is_alone() and (found := scene.site.until(left, seconds)):
        scene.find(3, f"a command has left containers running\n{found}")


def check_bystanders(scene):
    running = {one.pid for one in scene.site.instances()}
    for one in scene.before:
        if one.app not in scene.may_restart and one.pid not in running:
            scene.find(3, f"{one.app} has restarted, although nothing about it has changed")


def restart(scene, service):
    compose(scene, f"restart {disturb(scene, service)}")
    check_stopped(scene, service, scene.before)


def stop_start(scene, service):
    with outage_on_purpose(scene):
        compose(scene, f"stop {disturb(scene, service)}")
        check_stopped(scene, service, scene.before)
        insist(scene, "start")


def down_up(scene, _, options=""):
    disturb(scene, "all")
    with outage_on_purpose(scene):
        compose(scene, f"down {options}")
        check_stopped(scene, "all", scene.before)
        deploy_for_sure(scene, "up -d", {})


def down_volumes(scene, _):
    """Bind mounts keep their data. Named volumes begin empty, on any host."""
    site = scene.site
    for service in site.WITH_NAMED_VOLUME:
        scene.emptied |= site.DATA[service]
        scene.allowed[f"host of {service}"] = set(ADDRESSES)
    site.releases.clear()
    down_up(scene, None, "--volumes")


def look(scene, _):
    site = scene.site
    for words, text in ("ls", "shop"), ("ps", "db."), ("logs --tail=5 db", "db"), ("releases", "succeeded"), ("why", "web"), ("config", "unless-stopped"), ("backup --list", "offsite"):
        expect(scene, words, text)
    compose(scene, "build")
    if site.is_in_sync and site.facts["workers"] <= 1:
        compose(scene, "diff")


def work_inside(scene, _):
    """Files that `cp` and `run` put among the uploads must stay there. `run` must use the image of its service."""
    site = scene.site
    copied, written = -next(site.numbers), -next(site.numbers)
    site.laptop.write("upload.txt", content_of(copied))
    run = "run --rm -T" if site.is_in_sync else "run --rm -T --no-build"
    if compose(scene, f"{run} web sh -c 'cat >{site.UPLOADS_INSIDE}/{written}.txt'", text=content_of(written)) is not None:
        site.add_file(written)
    if compose(scene, f"cp ../upload.txt web:{site.UPLOADS_INSIDE}/{copied}.txt") is not None:
        site.add_file(copied)
    for words in "exec -T", run:
        expect(scene, f"{words} db sed 's/.*/build &./' /build", f"build {site.facts['image of db']}.")


def backup(scene, _):
    """After a failure, the latest backup of a service may be this one or an earlier one."""
    site = scene.site
    due = set(site.stored)
    if type_in(scene, "muster compose backup", preamble=IN_CHECKOUT) is None:
        due &= site.backup.due if site.backup else set()
    site.backup = Backup("latest", due, None)


def restore(scene, target):
    """A restored directory has the code of its backup, so an `up` follows."""
    site = scene.site
    services = list(site.DATA) if target == "all" else [target]
    scene.restored = set().union(*map(site.DATA.get, services))
    for service in services:
        scene.allowed[f"host of {service}"] = set(ADDRESSES)
    site.releases.clear()
    scene.is_restore_done = compose(scene, f"restore {disturb(scene, target)} --backup=latest") is not None
    if "web" in services:
        scene.faults_over.wait()
        site.until(lambda: any(one["state"] not in ("done", "failed") for one in site.ask("volume backups").get("operations", [])), 120)
        deploy_for_sure(scene, "up -d", {})


def move(scene, service):
    site, fact = scene.site, f"host of {service}"
    names = [host.name for host in site.hosts]
    change = {fact: names[(names.index(site.facts[fact]) + 1) % len(names)]}
    allow(scene, change)
    if service == "web":
        site.releases.clear()  # the earlier versions of its files stay behind
    if type_in(scene, f"muster volume move shop/{disturb(scene, service)} --to={change[fact]}") is not None:
        promise(scene, change)


def reboot(scene, host):
    disturb(scene, "all")
    drill_acts.reboot(scene, host)


def switch(scene, host):
    disturb(scene, "all")
    drill_acts.switch(scene, host)


def new_host(scene, host):
    disturb(scene, "all")
    scene.site.releases.clear()
    scene.allowed.update({fact: set(ADDRESSES) for fact, value in scene.site.facts.items() if value == host.name})
    drill_acts.new_host(scene, host)


ACTS = {act.__name__: act for act in (release, bad_release, pull, bad_image, setting, variable, up, recreate, clone, login, rollback, scale, restart, stop_start,
                                      down_up, down_volumes, look, work_inside, backup, restore, move, reboot, switch, new_host, drill_acts.upgrade)}
