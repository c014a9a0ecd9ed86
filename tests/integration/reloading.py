"""Masters and agents read their credentials and rules again when the files change."""
import http.client
import json

from access import basic, signed_in
from cluster import check, connect, main, request, wait
from visibility import ANY, TEAMS, USERS, app, company, rule


def path_of(c, flag):
    return next(arg for arg in c.cluster.processes[0].args if arg.startswith(f"--{flag}=")).split("=", 1)[1]


def write(c, flag, text, line="the changed file is in use"):
    """Change a file of both processes in place, and wait until both have logged the line."""
    before = [p.log.read_text().count(line) for p in c.cluster.processes]
    with open(path_of(c, flag), "w") as file:
        file.write(text)
    for p, count in zip(c.cluster.processes, before):
        wait(lambda: p.log.read_text().count(line) > count, f"{p.log.name} says {line!r}")


def stream(port, path, headers, status=200):
    s = connect(port)
    s.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n".encode() + "".join(f"{k}: {v}\r\n" for k, v in headers.items()).encode() + b"\r\n")
    head = s.recv(65536)
    check(head.startswith(f"HTTP/1.1 {status}".encode()), f"{path} begins a stream", head)
    return s


def streams(c, name):
    """Events, followed output and a terminal, at the master and at the agent."""
    who, task = basic(name, f"{name}-secret"), f"/muster/tasks/{c.tasks['a']}"
    found = [stream(c.cluster.api, "/v2/events", {"Accept": "text/event-stream", **who})]
    for port in c.cluster.api, c.cluster.agent_port:
        found.append(stream(port, f"{task}/output?follow=true", who))
        found.append(stream(port, f"{task}/exec?arg=sleep&arg=1000", {"Connection": "Upgrade", "Upgrade": "muster-exec", **who}, 101))
    return found


def has_ended(s):
    s.setblocking(False)
    try:
        while s.recv(65536):
            pass
    except BlockingIOError:
        return False
    except ConnectionError:
        pass
    return True


def only_these_end(ended, kept):
    wait(lambda: all(has_ended(s) for s in ended), "the streams end")
    check(not any(has_ended(s) for s in kept), "the streams of other users go on")
    for s in (*ended, *kept):  # a process that stops waits for its clients to close
        s.close()


def statuses(c, name, secret):
    return {request(port, "GET", "/state", headers=basic(name, secret))[0] for port in (c.cluster.port, c.cluster.agent_port)}


def a_changed_password_ends_only_the_sessions_and_streams_of_its_user():
    with company() as c:
        ann, ops = streams(c, "ann"), streams(c, "ops")
        cookie = {"Cookie": request(c.cluster.api, "POST", "/muster/session", {"principal": "ben", "secret": "ben-secret"})[1]["Set-Cookie"].split(";")[0]}
        ben = stream(c.cluster.api, "/v2/events", {"Accept": "text/event-stream", **cookie})
        write(c, "credentials", USERS.replace("ann-secret", "fresh").replace("ben ", "#ben "))
        only_these_end([*ann, ben], ops)
        for name, secret, wanted in ("ann", "fresh", 200), ("ann", "ann-secret", 401), ("ben", "ben-secret", 401), ("#ben", "ben-secret", 401):
            check(statuses(c, name, secret) == {wanted}, f"{name} with {secret} gets {wanted}")
        ask = http.client.HTTPConnection("127.0.0.1", c.cluster.api, timeout=60)
        ask.request("GET", "/v2/apps", headers=cookie)
        check(ask.getresponse().status == 401, "the session of a removed user has ended")
        ask.close()


def changed_rules_end_only_the_streams_of_the_users_that_they_concern():
    with company() as c:
        ann, ops = streams(c, "ann"), streams(c, "ops")
        write(c, "acls", json.dumps({**TEAMS, "view_apps": [rule("ops", apps=ANY), rule("ben eva", apps="/team-a/%"), rule("ann Eva", apps="team-b/*")]}))
        only_these_end(ann, ops)
        check("team-a" not in c.ask("ann", "GET", "/v2/apps")[1] + c.ask("ann", "GET", "/state", port=c.cluster.agent_port)[1], "Ann has lost her apps")
        for p in c.cluster.processes:
            wait(lambda: "Write '/team-b/%'" in p.log.read_text() and "If you mean 'eva'" in p.log.read_text(), f"{p.log.name} says what to write")


def an_agent_comes_back_when_it_gets_its_new_password():
    with company() as c:
        agent = c.cluster.processes[1]
        write(c, "credentials", USERS.replace("agent-secret", "fresh"))
        c.cluster.accepted("POST", "/v2/apps", app("/team-a/new"))
        wait(lambda: "answered 401" in agent.log.read_text(), "the agent's log says that the master refuses it")
        with open(path_of(c, "credentials").replace("users", "agent"), "w") as file:
            file.write("agent fresh")
        c.cluster.wait_running("team-a/new", 1)
        check([t["id"] for t in c.cluster.running("team-a/web")] == [c.tasks["a"]], "the old task runs on")


def a_broken_file_keeps_the_old_settings_and_says_so():
    with company() as c:
        def problems():
            return str(c.cluster.get("/muster/status")["problems"])
        ann = streams(c, "ann")
        for flag, text in ("acls", json.dumps(TEAMS)[:-40]), ("credentials", ""):
            write(c, flag, text, "the changed file cannot be used")
        check(statuses(c, "ann", "ann-secret") == {200} and "team-b" not in c.ask("ann", "GET", "/v2/apps")[1], "the old passwords and rules hold")
        check("2 changed files" in problems(), "the status names the problem", problems())
        only_these_end([], ann)
        with open(path_of(c, "acls"), "w") as file:
            file.write(json.dumps(TEAMS))
        write(c, "credentials", USERS.replace("ops-secret", "fresh"))
        with signed_in("ops", "fresh"):
            wait(lambda: "changed file" not in problems(), "the problem is gone")


if __name__ == "__main__":
    main(a_changed_password_ends_only_the_sessions_and_streams_of_its_user, changed_rules_end_only_the_streams_of_the_users_that_they_concern,
         an_agent_comes_back_when_it_gets_its_new_password, a_broken_file_keeps_the_old_settings_and_says_so)
