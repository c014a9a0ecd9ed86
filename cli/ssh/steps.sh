# shellcheck shell=bash
# The steps that `muster setup` and `muster upgrade` run as root on a host. remote.c sends this file and one call to bash's standard input.
# Each step can be repeated, and works with the package of 0.4.0. Results are lines "@NAME VALUE". Errors go to standard error.
set -euo pipefail
umask 022
export LC_ALL=C PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/snap/bin DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
# Muster must use this host's own cluster, and not one that root has logged in to.
unset "${!MUSTER_@}"
secure=/etc/muster/secure
staged=/var/cache/muster-setup/muster.deb
apt=(apt-get --quiet --yes --no-remove -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold)

result() { printf '\n@%s %s\n' "$1" "${2//$'\n'/$'\r'}"; } # a carriage return stands for a line break
fail() { echo "$1" >&2 && exit 1; }
runs() { systemctl is-active --quiet "$@"; }
installed_version() { dpkg-query --show --showformat='${db:Status-Status} ${Version}' "$1" 2>/dev/null | sed -n 's/^installed //p' || true; }
advertised() { sed -n 's/^ *advertise_ip *= *//p' /etc/muster/{agent,master}.conf 2>/dev/null | tail -n 1 || true; }
source_towards() { ip -o route get "$1" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p' || true; }

# A lost connection must not interrupt dpkg or a join, so their output does not go to it. The next attempt waits for them.
change() {
    local output
    trap '' HUP PIPE
    output=$(flock --close /run/muster-setup.lock "$@" 2>&1) || fail "$(tail -n 20 <<<"$output")"
}

# ---- steps that leave the system as it is ----

membership() {
    if [ ! -e $secure/host.pem ]; then
        if runs muster-master muster-agent mesos-master mesos-slave || [ -s /etc/mesos/zk ] || [ -s /etc/muster/zk ] ||
            [ -e /var/lib/muster/master/replicated_log ] || [ -e /var/lib/muster/agent/meta ]; then
            echo foreign
        else
            echo none
        fi
    elif [ -e $secure/ca.key ]; then
        echo master
    else
        echo agent
    fi
}

step_facts() {
    command -v apt-get >/dev/null || fail "It has no apt. Muster's package needs Debian or Ubuntu."
    [ -d /run/systemd/system ] || fail "It does not run systemd."
    command -v ip ss >/dev/null || fail "It lacks the package iproute2."
    [ ! -e /run/muster-setup.lock ] || flock /run/muster-setup.lock true
    local role address
    role=$(membership) address=$(advertised)
    result role "$role"
    result hostname "$(hostname)"
    result address "${address:-$(source_towards 192.0.2.1)}" # this only reads the default route
    result addresses "$address $(hostname -I)"
    result version "$(installed_version muster)"
    result zookeeper "$(installed_version zookeeper)"
    result time "$(date +%s)"
    [ ! -e $secure/host.pem ] || result ca "$(<$secure/ca.pem)"
    [ ! -e $secure/joining ] || result joining yes
    if [ ! -e $secure/joining ] && runs muster-agent && { [ "$role" = agent ] || runs muster-master; }; then
        result running yes
    fi
    if runs muster-master && [ ! -e $secure/managed ]; then
        result by_hand yes
    fi
}

step_check_ports() { # step_check_ports PORTS
    local port
    for port in $1; do
        [ -z "$(ss -Hltn "sport = $port")" ] || fail "Port $port is in use. 'ss -ltnp sport = $port' names the process."
    done
}

# A refusal proves that packets pass in both directions.
step_reach() { # step_reach ADDRESS PORTS
    local port error
    for port in $2; do
        error=$(timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$1" "$port" 2>&1) || [[ $error == *refused* ]] ||
            fail "It does not reach port $port of $1. Open the cluster's ports between the hosts, or choose another network with --address."
    done
    result source "$(source_towards "$1")"
}

step_upload() { # step_upload BYTES, with the package on standard input
    mkdir -p "${staged%/*}"
    cat >$staged
    [ "$(stat -c %s $staged)" = "$1" ] || fail "The package has not arrived whole."
    [ "$(dpkg-deb --field $staged Package)" = muster ] || fail "The file is not a package of Muster."
    local arch version
    arch=$(dpkg-deb --field $staged Architecture) version=$(dpkg-deb --field $staged Version)
    [ "$arch" = "$(dpkg --print-architecture)" ] || fail "It needs a package for $(dpkg --print-architecture), not for $arch."
    dpkg --compare-versions "$version" ge "$(installed_version muster)" || fail "It has the newer version $(installed_version muster). Downgrade with apt, host by host."
    result package "$version"
}

step_simulate() { # step_simulate PACKAGES, in which "muster" is the uploaded file
    local packages output
    read -ra packages <<<"${1/muster/$staged}"
    apt-get --quiet update >/dev/null 2>&1 || true # one broken repository need not matter, and the simulation tells
    output=$("${apt[@]}" --simulate --no-install-recommends install "${packages[@]}" 2>&1) || fail "$(tail -n 20 <<<"$output")"
}

step_discard() { rm -rf "${staged%/*}"; }

# ---- changes ----

finish_dpkg() {
    [ -z "$(dpkg --audit)$(ls /var/lib/dpkg/updates)" ] || change dpkg --force-confold --configure --pending
}

step_install() { # step_install PACKAGES
    local unwanted=()
    finish_dpkg
    [[ $1 != *zookeeper* ]] || change "${apt[@]}" --no-upgrade --no-install-recommends install zookeeper
    [[ $1 == *muster* ]] || return 0
    change "${apt[@]}" --no-upgrade --no-install-recommends install wireguard-tools # it recommends a kernel
    # apt does not see an engine from snap or from static binaries, and would add a second one.
    if command -v docker >/dev/null && ! dpkg-query --search "$(realpath "$(command -v docker)")" 2>/dev/null | grep -qv ^snapd:; then
        [ -n "$(installed_version docker.io)$(installed_version podman-docker)" ] || unwanted=(docker.io- podman-docker-)
    fi
    change "${apt[@]}" install $staged "${unwanted[@]}"
}

# A new recommendation could upgrade Docker, which would restart the tasks.
step_upgrade() {
    finish_dpkg
    change "${apt[@]}" --no-install-recommends install $staged
}

step_init() { # step_init ADDRESS NAME
    local options=()
    if [ ! -e $secure/host.pem ]; then
        options=(--one-port "--address=$1" -- "$2")
    elif [ ! -e /var/lib/muster/master/replicated_log ]; then # an interrupted attempt
        options=(--one-port "--address=$1")
    fi
    change muster init --start --timeout=5m "${options[@]}"
}

# A join binds its token to a secret claim (lib/join/join_tokens.h). Doing that in advance makes the token worthless to anybody else:
# on the command line of 0.4.0, which takes it nowhere else, and after an interruption.
step_claim() {
    if [ ! -e $secure/host.pem ] && [ ! -e $secure/joining ]; then
        mkdir -p $secure
        (umask 077 && od -An -v -N 20 -tx1 /dev/urandom | tr -d ' \n' >$secure/joining.new)
        sync $secure/joining.new
        mv $secure/joining.new $secure/joining
    fi
    [ ! -e $secure/joining ] || result claim "$(tr -d '\n' <$secure/joining | sha256sum | cut -d' ' -f1)"
}

step_invite() { # step_invite ROLE HOSTNAME CLAIM_DIGEST
    local invitation file
    invitation=$(flock --close /run/muster-setup.lock muster "$1" token --json -- "$2")
    [[ $invitation =~ \"token\":\ *\"([0-9a-f]+)\. ]] || fail "'muster $1 token' has printed no token."
    file=$secure/tokens/${BASH_REMATCH[1]}
    if [ -n "$3" ]; then
        mv --no-target-directory "$file" "$file.$3"
    else
        rm "$file" # a host that has joined only starts its services
    fi
    result invitation "${invitation//$'\n'/}"
}

step_join() { # step_join ROLE URL TOKEN
    if [[ $(muster help "$1" join) == *'TOKEN|-'* ]]; then
        change muster "$1" join --timeout=5m -- "$2" - <<<"$3"
    else
        change muster "$1" join --timeout=5m -- "$2" "$3"
    fi
}

step_credentials() {
    result ca "$(<$secure/ca.pem)"
    result certificate "$(sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' $secure/host.pem)"
    result profile "$(tr -d '\n' </etc/muster/client.json)"
}
