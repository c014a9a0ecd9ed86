"""Test the access rules of every route on every port. The test reads the routes from the logs of the processes, so it also covers new routes."""
import base64
import contextlib
import http.client
import json
import pathlib
import re
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, main, request, wait

OPEN, READ, CHANGE, MEMBERS = "open", "read", "change", "members"
FRAMEWORKS = "frameworks"  # the master decides by the roles in the call: frameworks.py tests it
# For each value of enum mu_action: the kind of permission that its routes need.
REALMS = {1: OPEN, 2: READ, 3: CHANGE, 4: READ, 5: CHANGE, 6: READ, 7: READ, 8: READ, 9: CHANGE, 10: READ, 11: READ, 12: READ, 13: MEMBERS, 14: MEMBERS, 16: FRAMEWORKS,
          22: READ, 24: READ, 26: CHANGE, 56: CHANGE}
TICKET = "/api/v1/secrets-ticket"  # only the answer to the agent's own question is welcome there
# No person may use these. The second and the last are for the agent's own master, and the third for an agent with the ticket of a move.
FOR_NO_PERSON = {TICKET, "/muster/folder-orders", "/muster/folder-uploads", "/muster/volume-steps", "/muster/volume-data", "/muster/log-search"}
FOR_NO_PERSON |= {"/muster/people/welcome", "/muster/people/approve", "/muster/people/password"}  # these need an invitation, or a user of `muster user add`
FOR_NO_PERSON |= {"/muster/supplies/agent", "/muster/floating/agent", "/muster/volume-extracts/no-such-thing"}  # only the leader asks
STRICTER = {*FOR_NO_PERSON, "/muster/rebalance", "/muster/tokens", "/muster/tokens/no-such-thing"}  # their handlers ask for more than the action of the route
USERS = "agent a-secret\nops o-secret\nreader r-secret\n"
NOBODY = {"principals": {"type": "NONE"}}
ANY = {"type": "ANY"}


def only(*names):
    return {"principals": {"values": list(names)}}


def rules(key, what, *names):
    return {key: [{**only(*names), what: ANY}, {**NOBODY, what: ANY}]}


ACLS = {**rules("change_apps", "apps", "ops"), **rules("change_cluster", "cluster", "ops"), **rules("register_agents", "agents", "agent", "ops"),
        **rules("register_masters", "masters", "ops"), **rules("launch_nested_container_sessions_under_parent_with_user", "users", "ops")}


def basic(name, secret):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{secret}".encode()).decode()}


@contextlib.contextmanager
def files(**texts):
    """Files that only their owner can read."""
    with tempfile.TemporaryDirectory(prefix="muster-access-") as directory:
        paths = {}
        for name, text in texts.items():
            paths[name] = pathlib.Path(directory, name)
            paths[name].write_text(text)
            paths[name].chmod(0o600)
        yield paths


@contextlib.contextmanager
def signed_in(name, secret):
    cluster.HEADERS = basic(name, secret)
    try:
        yield
    finally:
        cluster.HEADERS = {}


@contextlib.contextmanager
def closed_cluster(flags=(), **kw):
    """A master and an agent that ask everybody to sign in."""
    with files(users=USERS, agent="agent a-secret", acls=json.dumps(ACLS)) as f, signed_in("ops", "o-secret"):
        common = ["--authenticate_http_readonly", "--authenticate_http_readwrite", f"--acls={f['acls']}", "--logging_level=TRACE"]
        with Cluster(two_processes=True, docker="", flags=[f"--credentials={f['users']}", "--authenticate_agents", *common, *flags],
                     agent_flags=[f"--http_credentials={f['users']}", f"--credential=file://{f['agent']}", *common], **kw) as c:
            yield c


def routes(c):
    """(port, method, path, action) of all routes."""
    ports = {"master": c.port, "marathon": c.api, "agent": c.agent_port}
    text = "".join(p.log.read_text(errors="replace") for p in c.processes)
    found = re.findall(r"listener=(\w+) method=(\w+) pattern=(\S+) action=(\d+)", text)
    # Fill the patterns with a name that does not exist, so that an allowed request changes nothing. The name has no slash, so it also fits the patterns for task ids.
    return [(ports[listener], method, re.sub(r"\{[^}]*\}", "no-such-thing", pattern), int(action)) for listener, method, pattern, action in found]


def status_of(port, method, path, headers):
    """The status only, because some answers never end."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request(method, path, headers=headers)
        return connection.getresponse().status
    finally:
        connection.close()


def every_route_enforces_the_access_rule_of_its_action():
    with closed_cluster() as c:
        table = routes(c)
        for port in c.port, c.api, c.agent_port:
            check(sum(row[0] == port for row in table) > 10, "the log shows the routes of each port", port, len(table))
        wrong = []
        for port, method, path, action in table:
            if method == "OPTIONS":  # browsers send OPTIONS without credentials
                continue
            realm = REALMS[action]
            # Muster does not count repetitions of one wrong secret as password guessing, so it does not block this client.
            for who, headers in ("nobody", {}), ("a wrong password", basic("ops", "wrong")):
                status = status_of(port, method, path, headers)
                if (status == 401) != (realm != OPEN):
                    wrong.append((who, port, method, path, realm, status))
            status = status_of(port, method, path, basic("reader", "r-secret"))
            # ACLS allows a reader only to read, so routes that need CHANGE or MEMBERS must answer 403. The routes that serve other masters (MEMBERS) are tested
            # on the master only, because an agent has none.
            if (status == 403) != (realm in (CHANGE, MEMBERS) or path in STRICTER) or status == 401:
                wrong.append(("reader", port, method, path, realm, status))
        check(not wrong, f"{len(wrong)} answers do not match the access rule of their route", *wrong[:20])
        # Test the operator last, because one of the operator's requests makes the master resign.
        for port, method, path, action in table:
            status = status_of(port, method, path, basic("ops", "o-secret"))
            if status == 401 or (status == 403) != (path in FOR_NO_PERSON):
                wrong.append(("ops", port, method, path, action, status))
        check(not wrong, f"{len(wrong)} requests of the operator are refused", *wrong[:20])
        print(f"     {len(table)} routes")


def an_app_runs_and_the_audit_log_names_the_principal():
    with closed_cluster() as c:
        c.accepted("POST", "/v2/apps", {"id": "/a", "cmd": "echo hello; sleep 1000", "cpus": 0.1, "mem": 32})
        task = c.wait_running("a", 1)[0]["id"]
        # The master asks the agent through a channel, which the agent opens with its credential.

        def output():
            status, _, value = request(c.api, "GET", f"/muster/tasks/{task}/output?stream=stdout")
            return status == 200 and "hello" in str(value)
        wait(output, "the output of the task comes through the master")
        wait(lambda: c.get("/muster/nodes")["nodes"][0]["disks"], "so does the use of the disks")
        status, _, value = request(c.api, "DELETE", "/v2/apps/a", headers=basic("reader", "r-secret"))
        check(status == 403 and "change_apps" in str(value), "a reader cannot delete the app", status, value)
        log = c.processes[0].log.read_text(errors="replace")
        check(re.search(r"audit.*principal=ops method=POST path=/v2/apps from=127.0.0.1:\d+ status=201", log), "the audit log names the principal that created the app")
        check(re.search(r"audit.*principal=reader.*status=403|audit.*method=DELETE path=/v2/apps/a .*status=403", log), "the audit log records the refused request")
        check(not re.search("[aor]-secret", log), "the log has no secret")


def only_a_principal_over_its_rate_limit_is_refused():
    limits = {"limits": [{"principal": "reader", "qps": 0.001, "capacity": 3}, {"principal": "agent", "qps": 0.001, "capacity": 1}]}
    with closed_cluster([f"--rate_limits={json.dumps(limits)}"]) as c:
        reader = basic("reader", "r-secret")
        answers = [request(c.api, "GET", "/v2/apps", headers=reader) for _ in range(5)]
        check([a[0] for a in answers] == [200] * 3 + [429] * 2, "the reader gets what the limit allows", answers)
        _, headers, value = answers[-1]
        check(0 < int(headers["Retry-After"]) <= 1000 and "--rate_limits allows reader" in value["message"], "the answer says when to try again", headers, value)
        check(request(c.port, "GET", "/health", headers=reader)[0] == 200, "health checks have no limit")
        # The operator has no limit, and the agent's messages do not count against the agent's limit.
        c.accepted("POST", "/v2/apps", {"id": "/a", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32})
        c.wait_running("a", 1)
        status, _, metrics = request(c.port, "GET", "/metrics/snapshot")
        check(status == 200 and metrics["http/refused/rate"] == 2, "a metric counts the refused requests", status, metrics)


def an_agent_without_credentials_cannot_register():
    with files(users=USERS) as f:
        c = Cluster(two_processes=True, docker="", flags=[f"--credentials={f['users']}", "--authenticate_agents", "--open_cluster"])
        master = c.processes[0].log
        refusal = "method=POST path=/api/v1/agent-link"
        c.wait_ready = lambda: wait(lambda: re.search(f"audit.*{refusal}.*status=401", master.read_text(errors="replace")), "the master refuses the agent")
        with c:
            status, _, state = request(c.port, "GET", "/state")
            check(status == 200 and state["activated_slaves"] == 0, "the agent is not registered", status, state)


def a_process_without_authentication_logs_how_to_turn_it_on():
    for role in "master", "agent":
        with tempfile.TemporaryDirectory() as d:
            # The last flag ends the process before it opens a port to everybody.
            done = subprocess.run([cluster.MUSTER, role, "--open_cluster", f"--work_dir={d}", "--ssl_enabled"], capture_output=True, text=True, timeout=60)
        lines = [line for line in done.stderr.splitlines() if "everybody who reaches the ports" in line]
        check(len(lines) == 1 and "muster init" in lines[0], f"the {role} warns once that its ports need no password", done.stderr)
        check("listening" not in done.stderr, "the process ended before it opened a port", done.stderr)


def mistakes_in_files_stop_the_start_and_show_no_secret():
    rule = '{"view_apps": [],\n "view_task": []}'
    with files(good="ann hidden\n", double="ann hidden\nann hidden2\n", short="hidden", rule=rule) as f:
        cases = {
            f"--credentials={f['double']}": f"--credentials: file '{f['double']}': line 2: this principal has a secret already",
            f"--credentials=file://{f['double']}": f"--credentials: file '{f['double']}': line 2: ",
            "--credentials=/no/such/file": "--credentials: file '/no/such/file': ",
            f"--credential={f['short']}": "line 1: a principal without a secret",
            f"--jwt_secret_key={f['short']}": "shorter than 32 characters",
            f"--acls={f['rule']}": f"--acls: file '{f['rule']}': line 2 column 2: unknown action 'view_task', did you mean 'view_tasks'?",
            "--http_credentials=hidden": "--http_credentials: neither the path of a file",
            "--authenticate_http_readonly": "name a file with credentials in --credentials",
            "--ssl_require_client_cert": "--ssl_require_client_cert needs --ssl_cert_file",
        }
        for flag, text in cases.items():
            done = subprocess.run([cluster.MUSTER, "master", "--registry=in_memory", "--port=0", "--marathon_port=0", flag], capture_output=True, text=True, timeout=60)
            check(done.returncode == 1 and text in done.stderr and "hidden" not in done.stderr, f"{flag} is refused", done.returncode, done.stderr)


def marathons_http_credentials_flag_protects_both_ports():
    with signed_in("joe", "pass:word"):
        with Cluster(docker="", flags=["--http_credentials=joe:pass:word", "--http_realm=Our cluster"]) as c:
            for port in c.port, c.api:
                status, headers, _ = request(port, "GET", "/muster/status", headers={"Authorization": ""})
                check(status == 401, "a request without credentials gets 401", port, status)
            check(headers.get("WWW-Authenticate") == 'Basic realm="Our cluster"', "WWW-Authenticate has the realm of --http_realm", headers)
            check(request(c.port, "GET", "/muster/history-rows", headers={"Authorization": ""})[0] == 401, "the masters' route is no way around the sign-in")


def a_session_survives_a_restart_of_the_master():
    with closed_cluster() as c:
        def post(secret, port=c.api, **headers):
            return request(port, "POST", "/muster/session", {"principal": "reader", "secret": secret}, {"Authorization": "", **headers})
        status, headers, _ = post("wrong")
        check(status == 403 and "Set-Cookie" not in headers, "a wrong password gives no session", status, headers)
        status, headers, value = post("r-secret")
        check((status, value) == (200, {"principal": "reader"}), "the reader signs in", status, value)
        session, _, attributes = headers["Set-Cookie"].partition("; ")
        check(attributes == "Path=/; Max-Age=43200; HttpOnly; SameSite=Strict", "the cookie has a lifetime, HttpOnly and SameSite=Strict", attributes)
        check(post("r-secret", Origin="https://x")[0] == 403, "a page of another site cannot sign in")
        status, headers, _ = post("r-secret", Origin="https://x", Host="x")
        check(status == 200 and headers["Set-Cookie"].endswith("; Secure"), "a page served over TLS gets a cookie that is sent over TLS only", status, headers)
        c.processes[0].stop()
        c.processes[0].start()
        c.wait_ready()
        for port in c.port, c.api:
            status, value = ask_as(port, "GET", session)
            check((status, value) == (200, {"principal": "reader"}), "the session is valid on both ports after the restart", status, value)
        check(ask_as(c.api, "GET", session + "x")[0] == 401, "a changed session is refused")


def ask_as(port, method, cookie):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request(method, "/muster/session", headers={"Cookie": cookie})
        answer = connection.getresponse()
        text = answer.read()
        return answer.status, json.loads(text) if answer.status == 200 else text
    finally:
        connection.close()


if __name__ == "__main__":
    main(every_route_enforces_the_access_rule_of_its_action, an_app_runs_and_the_audit_log_names_the_principal, only_a_principal_over_its_rate_limit_is_refused,
         an_agent_without_credentials_cannot_register,
         a_session_survives_a_restart_of_the_master, a_process_without_authentication_logs_how_to_turn_it_on, mistakes_in_files_stop_the_start_and_show_no_secret,
         marathons_http_credentials_flag_protects_both_ports)
