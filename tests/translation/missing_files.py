"""A bind mount whose source is missing never replaces a deployed file with an empty directory."""
import json
import pathlib
import tempfile
import unittest

from leader import Leader

STRICT = {"type": "bind", "source": "./site.conf", "target": "/site.conf", "bind": {"create_host_path": False}}


class MissingFiles(unittest.TestCase):
    def setUp(self):
        self.leader = Leader()
        self.addCleanup(self.leader.server_close)
        self.addCleanup(self.leader.shutdown)

    def translate(self, stored, mount, **files):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "compose.yaml").write_text(json.dumps({"services": {"web": {"image": "app", "volumes": [mount]}}}))
            for name, text in files.items():
                pathlib.Path(folder, f"{name}.conf").write_text(text)
            return self.leader.translate(folder, stored)

    def test_a_deployed_file_is_not_replaced(self):
        mount = "./site.conf:/site.conf:ro"
        stored = self.translate({}, mount, site="deny all")
        self.assertIn("deny all", json.dumps(stored), self.leader.output)
        self.assertIsNone(self.translate(stored, mount))
        self.assertIn("'./site.conf' is missing", self.leader.output)

    def test_a_new_path_is_created_unless_the_file_forbids_it(self):
        self.assertTrue(self.translate({}, "./site.conf:/site.conf"), self.leader.output)
        self.assertIsNone(self.translate({}, STRICT))
        self.assertIn("create_host_path", self.leader.output)
        self.assertTrue(self.translate({}, STRICT, site="deny all"), self.leader.output)

    def test_a_forgotten_file_can_follow(self):
        stored = self.translate({}, "./site.conf:/site.conf")
        self.assertIn("deny all", json.dumps(self.translate(stored, "./site.conf:/site.conf:ro", site="deny all")), self.leader.output)


if __name__ == "__main__":
    unittest.main()
