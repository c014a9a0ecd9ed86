"""A port that only another service mentions comes and goes with a restart that happens anyway."""
import json
import pathlib
import tempfile
import unittest

from leader import Leader

EXPORTER = {"exporter": {"image": "app", "environment": {"SOURCE": "postgres://db:5433/shop"}}}


class MentionedPorts(unittest.TestCase):
    def setUp(self):
        self.leader = Leader()
        self.addCleanup(self.leader.server_close)
        self.addCleanup(self.leader.shutdown)

    def deploy(self, stored, others, *flags, **db):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "compose.yaml").write_text(json.dumps({"services": {"db": {"image": "app", **db}, **others}}))
            sent = self.leader.translate(folder, stored, *flags)
        self.assertTrue(sent, self.leader.output)
        return sent

    def assert_ports(self, sent, *wanted):
        self.assertEqual([mapping["containerPort"] for mapping in sent["/shop/db"]["container"].get("portMappings", [])], list(wanted))

    def test_a_new_mention_waits_for_a_restart(self):
        stored = self.deploy({}, {})
        self.assertEqual(self.deploy(stored, EXPORTER)["/shop/db"], stored["/shop/db"])
        self.assert_ports(self.deploy(stored, EXPORTER, command=["new"]), 5433)

    def test_the_end_of_a_mention_waits_for_a_restart(self):
        for flags in (), ("--network=bridge",):
            stored = self.deploy({}, EXPORTER, *flags)
            self.assert_ports(stored, 5433)
            for others in EXPORTER, {}:
                self.assertEqual(self.deploy(stored, others, *flags)["/shop/db"], stored["/shop/db"])
            self.assert_ports(self.deploy(stored, {}, *flags, command=["new"]))

    def test_the_bridge_form_needs_the_port_at_once(self):
        self.assert_ports(self.deploy(self.deploy({}, {}, "--network=bridge"), EXPORTER, "--network=bridge"), 5433)


if __name__ == "__main__":
    unittest.main()
