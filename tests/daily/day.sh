#!/bin/bash
# Run in a copy of shop/. COMPOSE is the command, and ENTER the same with the right to enter containers.
# shellcheck disable=SC2016 # the containers expand these variables
set -euo pipefail

compose() {
    local words
    case $1 in
        exec | cp) read -ra words <<<"$ENTER" ;;
        *) read -ra words <<<"$COMPOSE" ;;
    esac
    "${words[@]}" "$@"
}
# Print the command, its output through the filter, and its exit status.
through() {
    local filter=$1 status=0
    shift
    echo "\$ $*"
    echo "\$ $*" >&2
    compose "$@" | "$filter" || status=$?
    echo "-> $status"
}
hide() { cat >&2; }
shape() { sed -E 's/^([a-z]+)[-.][0-9a-f]+ +\|/\1 |/; s/[0-9-]{10}T[0-9:.]+Z/TIME/' | sort; }
names() { tar t | sort; }
see() { through cat "$@"; }
list() { through sort "$@"; }
act() { through hide "$@"; }
await() {
    local text=$1
    shift
    for _ in $(seq 600); do
        if "$@" 2>/dev/null | grep "$text" >/dev/null; then
            echo "there is: $text"
            return
        fi
        sleep 0.1
    done
    exit 1
}
page() { await "$1" busybox wget -qO- http://127.0.0.1:8400/; }
states() { list ps -a --format '{{.Service}} {{.State}}'; }

echo "# before the first start"
see config -q
list config --services
list --profile tools config --services
see config --profiles
see config --volumes
list config --images
list ps -q
act down
act up --no-such-flag
act up -d nobody
act exec web true
act pull --ignore-buildable web
act build -q

echo "# start"
act up -d db
states
act up -d
page "v1 hello override"
(cd web && states)
(cd / && list -p shop ps --services)
see ls -q --filter name=shop
await db-two compose logs db
await v1 compose logs web
through shape logs
through shape logs -t --since 1h db
see logs --no-log-prefix --tail 1 web
see logs --until 1h
see logs nobody

echo "# commands"
echo tea | see exec -T db sh -c 'cat > /data/orders; exit 3'
see exec -u 1000 -w /tmp -e A=b web sh -c 'echo "$(id -u) $PWD $A $GREETING"'
see run --rm tool
see run --rm -u 1000 -w /tmp -e GREETING=hi --entrypoint 'sh -c' web 'echo "$(id -u) $PWD $GREETING $STAGE"; wget -qO- http://db/orders; exit 7'
seq 200000 | gzip >dump.gz
compose run --rm -T --no-deps db cat <dump.gz >back.gz
cmp back.gz dump.gz

echo "# files"
mkdir -p in/deep
echo one >in/deep/file
chmod 640 in/deep/file
ln -s deep/file in/link
act cp in db:/data
act cp in/. db:/tmp
act cp dump.gz db:/data/in/copy.gz
tar c -C in deep | act cp - db:/data
see exec db sh -c 'find /data /tmp | sort; stat -c %a /tmp/deep/file'
act cp db:/data/in out
act cp -L db:/data/in/link out/followed
cmp out/copy.gz dump.gz
find out -printf '%p %y %m\n' | sort
through names cp db:/data/deep -
act cp db:/missing out
act cp dump.gz db:/missing/

echo "# a new version"
sed -i s/v1/v2/ web/Dockerfile
echo GREETING=moin >.env
act up -d --build
page "v2 moin override"
act restart web
act stop web
states
list ps --services --status exited
act start
page "v2 moin override"

echo "# the data stays, until it is removed"
act down
states
see ls -q --filter name=shop
act up --wait db
see exec db cat /data/orders
act down --volumes
see ls -aq --filter name=shop
see run --rm db ls /data
act down -v
