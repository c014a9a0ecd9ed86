"""Schedulers with the driver library in a cluster that demands authentication: sign-in, ACLs, rate limits and TLS apply to them too."""
import contextlib
import json
import ssl
import tempfile

import libprocess
from access import ANY, NOBODY, files, only, signed_in
from authority import Authority, secure
from cluster import Cluster, check, main, wait
from v0_conversations import EXECUTOR
from v0_drivers import framework, frameworks, logged, metric, status_of, wait_in_book
from v0_messages import encode
from v0_scheduler import AUTHENTICATEE, Driver

PASSED, FAILED = "AuthenticationCompletedMessage", "AuthenticationFailedMessage"
USERS = "ops o-secret\njoe j-secret\nann a-secret\n"


@contextlib.contextmanager
def closed(*flags, **kw):
    """A cluster in which users must sign in to change anything. It has no flag for the authentication of frameworks."""
    with files(users=USERS) as f, signed_in("ops", "o-secret"):
        with Cluster(docker=False, flags=[f"--credentials={f['users']}", "--authenticate_http_readwrite", "--no-authenticate_http_readonly", *flags], **kw) as c:
            yield c


@contextlib.contextmanager
def joe(c, **more):
    with Driver(c.port, **more) as d:
        check(d.sign_in("joe", "j-secret") == PASSED, "a sign-in with the right secret succeeds")
        yield d


def only_a_driver_with_the_right_secret_registers():
    with closed() as c:
        with Driver(c.port, principal="joe") as d:
            check(d.register() == f"Framework at 127.0.0.1:{d.process.port} is not authenticated", "a principal without a sign-in cannot register", d.error)
        with Driver(c.port) as d:
            for name, secret in ("joe", "a-secret"), ("nobody", "-"):
                check(d.sign_in(name, secret) == FAILED, "a wrong secret fails", name)
            logged(c, "principal=nobody")
            check("not authenticated" in d.register(), "a driver cannot register after a failed sign-in", d.error)
        with joe(c, principal="ann") as d:
            check("does not match" in d.register(), "a driver cannot take another principal", d.error)
        with joe(c) as d, joe(c) as e:
            check(d.challenge != e.challenge, "each challenge is new")
            check(d.register() is None and framework(c, d)["principal"] == "joe", "the framework gets the principal", d.error)
            check(list(frameworks(c)) == [d.info["id"]["value"]], "the refused drivers have left no framework behind")
            with Driver(c.port, id=d.info["id"]) as thief:
                thief.sign_in("ann", "a-secret")
                check("principal" in thief.register(), "another principal cannot take over", thief.error)
            # An agent cannot know which driver has signed in, so the data goes through the master.
            d.launch("custom", executor=EXECUTOR)
            d.state("custom", "TASK_RUNNING")
            (agent, address), = d.agent_addresses.items()
            check(address == "", "the offer has no address of the agent", address)
            d.send_data({"value": agent}, "echo", b"hello")
            back = d.until(lambda: next((m for m in d.seen if m.kind == "ExecutorToFrameworkMessage"), None), "the echo")
            check((back.sender, back.body["data"], d.error) == (d.master, b"hello", None), "the executor's answer comes through the master", back)
        with Driver(c.port, ip="127.0.0.9") as d:
            results = [d.sign_in("ann", f"guess {n}") for n in range(20)]
            check(results[0] == FAILED and "AuthenticationErrorMessage" in results and PASSED not in results, "guesses are slowed down", results)


def a_driver_loses_its_link_when_its_password_changes():
    with closed() as c, joe(c) as d, Driver(c.port) as kept:
        check(kept.sign_in("ann", "a-secret") == PASSED and kept.register() is None and d.register() is None, "both drivers register", d.error, kept.error)
        with open(next(arg for arg in c.processes[0].args if arg.startswith("--credentials=")).split("=")[1], "w") as file:
            file.write(USERS.replace("j-secret", "fresh"))
        d.until(lambda: d.error, "an error")
        check("not valid any more" in d.error, "the error names the reason", d.error)
        kept.launch("still")
        kept.state("still", "TASK_RUNNING")
        with Driver(c.port) as again:
            check(again.sign_in("joe", "fresh") == PASSED and again.register() is None, "the new password works", again.error)


def a_message_that_only_claims_a_drivers_address_is_dropped():
    with closed() as c, joe(c) as d, Driver(c.port, ip="127.0.0.2") as far, Driver(c.port) as near:
        d.register()
        ids = {"framework_id": d.info["id"]}
        calls = [{**ids, "type": "TEARDOWN"}, {**ids, "type": "SUBSCRIBE", "subscribe": {"framework_info": d.info}},
                 {"type": "SUBSCRIBE", "subscribe": {"framework_info": {"user": "root", "name": "stranger"}}}]
        dropped = metric(c, "v0/messages_dropped")
        for stranger in far, near:
            for call in calls:
                stranger.process.send(d.master, "Call", call, sender=d.process.address)
        wait(lambda: metric(c, "v0/messages_dropped") == dropped + 6, "the master drops all messages")
        d.catch_up()
        check(d.error is None and list(frameworks(c)) == [d.info["id"]["value"]] and framework(c, d)["active"], "the framework stays active and gets no error", d.error)
        check(d.process.address not in c.processes[0].log.read_text(), "the log does not contain the driver's address")

        # A sign-in is valid only for messages from the IP address that has signed in.
        with joe(c) as e:
            far.process.send(e.master, "Call", calls[2], sender=e.process.address)
            check("not authenticated" in e.until(lambda: e.error, "an error"), "a sign-in is not valid for another IP address", e.error)


def acls_and_rate_limits_apply_to_drivers():
    acls = {"register_frameworks": [{**only("joe"), "roles": {"values": ["batch"]}}, {**NOBODY, "roles": ANY}, {"principals": ANY, "roles": {"type": "NONE"}}],
            "run_tasks": [{**only("joe"), "users": {"type": "NONE"}}]}
    rates = {"limits": [{"principal": "joe", "qps": 100, "capacity": 1}]}
    with closed(f"--acls={json.dumps(acls)}", f"--rate_limits={json.dumps(rates)}") as c:
        with joe(c, role="web") as d:
            check(d.register() == "Not authorized to register framework in role 'web'", "the role is refused", d.error)
        with joe(c, role="batch") as d:
            check(d.register() is None, "the other role is allowed", d.error)
            d.launch("forbidden")
            d.state("forbidden", "TASK_ERROR")
            # Drivers never repeat a call, so calls over the limit wait.
            names = [f"unknown-{n}" for n in range(30)]
            calls = [encode("Call", {"framework_id": d.info["id"], "type": "KILL", "kill": {"task_id": {"value": name}}}) for name in names]
            connection, = d.process.links.values()
            connection.sendall(b"".join(libprocess.request(d.process.address, d.master, "Call", call) for call in calls))
            d.state(names[-1], "TASK_LOST")
            check(list(d.states)[1:] == names, "all calls over the limit are handled in their order", list(d.states))
            logged(c, "some are delayed because of --rate_limits")


def a_restarted_master_asks_a_driver_to_sign_in_again():
    with closed("--driver_reregister_timeout=100ms", "--no-authenticate_agents", two_processes=True) as c, joe(c) as d:
        d.register()
        wait_in_book(c, d.info["id"]["value"])
        c.processes[0].kill()
        c.processes[0].start()
        check(d.until(lambda: d.error, "an error").startswith("Framework disconnected"), "the driver learns of the restart", d.error)
        check(not frameworks(c), "the file of drivers restores no framework without a sign-in")


def without_credentials_a_sign_in_succeeds_unless_authenticate_is_set():
    with Cluster(docker=False) as c, joe(c) as d:
        check(d.register() is None, "the driver registers", d.error)
    with Cluster(docker=False, flags=["--authenticate"]) as c, Driver(c.port) as d:
        check(d.sign_in("joe", "j-secret") == FAILED and "not authenticated" in d.register(), "--authenticate without --credentials refuses all drivers", d.error)


def the_master_limits_its_connections_to_unauthenticated_drivers():
    with closed() as c, Driver(c.port) as d:
        helper = d.process.address_of(AUTHENTICATEE)
        for _ in range(200):
            d.process.send(d.master, "AuthenticateMessage", {"pid": d.process.address}, sender=helper)
        wait(lambda: metric(c, "v0/messages_received") == 200, "the master has all messages")
        check(metric(c, "master/messages_authenticate") == 200, "the master counts the sign-in requests")
        check(metric(c, "v0/messages_dropped") >= 1, "the master drops some of the sign-in requests")
        logged(c, "too many drivers of this host register at this moment")


def with_tls_both_directions_are_encrypted():
    with tempfile.TemporaryDirectory(prefix="muster-v0-") as place:
        ours, foreign = Authority(f"{place}/ours"), Authority(f"{place}/foreign", "Another CA")

        def settings(authority):
            server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            server.load_cert_chain(authority.dir / "node.pem", authority.dir / "node.key")
            return server, ours.client()
        with secure(ours.client()), closed(*ours.flags()) as c:
            with joe(c, tls=settings(ours)) as d:
                d.register()
                d.launch("secret")
                d.state("secret", "TASK_RUNNING")
            with Driver(c.port, tls=settings(foreign)) as d:
                d.process.send(d.master, "AuthenticateMessage", {"pid": d.process.address}, sender=d.process.address_of(AUTHENTICATEE))
                logged(c, f"driver=127.0.0.1:{d.process.port}")
                check(d.process.inbox.empty(), "a driver with a foreign certificate gets nothing")
            with secure(None):
                check(status_of(c.port, libprocess.request("s@127.0.0.1:1", d.master, "Call", b"")) == 400, "the port takes no plain messages")


if __name__ == "__main__":
    main(only_a_driver_with_the_right_secret_registers, a_message_that_only_claims_a_drivers_address_is_dropped, acls_and_rate_limits_apply_to_drivers,
         a_restarted_master_asks_a_driver_to_sign_in_again, without_credentials_a_sign_in_succeeds_unless_authenticate_is_set,
         a_driver_loses_its_link_when_its_password_changes, the_master_limits_its_connections_to_unauthenticated_drivers,
         with_tls_both_directions_are_encrypted)
