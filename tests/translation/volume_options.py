"""Docker ignores new `driver_opts` of an existing volume, so the CLI refuses them. It accepts each harmless change of such a mount."""
import json
import pathlib
import tempfile
import unittest

from leader import Leader


def translate(leader, stored, *flags, device="/one", mount="data:/data", **settings):
    volume = {"driver_opts": {"type": "nfs", "o": "addr=10.0.0.2,rw", "device": device}, **settings}
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "compose.yaml").write_text(json.dumps({"services": {"web": {"image": "app", "volumes": [mount]}}, "volumes": {"data": volume}}))
        return leader.translate(folder, stored, *flags)


class VolumeOptions(unittest.TestCase):
    def setUp(self):
        self.leader = Leader()
        self.addCleanup(self.leader.server_close)
        self.addCleanup(self.leader.shutdown)
        self.stored = translate(self.leader, {})
        self.assertTrue(self.stored, self.leader.output)

    def test_changed_options_are_refused(self):
        self.assertIsNone(translate(self.leader, self.stored, device="/two"))
        self.assertIn("shop_data", self.leader.output)

    def test_both_ways_out_work(self):
        for flags, settings in ((), {"name": "second"}), (("--rename-volumes",), {}):
            self.assertIn("device=/two", json.dumps(translate(self.leader, self.stored, *flags, device="/two", **settings)), self.leader.output)

    def test_other_changes_need_no_flag(self):
        for settings in {}, {"mount": "data:/data:ro"}, {"mount": "data:/elsewhere:nocopy"}, {"driver": "local"}:
            self.assertTrue(translate(self.leader, self.stored, **settings), self.leader.output)


class ExternalVolumes(unittest.TestCase):
    def test_several_hosts_need_a_choice(self):
        placed = {"deploy": {"placement": {"constraints": ["node.hostname == one"]}}}
        leader = Leader()
        self.addCleanup(leader.server_close)
        self.addCleanup(leader.shutdown)
        for hosts, settings, is_taken in [(["one"], {}, True), (["one", "two"], {}, False), (["one", "two"], placed, True),
                                          (["one", "two"], {"x-muster": {"mounts": {"/data": "anywhere"}}}, True)]:
            with self.subTest(hosts=hosts, settings=settings), tempfile.TemporaryDirectory() as folder:
                leader.hosts = hosts
                project = {"services": {"web": {"image": "app", "volumes": ["data:/data"], **settings}}, "volumes": {"data": {"external": True}}}
                pathlib.Path(folder, "compose.yaml").write_text(json.dumps(project))
                self.assertEqual(bool(leader.translate(folder, {})), is_taken, leader.output)

    def test_the_requirement_alone_restarts_no_service(self):
        label = "MUSTER_COMPOSE_REQUIRED_VOLUMES"
        leader = Leader()
        self.addCleanup(leader.server_close)
        self.addCleanup(leader.shutdown)
        leader.hosts = ["one"]
        with tempfile.TemporaryDirectory() as folder:
            project = {"services": {"web": {"image": "app", "volumes": ["data:/data"]}}, "volumes": {"data": {"external": True}}}
            pathlib.Path(folder, "compose.yaml").write_text(json.dumps(project))
            stored = leader.translate(folder, {})
            self.assertEqual(leader.translate(folder, stored)["/shop/web"]["labels"][label], "\ndata\n")
            del stored["/shop/web"]["labels"][label]
            self.assertEqual(leader.translate(folder, stored), stored)
            self.assertIn(label, leader.translate(folder, stored, restarts=True)["/shop/web"]["labels"])


if __name__ == "__main__":
    unittest.main()
