import threading

from differential_kit import HOST
from private_kit import UDP, Place
from services_kit import serve_other_names

SERVER = r"""
RUN mkdir -p /srv/cgi-bin && printf '#!/bin/sh\necho; echo $REMOTE_ADDR' > /srv/cgi-bin/peer && chmod +x /srv/cgi-bin/peer
RUN printf '#!/bin/sh\ncd /srv; echo $1 > name; nc -ll -p 81 -e wc -c & httpd -p 84; httpd -p 0.0.0.0:80; exec ready $1' > /bin/serve && chmod +x /bin/serve
"""


def run(p):
    p.image("probe-server", SERVER)
    p.up()
    p.wait_ready("server", "resolver")
    pid = p.pid_of("resolver")
    names = Place("resolver", f"/proc/{pid}/ns/net", None).socket(UDP)
    names.bind(("0.0.0.0", 53))
    threading.Thread(target=serve_other_names, args=(names,), daemon=True).start()
    p.wait("replicas.ready", 2)
    p.say("_go", "")
    p.wait_ready("client")
    p.say("visitor.address", p.visit("curl", "-s", f"{HOST}:8201/cgi-bin/peer"))
    p.say("visitor.closed", p.visit("curl", "-s", "-w", "%{exitcode}", f"{HOST}:8202"))
    p.up(file="guests.yaml", name="connections-guests")
    p.wait_ready("by-name", "by-project")
