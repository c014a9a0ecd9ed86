"""`muster template` writes a project's copy of a template, also from a lone client."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "docs/examples/postgres17"


def files(folder):
    return {path.name: (path.read_bytes(), path.stat().st_mode & 0o100) for path in folder.iterdir() if path.is_file()}


class Templates(unittest.TestCase):
    def setUp(self):
        self.project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.client = shutil.copy(os.environ["MUSTER_TEST_BINARY"], self.project)

    def muster(self, *words, status=0):
        done = subprocess.run([self.client, *words], cwd=self.project, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_the_copy_has_every_file(self):
        self.assertEqual(self.muster("template"), "postgres17\n")
        self.muster("template", "postgres17")
        self.assertEqual(files(self.project / "postgres17"), files(SOURCE))
        self.assertIn("up to date", self.muster("template", "postgres17"))

    def test_changes_are_overwritten_only_on_request(self):
        copy = self.project / "services/db"
        self.muster("template", "postgres17", copy)
        (copy / "Dockerfile").unlink()
        (copy / "store.py").write_text((copy / "store.py").read_text().upper())
        (copy / "own.sql").write_text("select")
        before = files(copy)
        self.assertIn("store.py differs", self.muster("template", "postgres17", copy, status=5))
        self.assertEqual(files(copy), before)
        self.muster("template", "postgres17", copy, "--overwrite")
        self.assertEqual(files(copy), {**files(SOURCE), "own.sql": before["own.sql"]})

    def test_bad_arguments_are_named(self):
        self.assertIn("'postgres'", self.muster("template", "postgres", status=4))
        (self.project / "taken").touch()
        self.assertIn("taken", self.muster("template", "postgres17", "taken", status=1))


if __name__ == "__main__":
    unittest.main()
