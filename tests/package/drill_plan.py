"""The steps of a drill, drawn from a seed. Nothing here touches a host.

A step is one word, with one part or two that happen at once: `move+power_cut:db@3-28` moves the database, cuts the power of its host after 3 s,
and brings it back after 28 s. A target is the host that has this role when the step begins, a service, or a kind of change."""
import collections
import random
import re

HOST = "db", "db", "leader", "web", "other"  # the roles of hosts. That of the database is drawn twice as often
# Two acts that decide the same thing are never drawn together, because either result would be right.
Act = collections.namedtuple("Act", "weight targets decides")
ACTS = {
    "release": Act(4, (), {"project"}),
    "good_change": Act(6, ("moved_port", "closed_port", "slow_start", "no_health_check"), {"project"}),
    "bad_release": Act(2, (), {"project"}),
    "rollback": Act(3, (), {"project"}),
    "scale": Act(4, (), {"project"}),
    "secret": Act(3, (), {"project"}),
    "new_name": Act(1, (), {"project"}),
    "down_up": Act(3, (), {"project", "rows", "place"}),
    "backup": Act(4, (), {"rows"}),
    "restore": Act(4, (), {"rows", "place"}),
    "move": Act(5, (), {"place"}),
    "reboot": Act(2, HOST, {"hosts"}),
    "new_host": Act(1, HOST, {"hosts", "place"}),
    "upgrade": Act(0, (), {"hosts"}),
    "switch": Act(4, HOST, {"hosts", "place"}),
}
# A fault with `needs` is only noticed by one of these acts. It lasts one of its `seconds`: the rule for the status needs more than 15, and a host is given up after 75.
Fault = collections.namedtuple("Fault", "weight targets seconds needs")
FAULTS = {
    "power_cut": Fault(4, HOST, (1, 1, 8, 25, 25, 25, 90), ()),
    "partition": Fault(4, HOST, (3, 8, 8, 25, 25, 25, 90), ()),
    "one_way_partition": Fault(4, HOST, (8, 25, 25, 90), ()),
    "gateways_apart": Fault(6, (), (25,), ()),
    "deaf_gateway": Fault(6, (), (25,), ()),
    "packet_loss": Fault(3, HOST, (25, 25, 90), ()),
    "pause": Fault(6, HOST, (8, 25, 25, 90), ()),
    "hung_disk": Fault(6, HOST, (25, 25, 90), ()),
    "failing_instance": Fault(6, (), (25,), ()),
    "full_disk": Fault(3, HOST, (8, 25, 25), ()),
    "docker_stop": Fault(3, HOST, (0, 0, 25), ()),
    "firewall_restart": Fault(2, HOST, (0,), ()),
    "crash": Fault(3, HOST, (0,), ()),
    "silent_target": Fault(6, (), (8, 25), ("backup", "restore")),
    "silent_ca": Fault(20, (), (8, 25), ("new_name",)),
    "ctrl_c": Fault(4, (), (0,), tuple(name for name in ACTS if name != "upgrade")),
}
# The drill could neither run a command on such a host, nor cut its power. A release would be rolled back for the failing instance. Rule 7 needs all hosts.
ALWAYS_ALONE = {"pause", "hung_disk", "failing_instance", "down_volumes", "gateways_apart", "deaf_gateway"}
SHAPES = {("act",): 2, ("fault",): 5, ("act", "fault"): 8, ("act", "act"): 3, ("fault", "fault"): 1}
SIGNALS = {"ctrl_c": "INT", "killed_client": "KILL"}
DELAYS = 0, 1, 1, 2, 3, 5, 8, 13
HOSTS = 3


class Part(collections.namedtuple("Part", "name target begin end")):
    def __str__(self):
        times = f"@{self.begin}-{self.end}" if self.end != self.begin else f"@{self.begin}" if self.begin else ""
        return self.name + (f":{self.target}" if self.target else "") + times


def format_steps(steps):
    return " ".join("+".join(map(str, step)) for step in steps)


def draw_runtimes(seed):
    """A value for MUSTER_TEST_RUNTIME."""
    return ",".join(random.Random(f"runtimes of {seed}").choices(("docker", "native"), k=HOSTS))


class Plan(collections.namedtuple("Plan", "acts faults shapes old_acts")):
    """What can happen to one project. The `old_acts` may happen during an upgrade."""

    def parse_part(self, text):
        found = re.fullmatch(r"(\w+)(?::(\w+))?(?:@(\d+)(?:-(\d+))?)?", text)
        kind = found and {**self.acts, **self.faults}.get(found[1])
        if not kind:
            raise ValueError(f"'{text}' is not NAME[:TARGET][@BEGIN[-END]]. The names are {', '.join([*self.acts, *self.faults])}")
        name, target, begin, end = found.groups()
        if target not in (kind.targets or (None,)):
            raise ValueError(f"'{text}' needs one of the targets {', '.join(dict.fromkeys(kind.targets))}" if kind.targets else f"'{text}' takes no target")
        part = Part(name, target, int(begin or 0), int(end or begin or 0))
        if part.end < part.begin or (end and name in self.acts):
            raise ValueError(f"'{text}' cannot end at that time")
        return part

    def parse_step(self, word):
        step = tuple(map(self.parse_part, word.split("+")))
        if not self.goes_together(step):
            raise ValueError(f"the parts of '{word}' do not go together")
        return step

    def goes_together(self, step):
        names = [part.name for part in step]
        decided = [thing for name in names if name in self.acts for thing in self.acts[name].decides]
        is_noticed = all(set(self.faults[name].needs) & set(names) for name in names if name in self.faults and self.faults[name].needs)
        most = 1 if ALWAYS_ALONE & set(names) else 2
        return len(set(names)) == len(names) <= most and len(set(decided)) == len(decided) and is_noticed

    def draw_part(self, dice, table, begin):
        name, = dice.choices(list(table), [kind.weight for kind in table.values()])
        target = dice.choice(table[name].targets) if table[name].targets else None
        return Part(name, target, begin, begin + (dice.choice(self.faults[name].seconds) if table is self.faults else 0))

    def draw_step(self, dice):
        shape, = dice.choices(list(self.shapes), list(self.shapes.values()))
        while True:
            first, *rest = (self.acts if word == "act" else self.faults for word in shape)
            step = [self.draw_part(dice, first, 0), *(self.draw_part(dice, table, dice.choice(DELAYS)) for table in rest)]
            # People also begin their work while something is broken.
            if shape == ("act", "fault") and step[1].end - step[1].begin >= 8 and dice.random() < 0.3:
                step = [step[0]._replace(begin=step[1].begin, end=step[1].begin), step[1]._replace(begin=0, end=step[1].end - step[1].begin)]
            if self.goes_together(step):
                return tuple(step)

    def draw_upgrade(self, dice):
        """No fault is drawn, because no change can fix how the previous release handles it."""
        other = dice.choice((None, *self.old_acts))
        delay = dice.choice(DELAYS)
        return (Part("upgrade", None, 0, 0), *([Part(other, None, delay, delay)] if other else []))

    def draw(self, seed, count):
        """Each third seed begins with the upgrade of all hosts. More steps of a seed begin with its fewer steps."""
        dice = random.Random(seed)
        return [self.draw_upgrade(dice) if seed % 3 == 0 and number < HOSTS else self.draw_step(dice) for number in range(count)]


def plan_of_application(services, pulled, with_data):
    """The arguments are the targets of the acts in app_acts.py. The target `all` is the whole project."""
    project, everything = {"project"}, {"project", "rows", "place"}
    acts = {
        "release": Act(4, (), project),
        "bad_release": Act(2, (), project),
        "pull": Act(3, pulled, project),
        "bad_image": Act(2, pulled, project),
        "setting": Act(2, (), project),
        "variable": Act(2, (), project),
        "up": Act(3, (), project),
        "recreate": Act(1, ("all", *services), project),
        "clone": Act(4, (), project),
        "login": Act(1, (), project),
        "rollback": Act(3, (), project),
        "scale": Act(2, (), project),
        "restart": Act(4, ("all", *services), project),
        "stop_start": Act(2, ("all", *services), everything),
        "down_up": Act(2, (), everything),
        "down_volumes": Act(2, (), everything),
        "look": Act(2, (), project),
        "work_inside": Act(2, (), everything),
        "backup": Act(3, (), {"rows"}),
        "restore": Act(3, ("all", *with_data), everything),
        "move": Act(5, with_data, {"place"}),
        **{name: ACTS[name] for name in ("reboot", "new_host", "upgrade", "switch")},
    }
    faults = {name: fault for name, fault in FAULTS.items() if name not in ("failing_instance", "silent_ca", "gateways_apart", "deaf_gateway")}
    faults |= dict.fromkeys(SIGNALS, Fault(6, (), (0,), tuple(name for name in acts if name != "upgrade")))
    return Plan(acts, faults, {("act",): 9, ("fault",): 2, ("act", "fault"): 7, ("act", "act"): 2}, ())


PLANS = {"shop": Plan(ACTS, FAULTS, SHAPES, ("release", "scale", "backup", "move")),
         "wordpress": plan_of_application(services=("web", "db"), pulled=("web", "db"), with_data=("web", "db")),
         "django": plan_of_application(services=("web", "worker", "db", "broker"), pulled=("db", "broker"), with_data=("web", "db", "broker"))}
