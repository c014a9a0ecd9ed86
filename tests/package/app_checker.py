"""The parts of the drills' rules that know the real applications."""
import collections
import time

from app_acts import ACTS, backup, check_bystanders
from drill_acts import Stuck
from drill_checker import RETURN_SECONDS, TIDY_SECONDS, Checks
from drill_rules import spans

# Neither application syncs an upload, and Linux writes it to the disk within 35 s.
UNSYNCED_SECONDS = 45


def what_does_not_work(scene, _):
    """Rule 4: each gateway takes an order, and each kind of order works."""
    site, users = scene.site, scene.site.customers
    counts = collections.Counter(one.app for one in site.instances())
    complaints = [f"{counts[service]} containers of {service} run" for service in site.SERVICES if not counts[service] or (service in site.DATA and counts[service] > 1)]
    if complaints:
        return complaints
    for number in [next(users.numbers) for _ in range(5)]:
        order = users.order(number)
        if order.status != 200:
            return [f"a {users.kind_of(number)} fails: {order}"]
        if {order.version} != site.observe()["version"]:
            return [f"the site serves another version than its containers have: {order}"]
    return []


def last_queued(jobs):
    """The jobs that may be at the end of the queue. Requests overlap, so their numbers do not tell."""
    latest = max((job.begin for job in jobs), default=0)
    return {job.number for job in jobs if job.end >= latest}


def read_back(site, orders):
    """The numbers of the orders that the application has. Its queue keeps the order of jobs, so all are done when the last ones are."""
    def complaints():
        found[:] = [users.read_rows()]
        if found[0] is None or not last_jobs <= found[0]:
            return "the posts are not listed" if found[0] is None else "the worker does not finish the jobs"
        found.append(users.read_uploads([number for number in numbers if users.kind_of(number) == "upload"]))
        return found[1] is None and "the uploads are not served"
    users, numbers, found = site.customers, {order.number for order in orders}, []
    last_jobs = last_queued([order for order in orders if users.kind_of(order.number) == "job"])
    if text := site.until(complaints, RETURN_SECONDS):
        raise Stuck(text)
    return numbers & set().union(*found)


def may_be_lost(scene, order):
    site, kind = scene.site, scene.site.customers.kind_of(order.number)
    if kind in scene.restored and order.number not in site.backup.due:
        return True
    if kind in scene.emptied and order.number not in site.stored:
        return True
    return kind == "upload" and any(part.name == "power_cut" and order.end > scene.begin + part.begin - UNSYNCED_SECONDS for part in scene.step)


def check_data(scene):
    """Rule 1, and rule 3 for restores."""
    site, users = scene.site, scene.site.customers
    orders = [order for order in users.acknowledged() if order.number not in site.given_up]
    numbers = {order.number for order in orders}
    stored = read_back(site, orders)
    lost = {order.number for order in orders if order.number not in stored and not may_be_lost(scene, order)}
    for kind in set(map(users.kind_of, lost)):
        scene.find(1, f"acknowledged {kind}s are lost\n{spans(number for number in lost if users.kind_of(number) == kind)}")
    # A backup can outlast its command, but not the wait for rule 4.
    if site.backup.end is None:
        site.backup = site.backup._replace(end=time.time())
    if scene.is_restore_done:
        later = {order.number for order in orders if users.kind_of(order.number) in scene.restored - {"job"} and site.backup.end < order.begin and order.end < scene.begin}
        if later & stored:
            scene.find(3, f"the restore is done, but later data is still there\n{spans(later & stored)}")
    site.stored, site.given_up = stored, site.given_up | (numbers - stored)


def check_facts(scene):
    """Rule 3: no image, version or setting has changed unless a command has asked for it."""
    def complaints():
        seen = site.observe()
        site.facts.update({fact: min(values) for fact, values in seen.items()})
        return [f"the {fact} is not what the commands have asked for\nit is {values}, and not one of {scene.allowed.get(fact)}"
                for fact, values in seen.items() if len(values) != 1 or not values <= scene.allowed.get(fact, values)]
    site = scene.site
    for text in site.until(complaints, TIDY_SECONDS):
        scene.find(3, text)
    if scene.is_alone() and scene.step[0].name in ACTS:
        check_bystanders(scene)
    for release in site.ask("app versions shop").get("releases", [])[:1]:
        if release["outcome"] == "succeeded" and not site.old_hosts:
            site.releases[release["number"]] = {fact: value for fact, value in site.facts.items() if not fact.startswith(("host", "workers"))}


# Each service with data has one instance, so rule 6 does not apply.
CHECKS = Checks(what_does_not_work, check_data, check_facts, backup, lambda scene, part: False)
