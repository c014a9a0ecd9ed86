"""The how-to of docs/mesos/updates.md: an app is changed, a bad release is taken back, and the pace is set."""
import cluster
from cluster import Cluster, check
from howto import Page

PAGE = Page("updates.md")


def an_app_is_updated_and_a_stuck_release_is_taken_back():
    with Cluster(docker="") as c:
        def run(text):
            shown = PAGE.run(text, MUSTER_URL=f"127.0.0.1:{c.api}")
            c.wait_quiet()
            return shown, c.ask("GET", "/v2/apps/web")[2]["app"], sorted(t["id"] for t in c.wait_running("web", 2))

        _, app, tasks = run("muster run")
        check((app["mem"], app["env"]) == (64, {"LEVEL": "debug"}), "the app has changed", app)

        shown, app, kept = run("muster app rollback")
        check((app["mem"], app["env"]) == (64, {"LEVEL": "debug"}), "the app has the last version that ran well", app, shown)
        check(kept == tasks, "the instances of that version have kept running", kept, tasks)

        _, _, kept = run("release.canary")
        check(c.get("/muster/apps/web")["definition"]["release"]["canary"] == 1 and kept == tasks, "the member is set without a restart")

        _, app, kept = run("upgradeStrategy")
        check(app["upgradeStrategy"] == {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0} and kept == tasks, "the pace changes without a restart", app)


if __name__ == "__main__":
    cluster.main(an_app_is_updated_and_a_stuck_release_is_taken_back)
