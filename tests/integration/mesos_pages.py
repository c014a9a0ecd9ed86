"""The requests on the manual's pages about Marathon's and Mesos' APIs print what the pages show."""
import subprocess

import tutorial
from cluster import Cluster, check, main
from howto import ROOT, Page


def the_requests_print_what_the_pages_show():
    with Cluster(docker="") as c:
        for page in "mesos/marathon-api.md", "mesos/mesos-api.md":
            examples = [(command, shown) for command, shown in tutorial.steps(page) if shown]
            check(examples, f"{page} has examples")
            for command, shown in examples:
                output = subprocess.getoutput(command.replace(":8080/", f":{c.api}/").replace(":5050/", f":{c.port}/"))
                check(tutorial.matches(shown, output), f"`{command}` prints what {page} shows", output)


def the_pod_is_the_one_that_examples_py_runs():
    check(Page("pods.md").block('"containers"') == (ROOT / "docs/examples/pod.json").read_text(), "the page shows pod.json")


if __name__ == "__main__":
    main(the_requests_print_what_the_pages_show, the_pod_is_the_one_that_examples_py_runs)
