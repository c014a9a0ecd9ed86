"""Users and tokens for tests. The functions act as the administrator of cluster.HEADERS, unless they get other headers in `by`."""
from cluster import check, request, wait

CLOSED = ["--authenticate_agents", "--authenticate_http_readonly", "--authenticate_http_readwrite"]
STRANGER = {"Authorization": ""}
PASSWORD = "a long and secret password"


def bearer(secret):
    return {"Authorization": f"Bearer {secret}"}


def expect(want, port, method, path, body=None, by=None):
    status, _, value = request(port, method, path, body, by)
    check(status == want, f"{method} {path} gets {want}", body, status, value)
    return value


def wait_loaded(port):
    wait(lambda: request(port, "GET", "/muster/users")[0] == 200, "the leader has loaded the users")


def token(port, name, role, by=None, **more):
    """The secret of a new token."""
    return expect(201, port, "POST", "/muster/tokens", {"name": name, "role": role, **more}, by)["secret"]


def session(port, name, password=PASSWORD):
    """The value of the page's cookie."""
    status, headers, value = request(port, "POST", "/muster/session", {"principal": name, "secret": password}, STRANGER)
    check(status == 200, f"{name} signs in", status, value)
    return headers["Set-Cookie"].split(";")[0].split("=")[1]


def invitation(answer):
    return {"invitation": answer["link"].rsplit("/", 1)[1], "password": PASSWORD}


def user(port, name, role, **rights):
    """The headers of a new user, who has chosen a password and signed in."""
    added = expect(201, port, "POST", "/muster/users", {"name": name, "role": role, **rights})
    expect(200, port, "POST", "/muster/people/welcome", invitation(added), STRANGER)
    return bearer(session(port, name))
