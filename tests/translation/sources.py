"""The source that the CLI sends with each service: what it holds, and that it holds no secret."""
import json
import pathlib
import tempfile
import unittest

from leader import Leader

SECRET = "planted-secret"


class Sources(unittest.TestCase):
    def sources(self, services, build=None, **top):
        leader = Leader()
        self.addCleanup(leader.server_close)
        self.addCleanup(leader.shutdown)
        leader.build = build
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, ".env").write_text(f"S={SECRET}\n")
            pathlib.Path(folder, "compose.yaml").write_text(json.dumps({"services": {name: {"image": "app", **s} for name, s in services.items()}, **top}))
            self.sent = leader.translate(folder, {})
        self.assertTrue(self.sent, leader.output)
        return leader.sources

    def test_the_keys_and_values_are_those_of_the_file(self):
        web = {"restart": "unless-stopped", "mem_limit": "1g", "init": True, "user": "1000", "ports": ["127.0.0.1:8000:80", "53/udp"], "cap_add": ["NET_ADMIN"],
               "healthcheck": {"test": "true", "interval": "1m30s", "retries": 5}, "depends_on": {"db": {"restart": True}}, "networks": ["back"],
               "extra_hosts": {"b": "192.0.2.2", "a": "192.0.2.1"}, "annotations": {"no": "effect"}, "deploy": {"replicas": 2},
               "x-muster": {"release": {"watchSeconds": 0}, "container": {"docker": {"parameters": [{"key": "gpus", "value": "all"}]}}}}
        self.assertEqual(self.sources({"web": web, "db": {"x-muster": {"expose": [{"port": 80, "public": 81}]}, "expose": [80]}, "cron": {"x-muster": {"schedule": "0 3 * * *"}}},
                                      networks={"back": {"name": "back"}}), {
            "/shop/web": {"restart": "unless-stopped", "mem_limit": "1024M", "init": True, "user": "1000", "ports": ["127.0.0.1:8000:80", "53/udp"], "cap_add": ["NET_ADMIN"],
                          "healthcheck.interval": "90s", "healthcheck.retries": 5, "depends_on": ["db"], "depends_on.db.restart": True,
                          "networks": ["back"], "networks.back.name": "back", "extra_hosts": ["a:192.0.2.1", "b:192.0.2.2"],
                          "x-muster.release.watchSeconds": None, "x-muster.container.docker.parameters.gpus": None},
            "/shop/db": {"expose": ["80"], "x-muster.expose": [{"port": 80, "public": 81}]},
            "shop.cron": {"x-muster.schedule": "0 3 * * *"}})

    def test_no_secret_reaches_a_source(self):
        hook = [{"command": "echo ${S}", "environment": {"A": "${S}"}}]
        web = {"environment": {"A": "${S}", "B": SECRET}, "env_file": ".env", "command": ["run", "${S}", SECRET], "entrypoint": "${S}", "configs": ["inline"],
               "healthcheck": {"test": "check ${S}"}, "labels": {"a": "${S}"}, "logging": {"driver": "syslog", "options": {"tag": "${S}"}}, "sysctls": {"a": "${S}"},
               "deploy": {"labels": {"a": "${S}"}}, "pre_start": hook, "post_start": hook, "pre_stop": hook, "x-own": "${S}", "expose": [80],
               "x-muster": {"env": {"C": "${S}"}, "args": ["${S}"], "container": {"docker": {"parameters": [{"key": "env", "value": "D=${S}"}]}},
                            "expose": [{"host": "shop.test", "basicAuth": {"user": "u", "password": "${S}"}, "responseHeaders": {"A": "${S}"}}]}}
        sources = self.sources({"web": web}, configs={"inline": {"content": "${S}"}}, **{"x-top": "${S}"})
        self.assertGreater(json.dumps(self.sent).count(SECRET), 15)
        self.assertEqual(sources["/shop/web"]["logging.driver"], "syslog")
        self.assertEqual(len(sources), 2)  # with the job of `pre_start`
        self.assertNotIn(SECRET, json.dumps(sources))

    def test_an_older_leader_gets_none(self):
        self.assertEqual(self.sources({"web": {"restart": "always"}}, build="muster-0.6.0"), {})


if __name__ == "__main__":
    unittest.main()
