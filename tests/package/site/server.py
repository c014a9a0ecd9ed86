"""Answers with its version and the time of its start, and keeps connections alive. /via/NAME:PORT asks another service. Muster does not know the port 8001.

The files /fail, /fail-most and /hang break the requests of visitors. The health check still passes."""
import http.client
import http.server
import os
import random
import signal
import threading
import time

ANSWER = f"{open('/version').read()} {time.time()}".encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = 200, ANSWER
        if self.client_address[0] != "127.0.0.1":
            while os.path.exists("/hang"):
                time.sleep(1)
            if os.path.exists("/fail") or (os.path.exists("/fail-most") and random.random() < 0.8):
                status = 500
        if self.path == "/slow":
            time.sleep(0.3)
        if self.path.startswith("/via/"):
            other = http.client.HTTPConnection(self.path.removeprefix("/via/"), timeout=10)
            try:
                other.request(self.command, "/")
                answer = other.getresponse()
                status, body = answer.status, answer.read()
            except (OSError, http.client.HTTPException) as error:
                status, body = 500, repr(error).encode()
            other.close()
        self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    do_POST = do_GET


class Server(http.server.socketserver.ThreadingTCPServer):
    allow_reuse_address, request_queue_size = True, 128

    def handle_error(self, *_):
        pass  # HAProxy resets the connections that it needs no more


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
threading.Thread(target=Server(("", 8001), Handler).serve_forever, args=(60,)).start()
Server(("", 8000), Handler).serve_forever(60)
