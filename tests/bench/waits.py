"""How long a person waits for `muster apply` and `muster compose up -d`: beside Docker Compose on the same engine, and for the tutorial's shop.

With MUSTER_BENCH_TRACE=FILE, the daemons' logs and the clients' time stamps are appended to that file. `sort` makes a timeline of it."""
import collections
import concurrent.futures
import datetime
import http.client
import json
import os
import statistics
import time

import cluster
import shop_story
from compose_builds import MUSTER, PEER, command

WATCH_S = 5
CHECK = {"test": ["CMD", "wget", "-qO-", "http://127.0.0.1/"]}
# Whether the services have checks and depend on each other, and then each row with the versions of the services.
PROJECTS = [(False, {"ten services start": [1] * 10, "one of them changes": [1] * 9 + [2]}),
            (True, {"two services with checks start, in order": [1, 1], "the second of them changes": [1, 2], "both change": [3, 3]})]


def trace(text):
    with open(os.environ.get("MUSTER_BENCH_TRACE", os.devnull), "a") as file:
        file.write(text)


def stamp(text):
    trace(f"{datetime.datetime.now(datetime.timezone.utc).isoformat(timespec='milliseconds')[:-6]}Z BENCH {text}\n")
    return time.monotonic()


def page(port, timeout=30):
    try:
        status, _, text = cluster.request(port, "GET", "/", timeout=timeout)
    except (OSError, http.client.HTTPException):
        return None
    return text if status == 200 else None


def server(port, script):
    return {"image": "busybox", "init": True, "ports": [f"{port}:80"], "command": ["sh", "-c", f"{script} > /tmp/index.html; exec httpd -f -h /tmp"]}


def project(first_port, versions, is_chain):
    services = {f"s{n}": server(first_port + n, f"echo v{version}") for n, version in enumerate(versions)}
    for n, service in enumerate(services.values() if is_chain else ()):
        service.update(healthcheck={**CHECK, "interval": "2s"}, depends_on={f"s{n - 1}": {"condition": "service_healthy"}} if n else {})
    return {"services": services}


def change(folder, words, pages, is_first):
    """(seconds until all ports have their new pages, seconds until the command has ended too, failed requests)"""
    def run_command():
        command(folder, *words)
        return stamp("the command has ended")
    begun, answered, failed, missing = stamp(f"the command begins in {folder.name}"), None, 0, list(pages)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(run_command)
        while missing or not done.done():
            for port in list(missing if is_first else pages):
                seen = page(port)
                failed += seen is None and not is_first
                if port in missing and seen == pages[port]:
                    missing.remove(port)
                    answered = stamp(f"port {port} answers")
                elif is_first:
                    break
            cluster.check(time.monotonic() - begun < 120 and not (done.done() and done.exception()), "the change works", done.done() and done.exception())
            time.sleep(0.02)
    return answered - begun, max(answered, done.result()) - begun, failed


def delete_group(c, name):
    c.accepted("DELETE", f"/v2/groups/{name}")
    cluster.wait(lambda: not c.get("/v2/deployments"), "the project is deleted", 120, every=0.1)


def beside_compose(table, c, rounds):
    ways = {"muster": [MUSTER, "apply", "-f", "compose.yaml"], "up": [MUSTER, "compose", "up", "-d"], **({"peer": [PEER, "up", "-d"]} if PEER else {})}
    runs, port = collections.defaultdict(list), 8100
    for is_chain, rows in PROJECTS * rounds:
        for way, words in ways.items():
            port += 10
            folder, before = c.dir / f"{way}{port}", None
            folder.mkdir()
            for row, versions in rows.items():
                (folder / "compose.yaml").write_text(json.dumps(project(port, versions, is_chain)))
                pages = {port + n: f"v{version}\n" for n, version in enumerate(versions) if not before or before[n] != version}
                runs[row, way].append(change(folder, words, pages, not before))
                before = versions
                cluster.wait(lambda: not c.get("/v2/deployments"), "the watch is over", 120, every=0.1)
            if way == "peer":
                command(folder, PEER, "down")
            else:
                delete_group(c, folder.name)
    for _, rows in PROJECTS:
        for n, row in enumerate(rows):
            for column, (until, watch_s) in enumerate((("it answers", 0), ("the command ends", WATCH_S if n else 0))):
                took = {way: statistics.median(run[column] for run in runs[row, way]) for way in ways}
                failed = {way: sum(run[2] for run in runs[row, way]) for way in ways}
                notes = [f"Compose: {took['peer']:.2f} s"] if PEER else []
                if n and not column:
                    notes.append(f"failed requests: {failed['muster']}" + (f", with Compose {failed['peer']}" if PEER else ""))
                table.row(f"{row}: {until}", f"{took['muster']:.2f} s", f"< {1.2 * took['peer'] + watch_s:.2f} s" if PEER else "", "; ".join(notes))
            table.row(f"{row}: compose up -d ends", f"{took['up']:.2f} s", f"< {1.2 * took['peer']:.2f} s" if PEER else "", "; ".join(notes))
    if not PEER:
        table.skip("the same with docker compose up", "set COMPOSE_PEER, or install docker-compose")


def ready_to_traffic(table, c, rounds):
    """The program needs some seconds to start. Its page is the machine's uptime at which it was ready."""
    def own_file(port, script):
        return {"id": f"/ready{port}/web", "cmd": f"{script} > index.html; exec busybox httpd -f -p $PORT0", "cpus": 0.1, "portDefinitions": [{"name": "http"}],
                "healthChecks": [{"protocol": "MESOS_HTTP"}], "expose": [{"port": "http", "public": port}]}

    def compose_file(port, script):
        return {"services": {"web": {**server(port, script), "healthcheck": CHECK, "x-muster": {"release": {"watchSeconds": 0}}}}}
    for port, kind, make in (8500, "Muster's own file", own_file), (8600, "a Compose file", compose_file):
        waits, seen, folder = [], None, c.dir / f"ready{port}"
        folder.mkdir()
        for n in range(rounds + 1):
            (folder / "app.yaml").write_text(json.dumps(make(port, f"sleep {0.67 * n:.2f}; cat /proc/uptime")))
            command(folder, MUSTER, "apply", "--detach", "-f", "app.yaml")
            seen = cluster.wait(lambda: (text := page(port)) != seen and text, "the new instance gets traffic", 120, every=0.02)
            with open("/proc/uptime") as uptime:
                waits.append(float(uptime.read().split()[0]) - float(seen.split()[0]))
            cluster.wait(lambda: not c.get("/v2/deployments"), "the old instance ends", 120, every=0.1)
        delete_group(c, folder.name)
        del waits[0]  # the first version also waits for the reload that opens its public port
        table.row(f"ready until traffic, default check of {kind}", f"{statistics.median(waits):.2f} s", "< 0.5 s", f"the longest of {rounds}: {max(waits):.2f} s")


def run(table, quick):
    with cluster.Cluster(["--services", "--gateway"]) as c:
        os.environ["MUSTER_URL"] = f"http://127.0.0.1:{c.api}"
        beside_compose(table, c, 1 if quick else 3)
        ready_to_traffic(table, c, 1 if quick else 5)
        trace((c.dir / "local.log").read_text(errors="replace"))


def shop(table, quick):
    def releases(reader):
        shop_story.set_up(reader)
        reader.follow("secret set")
        customer, took = shop_story.Customer(reader.three[1].ip), []
        customer.start()
        for n in range(1 if quick else 3):
            reader.shell(f"echo '# {n}' >> web.py && git commit -qam Change")
            begun = stamp("the release begins")
            reader.shell("muster apply -f .")
            took.append(stamp("the command has ended") - begun)
        customer.over.set()
        customer.join()
        table.row("a release of the shop, with its watch of 2 s", f"{statistics.median(took):.2f} s", "< 12 s", f"{len(customer.failures)} failed orders, {len(customer.orders)} taken")
        trace("".join(log.read_text(errors="replace") for host in reader.three for log in host.dir.glob("*.log")))
    shop_story.the_shop_stays_open(releases)
