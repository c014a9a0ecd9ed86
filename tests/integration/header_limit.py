"""The gateways of a new cluster have a small limit for headers, and say so when they refuse. managed_joins.py has a cluster that keeps its limit."""
import json

import fake_systemd
from cluster import check, wait
from managed_joins import invite

FLAG = "gateway_header_limit"


def status_with(host, cookie_bytes):
    """No app has the name, so a request that passes gets 404."""
    return host.run(f"curl -s --noproxy '*' -o /dev/null -w %{{http_code}} -H 'Cookie: c={'x' * cookie_bytes}' http://127.0.0.1/", code=None)


def add_gateway(site, number, line=""):
    host = site.add(f"host{number}", number)
    conf = host.config / "agent.conf"
    conf.write_text(conf.read_text().replace("gateway=false\n", line))
    return host


def check_limit(host, passes, refuses):
    wait(lambda: status_with(host, 1) == "404", f"the gateway of {host.name} answers")
    found = status_with(host, passes), status_with(host, refuses)
    check(found[0] == "404" and found[1] in ("400", "431"), f"{host.name} passes {passes} bytes, and refuses {refuses}", found)


def the_refusal_is_counted_and_names_the_flag(host):
    log = host.root / "run/muster-agent.log"
    line = wait(lambda: [line for line in log.read_text().splitlines() if "too large headers" in line], "the agent warns", every=0.2)[0]
    check(f"--{FLAG}" in line and "count=1 " in line and "limit_bytes=16384" in line, "the warning has the flag, the count and the limit", line)
    password = json.loads((host.config / "client.json").read_text())["password"]
    metrics = json.loads(host.run(f"curl -sSf --noproxy '*' --cacert {host.secure}/ca.pem -u admin:{password} https://127.0.0.1:5051/metrics/snapshot"))
    check(metrics["traffic/gateway/bad_request/answers_total"] == 1, "the metric counts the refusal", metrics)


def main():
    with fake_systemd.site() as site:
        first, second = add_gateway(site, 1), add_gateway(site, 2)
        first.run("muster init --start")
        check_limit(first, 16000, 30000)
        second.run(invite(first, "agent", "host2"))
        check_limit(second, 16000, 30000)

        conf = first.config / "agent.conf"
        conf.write_text(conf.read_text() + f' --{FLAG} = "32KB" # for our sign-in\n')
        third = add_gateway(site, 3)
        third.run(invite(first, "agent", "host3"))
        check_limit(third, 32000, 50000)

        own = site.add("host4", 4)
        conf = own.config / "agent.conf"
        conf.write_text(conf.read_text() + f"{FLAG}=128KB\n")
        text = own.run(invite(first, "agent", "host4"))
        check(f"keeps the {FLAG}=128KB" in text and "has 32KB" in text, "a join warns of a host's own limit", text)
        check(conf.read_text().count(FLAG) == 1, "and keeps it", conf.read_text())
        the_refusal_is_counted_and_names_the_flag(first)


if __name__ == "__main__":
    main()
