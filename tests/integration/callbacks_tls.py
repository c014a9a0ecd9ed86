"""Event callbacks to a server that has a CA of its own and asks for a client certificate."""
import http.server
import ssl
import subprocess
import tempfile
import threading

import cluster
from authority import Authority
from cluster import Cluster, check, wait


def only_the_endpoints_get_the_certificate():
    seen = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            seen.append((self.path, self.connection.getpeercert()["subject"][0][0][1]))
            self.send_response(204)
            self.end_headers()

    with tempfile.TemporaryDirectory() as tmp, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as server:
        ca = Authority(f"{tmp}/ca")
        ca.issue("leader")
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=ca.ca)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(ca.dir / "node.pem", ca.dir / "node.key")
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"https://127.0.0.1:{server.server_port}"
        with Cluster(["--event_subscriber=http_callback", f"--http_endpoints={url}/flag", f"--http_event_ca_file={ca.ca}",
                      f"--http_event_cert_file={ca.dir}/leader.pem", f"--http_event_key_file={ca.dir}/leader.key"]) as c:
            c.accepted("POST", f"/v2/eventSubscriptions?callbackUrl={url}/client")
            wait(lambda: seen, "an event arrives")
            wait(lambda: f"{url}/client: " in c.processes[0].log.read_text(), "the subscription's request fails")
        server.shutdown()
    check(set(seen) == {("/flag", "leader")}, "only the endpoint got events, from the owner of the certificate", seen)


def files_that_would_have_no_effect_are_refused():
    on = "--event_subscriber=http_callback"
    for flags, words in [([on, "--http_endpoints=https://127.0.0.1:1", "--http_event_cert_file=a"], "together"),
                         ([on, "--http_endpoints=http://127.0.0.1:1", "--http_event_ca_file=a"], "all begin with https://"),
                         (["--http_endpoints=https://127.0.0.1:1", "--http_event_ca_file=a"], f"need {on}")]:
        with tempfile.TemporaryDirectory() as tmp:
            done = subprocess.run([cluster.MUSTER, "local", f"--work_dir={tmp}", *flags], capture_output=True, text=True, timeout=60)
        check(done.returncode != 0 and words in done.stderr, "the flags are refused", flags, done.stderr)


if __name__ == "__main__":
    cluster.main(only_the_endpoints_get_the_certificate, files_that_would_have_no_effect_are_refused)
