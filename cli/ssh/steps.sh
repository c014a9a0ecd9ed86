# shellcheck shell=bash
# The steps that `muster setup` and `muster upgrade` run as root on a host. remote.c sends this file and one call to bash's standard input.
# Each step can be repeated, and works with the previous release's package. Results are lines "@NAME VALUE". Errors go to standard error.
set -euo pipefail
umask 022
export LC_ALL=C PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/snap/bin DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
# Muster must use this host's own cluster, and not one that root has logged in to.
unset "${!MUSTER_@}"
secure=/etc/muster/secure
founding=/etc/muster/setup-begun # exists from before `muster init` until it has succeeded
native=/etc/muster/setup-native # exists from before the installation until the host has become a native member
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

# A new server often updates itself during its first minutes.
when_unlocked() {
    local output
    for _ in {1..60}; do
        output=$("$@" 2>&1) && return
        [[ $output == *' lock '* ]] || break
        sleep 5
    done
    return 1
}

is_dpkg_interrupted() { [ -n "$(ls /var/lib/dpkg/updates)" ] || [[ $(dpkg-query --show --showformat='${db:Status-Status} ') =~ half-|unpacked ]]; }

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

is_first_boot() { [[ $(cloud-init status 2>/dev/null) == *'status: running'* ]]; }

# What step_facts or apt will wait for, or nothing.
step_busy() {
    local holder
    holder=$(lslocks --noheadings --raw --output COMMAND,PATH 2>/dev/null | awk '$2 ~ "^/var/lib/(dpkg/lock|apt/lists/lock)" { print $1; exit }') || true
    if [ -e /run/muster-setup.lock ] && ! flock --nonblock /run/muster-setup.lock true; then
        result busy "a step of an earlier run, which is still working"
    elif is_first_boot; then
        result busy "cloud-init to finish"
    else
        result busy "${holder:+$holder, which holds the lock of apt}"
    fi
}

step_facts() {
    command -v apt-get >/dev/null || fail "It has no apt. Muster's package needs Debian or Ubuntu."
    [ -d /run/systemd/system ] || fail "It does not run systemd."
    command -v ip ss >/dev/null || fail "It lacks the package iproute2."
    [ ! -e /run/muster-setup.lock ] || flock /run/muster-setup.lock true
    # cloud-init may still set the hostname and apt's sources. Its own errors need not matter, and it may be the caller.
    ! is_first_boot || timeout 300 cloud-init status --wait >/dev/null 2>&1 || true
    local role address
    role=$(membership) address=$(advertised)
    result role "$role"
    result hostname "$(hostname)"
    result address "${address:-$(source_towards 192.0.2.1)}" # this only reads the default route
    result addresses "$address $(hostname -I)"
    result version "$(installed_version muster)"
    result zookeeper "$(installed_version zookeeper)"
    [ ! -e $native ] || result chosen_runtime native
    result time "$(date +%s)"
    [ ! -e $secure/host.pem ] || result ca "$(<$secure/ca.pem)"
    [ ! -e $secure/joining ] || [ "$role" = none ] || result joining yes
    if [ ! -e $secure/joining ] && [ ! -e $founding ] && runs muster-agent && { [ "$role" = agent ] || runs muster-master; }; then
        result running yes
    fi
    if [ "$role" = master ] && [ ! -e $secure/managed ] && [ ! -e $founding ]; then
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
    local arch own_arch version
    own_arch=$(dpkg --print-architecture)
    arch=$(dpkg-deb --field $staged Architecture) version=$(dpkg-deb --field $staged Version)
    [ "$arch" = "$own_arch" ] || fail "It needs a package for $own_arch, not for $arch.
If your Docker can run $own_arch images, as on a Mac, 'DOCKER_DEFAULT_PLATFORM=linux/$own_arch MUSTER_IN_CONTAINER=1 scripts/package' builds one."
    dpkg --compare-versions "$version" ge "$(installed_version muster)" || fail "It has the newer version $(installed_version muster). Downgrade with apt, host by host."
    result package "$version"
}

# The package knows which versions and plugins it works with. It would refuse too, but only after other hosts were changed.
step_check_upgrade() {
    local installed
    installed=$(installed_version muster)
    [ -n "$installed" ] || return 0 # an interrupted installation has passed this check
    sh -c "$(dpkg-deb --info $staged preinst)" preinst check "$installed" "$(dpkg-deb --field $staged Version)" </dev/null
}

# A package needs the libraries of the system that has built it. apt lists those that it cannot get below " muster :".
explain_simulation() { # explain_simulation OUTPUT
    local lacking system
    lacking=$(awk '/^ [^ ]+ : / { is_own = $1 == "muster" } is_own && /Depends: lib/ { sub(/.*Depends: /, ""); sub(/ but .*/, ""); printf "%s%s", comma, $0; comma = ", " }' <<<"$1")
    if [ -z "$lacking" ]; then
        tail -n 20 <<<"$1"
        return
    fi
    system=$(sed -n 's/^PRETTY_NAME="\(.*\)"/\1/p' /etc/os-release)
    echo "The package does not fit ${system:-this system}, where apt cannot install $lacking."
    echo "'MUSTER_IN_CONTAINER=1 scripts/package' builds one for Debian 12 and 13."
}

step_simulate() { # step_simulate PACKAGES, in which "muster" is the uploaded file
    local packages output
    read -ra packages <<<"${1/muster/$staged}"
    when_unlocked apt-get --quiet update || true # one broken repository need not matter, and the simulation tells
    ! is_dpkg_interrupted || return 0 # apt cannot plan before finish_dpkg
    output=$("${apt[@]}" --simulate --no-install-recommends install "${packages[@]}" 2>&1) || fail "$(explain_simulation "$output")"
}

step_discard() { rm -rf "${staged%/*}"; }

# ---- changes ----

finish_dpkg() {
    is_dpkg_interrupted || return 0
    when_unlocked dpkg --force-confold --configure --pending || true # apt adds the missing dependencies
    [ "$(dpkg-query --show --showformat='${db:Status-Status}' muster 2>/dev/null)" != half-installed ] || change dpkg --unpack $staged
    change "${apt[@]}" --fix-broken install
}

step_choose_runtime() { # step_choose_runtime docker|native
    mkdir -p "${native%/*}"
    if [ "$1" = native ]; then touch $native; else rm -f $native; fi
}

runtime_option() { [ ! -e $native ] || echo --containerizers=native; }

step_install() { # step_install PACKAGES
    local unwanted=()
    finish_dpkg
    [[ $1 != *zookeeper* ]] || change "${apt[@]}" --no-upgrade --no-install-recommends install zookeeper
    [[ $1 == *muster* ]] || return 0
    change "${apt[@]}" --no-upgrade --no-install-recommends install wireguard-tools # it recommends a kernel
    if [ -e $native ]; then
        change "${apt[@]}" --no-install-recommends install $staged
        return
    fi
    # apt does not see an engine from snap or from static binaries, and would add a second one.
    if command -v docker >/dev/null && ! dpkg-query --search "$(realpath "$(command -v docker)")" 2>/dev/null | grep -qv ^snapd:; then
        [ -n "$(installed_version docker.io)$(installed_version podman-docker)" ] || unwanted=(docker.io- podman-docker-)
    fi
    change "${apt[@]}" install $staged "${unwanted[@]}"
}

# Install what the package recommends, except for the engines. docker.io would have brought AppArmor and the certificates.
step_install_native() {
    local name wanted=()
    finish_dpkg
    for name in apparmor ca-certificates $(dpkg-query --show --showformat='${Recommends}' muster | tr , '\n' | awk '!/docker/ { print $1 }'); do
        [[ $(apt-cache policy "$name") != *'Candidate: '[0-9]* ]] || wanted+=("$name")
    done
    change "${apt[@]}" --no-upgrade --no-install-recommends install "${wanted[@]}"
}

# A new recommendation could upgrade Docker, which would restart the tasks.
step_upgrade() {
    finish_dpkg
    change "${apt[@]}" --no-install-recommends install $staged
}

step_init() { # step_init ADDRESS NAME
    local options=() runtime
    runtime=$(runtime_option)
    if [ ! -e $secure/host.pem ]; then
        rm -f $secure/joining # of a join that has not begun
        touch $founding
        options=(--one-port "--address=$1" -- "$2")
    elif [ -e $founding ]; then
        options=(--one-port "--address=$1")
    fi
    change muster init --start --timeout=5m ${runtime:+"$runtime"} "${options[@]}"
    rm -f $founding $native
}

# A join binds its token to a secret claim (lib/join/join_tokens.h). Doing that in advance makes the token worthless to anybody else after an interruption.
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
    local runtime
    runtime=$(runtime_option)
    change muster "$1" join --timeout=5m ${runtime:+"$runtime"} -- "$2" - <<<"$3"
    rm -f $native
}

# The cluster works without it, so a failure is a result.
step_client_address() { # step_client_address NAME
    local output
    if output=$(muster master address --timeout=1m -- "$1" 2>&1); then
        result address_problem ""
    else
        result address_problem "$(grep -m 1 '^muster: ' <<<"$output" || echo "'muster master address' has failed.")"
    fi
}

step_credentials() {
    result ca "$(<$secure/ca.pem)"
    result certificate "$(sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' $secure/host.pem)"
    result profile "$(tr -d '\n' </etc/muster/client.json)"
}
