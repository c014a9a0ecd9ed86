"""Each service of three projects tries each other one: at a declared and an undeclared port, by its names and by its addresses."""
from differential_kit import HOST

PROJECTS = {"strangers": ["web", "db", "api"], "strangers-guest": ["guest", "cache"], "strangers-other": ["other"]}
MEET = r"""#!/bin/sh
mkdir /tmp/www; echo $1 > /tmp/www/name; httpd -h /tmp/www -p 80; httpd -h /tmp/www -p 81
say _$1 $(ip -4 addr | awk '/inet /{sub("/.*", "", $2); if ($2 != "127.0.0.1") print $2}')
until [ -e /out/_go ]; do sleep 0.2; done
# A published port is no secret. It also shows that the hosts know all services.
[ $1 = db ] || until [ "$(timeout 5 wget -qO- %s:8701/name)" = web ]; do sleep 0.2; done
# The files set tcp_syn_retries, so the kernel ends an attempt whose packets are dropped. A timer here would also end one that only waits for the processor.
try() { for host; do for port in 80 81; do [ "$(wget -qO- $host:$port/name 2>/dev/null)" = $to ] && echo $port & done; done | sort -u; }
for full in $(cat /out/_go); do
  to=${full%%%%.*}
  say $1.$to.name $(try $to $full.muster) &
  say $1.$to.address $(try $(cat /out/_$to)) &
done
wait
exec ready $1
""" % HOST


def run(p):
    p.image("probe-strangers", f"RUN echo {MEET.encode().hex()} | xxd -r -p > /bin/meet && chmod +x /bin/meet")
    for (name, services), file in zip(PROJECTS.items(), ("compose.yaml", "guest.yaml", "other.yaml")):
        p.up(file=file, name=name)
        for service in services:
            p.wait(f"_{service}")
    p.say("_go", " ".join(f"{service}.{name}" for name, services in PROJECTS.items() for service in services))
    p.wait_ready(*sum(PROJECTS.values(), []))
