"""A sanitizer's report fails the test, also from a process of another user, whose environment is empty and whose output and status nobody reads."""
import pathlib
import subprocess
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
FAULTY = """
#include <stdlib.h>
static void leak(void) { for (int i = 0; i < 9; i++) *(char *)malloc(8) = 0; }
int main(int count, char **words) {
    char *freed = malloc(1);
    free(freed);
    switch (*words[1]) {
    case 'f': return *freed;
    case 'o': return count + 0x7fffffff;
    case 'l': leak();
    }
}
"""


class Reports(unittest.TestCase):
    def test_each_kind_of_report_fails_the_test(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder).chmod(0o755)
            subprocess.run(["clang-22", "-fsanitize=address,undefined", "-o", f"{folder}/faulty", HERE / "../../lib/system/sanitizer_hooks.c", "-xc", "-"],
                           input=FAULTY, text=True, check=True)
            for fault, own_status, status, text in (("freed", 0, 1, "heap-use-after-free"), ("overflow", 0, 1, "signed integer overflow"),
                                                    ("leak", 0, 1, "detected memory leaks"), ("none", 0, 0, ""), ("none", 77, 77, "")):
                script = f"setpriv --reuid=65534 env -i {folder}/faulty {fault} 2>/dev/null; exit {own_status}"
                done = subprocess.run([HERE / "without-reports", HERE / "../integration/with-own-network", "sh", "-c", script], capture_output=True, text=True)
                self.assertEqual(done.returncode, status, (fault, done))
                self.assertIn(text, done.stdout)


if __name__ == "__main__":
    unittest.main()
