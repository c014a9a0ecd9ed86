"""The judgements of the drills that need no host. They get what drill_site.py has seen, and return sentences about what is wrong."""
import bisect
import collections
import ipaddress
import itertools
import re

NOTICE_SECONDS = 15
HUNG_DISK_SECONDS = 27  # a host writes every 5 s, and reports a write that has taken 20 s. Slow disks must raise no alarm
# The next limits are for a quiet site.
HANG_SECONDS = 60  # a gateway needs five waiting requests to see a hang
NOTICE_FAILURES, QUIET_NOTICE_SECONDS = 10, 12.5  # Muster takes fewer failures for chance
REPORT_SECONDS = 5  # a new leader knows no failed request until the hosts have reported. At a quiet site, it needs two reports
RECOVERED_ORDERS, PATIENCE_SECONDS = 40, 10
BROKEN_SHARE, REFUSED_ORDERS = 0.1, 5
# `answer` is that of `muster status --json`, or None if the command has failed.
Status = collections.namedtuple("Status", "begin end answer")
# From `begin` on, a problem that matches `pattern` names the cause of an outage.
Cause = collections.namedtuple("Cause", "begin pattern")
# A backup must have the orders `due`, and none that began after its `end`.
Backup = collections.namedtuple("Backup", "id due end")


class Clock:
    """Seconds as a machine without other work would count them. While a computation takes three times its processor time, three seconds count as one."""

    SLOWEST = 4  # so that a hang is still found on a machine that is very busy

    def __init__(self, now):
        self.marks = [(now, 0.0)]

    def advance(self, now, slowness):
        then, count = self.marks[-1]
        self.marks.append((now, count + (now - then) / min(max(slowness, 1), self.SLOWEST)))

    def at(self, moment):
        return self.marks[max(bisect.bisect(self.marks, (moment, float("inf"))) - 1, 0)][1]

    def between(self, begin, end):
        return self.at(end) - self.at(begin)


def spans(numbers):
    """Such as "3-7 9"."""
    runs = [[number for _, number in run] for _, run in itertools.groupby(enumerate(sorted(numbers)), lambda pair: pair[1] - pair[0])]
    return " ".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)


def judge_restore(orders, stored, backup, begin, done):
    """`orders` were due before a restore that began at `begin`. `done` is the time at which its command said so, or None.

    Returns the orders that are due now, and the complaints of rule 3."""
    numbers = {order.number for order in orders}
    later = {order.number for order in orders if backup.end < order.begin and order.end < begin}
    if later & stored:
        return numbers, [f"the restore is done, but the database still has the later orders {spans(later & stored)}"] if done else []
    # An order's text names the database's process. The first process that has kept a later order runs on the restored data, and so do all after it.
    kept = [order for order in orders if order.begin > backup.end and order.number in stored]
    first = min((order.text for order in kept), default=None)
    due = {order.number for order in orders if (first and order.text >= first) or (done and order.begin > done)}
    lacking = backup.due - stored
    return due | (numbers | backup.due) & stored, [f"the backup {backup.id} was done, but lacks the orders {spans(lacking)}"] if lacking else []


def split_at_new_instance(failures):
    """When the gateways stop responding with 503, an instance has started. Muster counts its failures from zero."""
    cut = max((index + 1 for index, order in enumerate(failures) if order.status == 503), default=0)
    return failures[:cut], failures[cut:]


def outages(orders, is_quiet):
    """For each series of failures, when it begins to count, and the beginning of its last order. At a quiet site, it counts from its tenth failure."""
    series = [list(run) for is_good, run in itertools.groupby(sorted(orders, key=lambda order: order.begin), lambda order: order.status == 200) if not is_good]
    if not is_quiet:
        return [(run[0].begin, run[-1].begin) for run in series]
    series = [part for run in series for part in split_at_new_instance(run) if len(part) >= NOTICE_FAILURES]
    return [(sorted(min(order.end, order.begin + HANG_SECONDS) for order in run)[NOTICE_FAILURES - 1], run[-1].begin) for run in series]


def has_recovered(orders, open_numbers, since):
    """Rule 6: many orders in a row have been taken in time. One that still waits ends the row."""
    good = {order.number for order in orders if order.status == 200 and order.begin >= since and order.end - order.begin < PATIENCE_SECONDS}
    numbers = sorted({order.number for order in orders} | open_numbers)
    return any(is_good and len(list(run)) >= RECOVERED_ORDERS for is_good, run in itertools.groupby(numbers, good.__contains__))


def judge_idle_visits(statuses):
    """Rule 7. Any response will do. None stands for a connection that broke."""
    broken = statuses.count(None)
    return [f"the floating IP breaks idle connections\n{broken} of {len(statuses)}"] if broken > BROKEN_SHARE * len(statuses) else []


def judge_balancer_checks(checks, orders):
    """Rule 7. `checks` has the status of the check of each gateway without an instance."""
    latest = {gateway: [order.status for order in sorted(orders, key=lambda order: order.begin) if order.gateway == gateway][-REFUSED_ORDERS:] for gateway in checks}
    return [f"the gateway of {gateway} serves nothing, and passes the load balancer's check\n{statuses}" for gateway, statuses in latest.items()
            if checks[gateway] == 200 and len(statuses) == REFUSED_ORDERS and 200 not in statuses]


def is_memory(problem):
    """For some minutes, the status recalls crashes, failed launches and failed requests. Another sentence counts the apps that have them."""
    return bool(re.search(r"in the last \d+ min($|, but another host could)|^\d+ apps? (is|are) failing: ", problem))


def present_problems(answer):
    problems = answer["problems"]
    recalled = {app for text in problems if is_memory(text) for app in re.findall(r"^(/\S+) is ", text)}
    return [text for text in problems if not is_memory(text) or (re.match(r"\d", text) and set(re.findall(r"/[\w/-]+", text)) - recalled)]


def stale_memories(answer, quiet_seconds):
    """Problems that recall a time in which nothing has happened. The leader counts in periods of a tenth of that time."""
    return [text for text in answer["problems"] if (minutes := re.findall(r"in the last (\d+) min", text)) and quiet_seconds > 66 * max(map(int, minutes))]


def fault_of_status(status, causes, is_whole_site):
    """What is wrong with a status during an outage, or None. A cluster without a leader can say no more than that."""
    if not status.answer or "leader" not in status.answer:
        return None
    problems = status.answer["problems"]
    if not any(re.search(r"\b(is|may be) down\b|new leader is still waiting", text) or not is_whole_site for text in problems):
        return "does not say so"
    patterns = [cause.pattern for cause in causes if cause.begin <= status.end]
    if patterns and not any(re.search(pattern, text) for pattern in patterns for text in problems):
        return "does not name the cause"
    return None


def judge_statuses(orders, statuses, causes, between, is_quiet=False, at_least=0):
    """Rule 2, for the whole site and for the visitors of each gateway. between(begin, end) counts the seconds. One wrong status may be a race, so it takes two in a row."""
    gateways = sorted({order.gateway for order in orders if order.gateway})
    limit = max(QUIET_NOTICE_SECONDS if is_quiet else NOTICE_SECONDS, at_least)
    unaware = REPORT_SECONDS * (2 if is_quiet else 1)
    led = [status for status in statuses if "leader" in (status.answer or {})]
    elections = [second.begin for first, second in itertools.pairwise(led) if first.answer["leader"] != second.answer["leader"]]
    for gateway in None, *gateways:
        for begin, end in outages([order for order in orders if gateway in (None, order.gateway)], is_quiet):
            during = [status for status in statuses if status.end <= end and between(begin, status.begin) >= limit
                      and not any(0 <= between(election, status.end) < unaware for election in elections)]
            for first, second in itertools.pairwise(during):
                fault = fault_of_status(first, causes, not gateway) and fault_of_status(second, causes, not gateway)
                if fault:
                    subject = f"the gateway of {gateway}" if gateway else "the site"
                    return [f"{subject} fails, and the status {fault}\nafter {second.begin - begin:.0f} of {end - begin:.0f} s: {second.answer['problems']}"]
    return []


def remedies(problems):
    """The commands that the status prints, each with the host that its sentence names first. Nobody gives up a host or data while all hosts are there."""
    found = [(command, next(iter(re.findall(r"\bhost\d", text)), None)) for text in problems for command in re.findall(r"'((?:muster|systemctl) [^']+)'", text)]
    return [pair for pair in dict.fromkeys(found) if not re.search(r" (remove|delete|restore|recover)\b", pair[0])]


def judge_znodes(answers):
    """Each is a ZooKeeper server's answer to `srvr`. A server with a candidate that the others lack would block a later election."""
    counts = [re.findall(r"Node count: (\d+)", answer) for answer in answers]
    if not all(counts):
        return [f"a ZooKeeper server does not serve\n{answers}"]
    return [f"the ZooKeeper servers have different nodes\n{counts}"] if min(counts) != max(counts) else []


def stray_addresses(text, network, living):
    """The addresses of tasks in a host's rules and routes that no task has. A block of addresses has a prefix length, and the address 1 is its host's."""
    named = set(re.findall(r"(?<![\d.])\d+\.\d+\.\d+\.\d+(?![\d/-])", text))
    return sorted(one for one in named - living if ipaddress.ip_address(one) in network and not one.endswith((".0", ".1")))
