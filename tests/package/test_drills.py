#!/usr/bin/env python3
"""The parts of the drills that need no host: the drawing of steps, and the judgements."""
import collections
import ipaddress
import itertools
import types
import unittest
from unittest import mock

import drill_checker as checker
from drill_plan import PLANS, draw_runtimes, format_steps
import drill_rules as rules
import drills

Order = collections.namedtuple("Order", "number begin end gateway status text")


def orders(seconds, status=200, text="first process", gateways=("host1",)):
    """One order in each of the seconds, which is also its number."""
    return [Order(second, second, second + 0.1, gateways[second % len(gateways)], status, text) for second in seconds]


class Plan(unittest.TestCase):
    def test_a_seed_has_its_own_steps_and_more_of_them_begin_with_fewer(self):
        for plan in PLANS.values():
            self.assertEqual(plan.draw(1, 50)[:20], plan.draw(1, 20))
            self.assertNotEqual(plan.draw(1, 20), plan.draw(2, 20))

    def test_the_printed_steps_are_read_back(self):
        for plan, seed in itertools.product(PLANS.values(), range(1, 11)):
            steps = plan.draw(seed, 50)
            self.assertEqual([plan.parse_step(word) for word in format_steps(steps).split()], steps)

    def test_twenty_seeds_have_each_act_and_each_fault(self):
        for name, plan in PLANS.items():
            self.assertEqual({part.name for seed in range(1, 21) for step in plan.draw(seed, 50) for part in step}, {*drills.PROJECTS[name].acts, *plan.faults})

    def test_the_seeds_draw_each_mix_of_runtimes(self):
        self.assertEqual({draw_runtimes(seed) for seed in range(1, 51)}, set(map(",".join, itertools.product(("docker", "native"), repeat=3))))

    def test_the_environment_overrides_the_runtimes_of_a_seed(self):
        for environment, runtimes in ({}, draw_runtimes(4)), ({drills.RUNTIME: "mixed"}, "mixed"):
            with mock.patch.dict("os.environ", environment, clear=True), mock.patch("sys.argv", ["drills.py", "--seeds", "4"]):
                self.assertEqual({run.runtimes for run in drills.read_arguments()[1]}, {runtimes})

    def test_a_step_that_cannot_be_played_or_judged_is_refused(self):
        for word in "relase", "power_cut", "power_cut:moon", "move:db", "move@1-5", "crash:db@5-1", "release+rollback", "ctrl_c", "move+silent_ca", "move+backup+crash:db", "":
            with self.subTest(word), self.assertRaises(ValueError):
                PLANS["shop"].parse_step(word)


class Restores(unittest.TestCase):
    """The backup runs from 10 to 12, the restore from 20 to 30, and the restored database serves from 28."""

    def judge(self, stored, done=30):
        placed = orders(range(25)) + orders(range(28, 35), text="second process")
        due, complaints = rules.judge_restore(placed, set(stored), rules.Backup("b1", set(range(10)), 12), 20, done)
        return rules.spans(due - set(stored)), complaints

    def test_only_orders_between_backup_and_restore_may_be_lost(self):
        self.assertEqual(self.judge([*range(11), *range(28, 35)]), ("", []))
        self.assertEqual(self.judge([*range(11), *range(29, 35)]), ("28", []))
        self.assertEqual(self.judge(range(11)), ("31-34", []))

    def test_a_backup_has_the_orders_from_before_it(self):
        self.assertEqual(self.judge([*range(7), *range(28, 35)])[1], ["the backup b1 was done, but lacks the orders 7-9"])

    def test_a_restore_that_has_not_happened_is_not_done_and_loses_nothing(self):
        everything = [*range(25), *range(28, 35)]
        self.assertIn("still has the later orders 13-19", self.judge(everything)[1][0])
        self.assertEqual(self.judge(everything, None), ("", []))
        self.assertEqual(self.judge(set(everything) - {22}, None), ("22", []))


class Statuses(unittest.TestCase):
    def judge(self, placed, problems, slowness=1):
        clock = rules.Clock(0)
        for second in range(1, 100):
            clock.advance(second, slowness)
        statuses = [rules.Status(second, second + 0.5, {"leader": {}, "problems": problems}) for second in range(0, 99, 2)]
        return "".join(text.splitlines()[0] for text in rules.judge_statuses(placed, statuses, [rules.Cause(0, "host2")], clock.between))

    def test_a_long_outage_must_be_named_with_its_cause(self):
        failing = orders(range(10, 35), 503)
        self.assertEqual(self.judge(failing, []), "the site fails, and the status does not say so")
        self.assertEqual(self.judge(failing, ["/shop/web is down"]), "the site fails, and the status does not name the cause")
        self.assertEqual(self.judge(failing, ["/shop/db is down, because host2 does not respond"]), "")
        self.assertEqual(self.judge(orders(range(10, 24), 503), []), "")

    def test_a_new_leader_gets_the_time_of_one_report(self):
        def judge(silent):
            statuses = [rules.Status(second, second + 0.5, {"leader": second >= 40, "problems": [] if second in silent else ["/shop/web is down"]}) for second in range(0, 99, 2)]
            return rules.judge_statuses(orders(range(10, 90), 503), statuses, [], lambda begin, end: end - begin)
        self.assertEqual(judge(range(40, 46)), [])
        self.assertNotEqual(judge(range(40, 50)), [])
        self.assertNotEqual(judge(range(34, 38)), [])

    def test_at_a_quiet_site_an_outage_counts_from_its_tenth_failure(self):
        self.assertEqual(rules.outages(orders(range(20), 503) + orders(range(20, 25), 500), True), [(9.1, 19)])

    def test_one_gateway_counts_too(self):
        placed = orders(range(0, 40, 2)) + orders(range(1, 40, 2), 503, gateways=["host2"])
        self.assertEqual(self.judge(placed, []), "the gateway of host2 fails, and the status does not say so")

    def test_a_busy_machine_gets_more_time_but_not_all(self):
        self.assertEqual(self.judge(orders(range(10, 35), 503), [], slowness=3), "")
        self.assertNotEqual(self.judge(orders(range(10, 90), 503), [], slowness=30), "")

    def test_a_memory_is_no_problem_until_its_time_is_over(self):
        answer = {"problems": ["/shop/web is failing requests: 9 of 90 requests failed in the last 5 min", "1 app is failing: /shop/web"]}
        self.assertEqual((rules.present_problems(answer), rules.stale_memories(answer, 300)), ([], []))
        self.assertEqual(rules.stale_memories(answer, 400), answer["problems"][:1])
        self.assertEqual(rules.present_problems({"problems": answer["problems"][1:]}), answer["problems"][1:])

    def test_no_remedy_gives_up_data(self):
        problems = ["Bring host1 back, or run 'muster node remove host1' and 'muster volume restore /db'", "host2 needs 'systemctl restart docker'"]
        self.assertEqual(rules.remedies(problems), [("systemctl restart docker", "host2")])


class Return(unittest.TestCase):
    def test_a_running_worker_must_ship_orders_from_after_the_faults(self):
        host = mock.Mock()
        host.name = "host1"
        scene = mock.Mock(new_name=None, **{"site.hosts": [host], "site.customers.orders": orders(range(20))})
        running = [types.SimpleNamespace(app=app) for app in ("db", "worker")]
        with mock.patch.multiple(checker, instances=lambda: running, facts_of=lambda _: {}):
            for shipped, complaints in ("8 9 12", []), ("8 9", ["the worker ships no new orders"]):
                scene.site.customers.request.return_value = "host1", 200, "1", shipped
                self.assertEqual(checker.what_does_not_work(scene, 10), complaints)


class Releases(unittest.TestCase):
    def test_a_good_release_with_nothing_in_its_way_must_fail_no_order(self):
        for is_good, is_alone, second, broken_rules in (True, True, 10, [3]), (True, True, 9, []), (True, False, 10, []), (False, True, 10, []):
            customers = mock.Mock(orders=orders([second], 503), acknowledged=list)
            site = mock.Mock(customers=customers, given_up=set(), until=lambda complaints, _: complaints())
            scene = mock.Mock(site=site, begin=10, restore=None, is_good_release=is_good, is_alone=lambda: is_alone)
            customers.request.return_value = "host1", 200, "1", ""
            checker.check_orders(scene)
            self.assertEqual([call.args[0] for call in scene.find.call_args_list], broken_rules)


class Recovery(unittest.TestCase):
    def test_neither_a_failing_nor_a_hanging_share_of_orders_is_a_recovery(self):
        good, bad = orders(number for number in range(200) if number % 3), range(0, 200, 3)
        self.assertFalse(rules.has_recovered(good + orders(bad, 500), set(), 0))
        self.assertFalse(rules.has_recovered(good, set(bad), 0))
        self.assertTrue(rules.has_recovered(good + orders(range(200, 240)), set(bad), 0))
        self.assertFalse(rules.has_recovered(orders(range(60)), set(), 30))


class Gateways(unittest.TestCase):
    def test_two_holders_that_reset_idle_connections_are_found(self):
        self.assertIn("18 of 20", rules.judge_idle_visits([None] * 18 + [200] * 2)[0])
        self.assertEqual(rules.judge_idle_visits([None] * 2 + [200] * 9 + [503] * 9), [])

    def test_a_gateway_that_serves_nothing_must_fail_its_check(self):
        failing = orders(range(5)) + orders(range(5, 10), 503) + orders(range(10), gateways=["host2"])
        self.assertEqual([text.split()[3] for text in rules.judge_balancer_checks({"host1": 200, "host2": 200}, failing)], ["host1"])
        self.assertEqual(rules.judge_balancer_checks({"host1": 503}, failing), [])
        self.assertEqual(rules.judge_balancer_checks({"host1": 200}, failing + orders([10])), [])


class Leftovers(unittest.TestCase):
    def test_only_an_address_of_an_ended_task_is_stray(self):
        text = "10.56.1.0/24 via 10.56.2.1; elements = { 10.56.1.7 : 3, 10.56.1.8 : 4, 10.0.0.2 }"
        self.assertEqual(rules.stray_addresses(text, ipaddress.ip_network("10.56.0.0/13"), {"10.56.1.7"}), ["10.56.1.8"])

    def test_all_zookeepers_must_serve_the_same_nodes(self):
        self.assertEqual(rules.judge_znodes(["Mode: leader\nNode count: 9", "Mode: follower\nNode count: 9"]), [])
        self.assertIn("different nodes", rules.judge_znodes(["Node count: 9", "Node count: 11"])[0])
        self.assertIn("does not serve", rules.judge_znodes(["Connection refused"] * 3)[0])


if __name__ == "__main__":
    unittest.main()
