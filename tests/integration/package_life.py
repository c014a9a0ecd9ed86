"""What dpkg does to a host's flags and data. story_of_2014.py runs these cases last, in its private copies of /usr, /etc and /var."""
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

from cluster import check

SOURCE = pathlib.Path(__file__).resolve().parents[2]
CONFIG, STATE = pathlib.Path("/etc/muster"), pathlib.Path("/var/lib/muster")
ELECTION = pathlib.Path("/var/lib/muster-zookeeper")
FILES = [CONFIG / "master.conf", CONFIG / "agent.conf"]
START, DEFAULTS = "/usr/lib/muster/start", pathlib.Path("/etc/default/muster")
SYSTEMCTL = """#!/bin/sh
case $1 in
show) echo "$UNIT_VARIABLES" ;;
*) [ "$1 $3" = "$IN_USE.service" ] ;;
esac
"""


def run(*words, works=True, **variables):
    """Without a terminal, so a question of dpkg is a failure."""
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180, check=False,
                          env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/nonexistent", **variables})
    check((done.returncode == 0) == works, f"{words} {'works' if works else 'fails'}", done.returncode, done.stdout)
    return done.stdout


def dpkg(*words, works=True):
    return run("dpkg", "--no-triggers", "--force-unsafe-io", *words, works=works)


def install():
    return dpkg("-i", os.environ["MUSTER_TEST_PACKAGE"])


def start_afresh():
    dpkg("--purge", "muster")
    for folder in CONFIG, STATE, ELECTION:
        shutil.rmtree(folder, ignore_errors=True)


def make_package(folder, version, files):
    tree = pathlib.Path(folder, version)
    control = f"Package: muster\nVersion: {version}\nArchitecture: all\nMaintainer: M <m@localhost>\nDescription: test\n"
    for name, text in {**files, "DEBIAN/control": control}.items():
        path = tree / name.lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)
    run("dpkg-deb", "--root-owner-group", "--build", str(tree))
    return f"{tree}.deb"


def install_release(folder, version="0.6.0", files=None):
    """The scripts of the previous release, without its programs. Its files of flags differ from today's."""
    def released(name):
        return run("git", "-c", "safe.directory=*", "-C", str(SOURCE), "show", f"a5d1cdc6:scripts/debian/{name}")
    start_afresh()
    dpkg("-i", make_package(folder, version, {
        **(files or {}),
        **{f"/usr/share/muster/{f.name}": released(f.name) + "# another comment\n" for f in FILES}, START: released("start"),
        **{f"DEBIAN/{name}": released(name) for name in ("preinst", "postinst", "prerm", "postrm")}}))
    with FILES[1].open("a") as edited:
        edited.write("ssl_cert_file=/host.pem\n")
    FILES[1].chmod(0o640)
    return contents()


def contents():
    return {p: (p.read_bytes(), p.stat().st_mode) for folder in (CONFIG, STATE) for p in folder.rglob("*") if p.is_file()}


def has_its_flags():
    return "--ssl_cert_file=/host.pem" in run(START, "agent", MUSTER_PROGRAM="echo")


def no_upgrade_asks_about_the_flags_or_replaces_them():
    with tempfile.TemporaryDirectory() as folder:
        before = install_release(folder)
        scripts = {f"DEBIAN/{name}": (SOURCE / "scripts/debian" / name).read_text() for name in ("preinst", "postrm")}
        dpkg("-i", make_package(folder, "0.6.9", {**scripts, "/usr/bin/dpkg": "This file belongs to another package."}), works=False)
        check(contents() == before and has_its_flags(), "an upgrade that fails leaves the old version as it was", contents())

        dpkg("--unpack", os.environ["MUSTER_TEST_PACKAGE"])
        check(has_its_flags(), "a service that starts in the middle of the upgrade has its flags")
        dpkg("--force-confnew", "--configure", "muster")
        check(contents() == before, "the upgrade keeps the files, even if it is told to take the new ones", contents())

        install_release(folder)
        dpkg("--unpack", os.environ["MUSTER_TEST_PACKAGE"])
        with FILES[1].open("a") as edited:
            edited.write("port=5052\n")
        dpkg("--force-confold", "-i", f"{folder}/0.6.0.deb")
        check(has_its_flags() and "port=5052" in FILES[1].read_text(), "going back from the middle of the upgrade loses no line", contents())

        before = install_release(folder)
        dpkg("--remove", "muster")
        install()
        check(contents() == before and has_its_flags(), "the files of a removed package are kept too", contents())


def an_upgrade_is_refused_from_afar_and_while_an_old_plugin_is_configured():
    def refusal():
        before = contents(), run("dpkg-query", "--show", "muster")
        said = dpkg("-i", os.environ["MUSTER_TEST_PACKAGE"], works=False)
        check((contents(), run("dpkg-query", "--show", "muster")) == before and has_its_flags(), "a refusal changes nothing", said)
        return said

    with tempfile.TemporaryDirectory() as folder:
        for version, advice in ("0.5.0+git1.abc", "Upgrade all hosts to 0.6.0"), ("0.10.0", "Downgrade all hosts to 0.9.0"):
            install_release(folder, version)
            check(advice in refusal(), "the package names the release to go through", version)

        # The listing is that of the previous release. tests/package/over_ssh.py has the real one.
        plugins = {"api_old": 12, "api_new": 13, "extension_too_old": 9, "registry_db": 12}
        listing = "".join(f"{name} 1.0 (ABI 0.{minor}): for a test\n    /opt/plugins/{name}.so\n" for name, minor in plugins.items())
        muster = {"/usr/bin/muster": f"#!/bin/sh\n[ \"$1\" != --plugin_dir=/opt/plugins ] || printf '{listing}'\n"}
        (pathlib.Path(folder) / "api").write_text("mesos,old\n")
        for flags, refused in (("api=mesos,old\nno-too_old", "api_old"), (f"api=file://{folder}/api\ntoo_old=false", "api_old"), ("api=new", "extension_too_old"),
                               ("app_registry=db\nno-too_old", "registry_db"), ("api=new,older\nno-too-old", None)):
            install_release(folder, files=muster)
            FILES[0].write_text("no-too_old\n")  # the master's flags do not count for the agent
            with FILES[1].open("a") as edited:
                edited.write(f"plugin_dir=/opt/plugins\n{flags}\n")
            if refused:
                check(f"/opt/plugins/{refused}.so" in refusal(), "the package names the plugin", flags)
            else:
                install()  # a plugin that no flag loads stops nothing


def an_upgrade_from_open_defaults_needs_the_operators_decision():
    """tests/package/open_clusters.py has real hosts."""
    def ask(in_use, passes, old="0.6.0+git1.abc", **variables):
        return run("sh", SOURCE / "scripts/debian/preinst", "check", old, "0.7.0", works=passes, PATH=f"{folder}:/usr/sbin:/usr/bin", IN_USE=in_use, **variables)

    clients = "http_credentials=/users\nauthenticate_http_readonly\nauthenticate-http-readwrite=true\n"
    master, agent, scheduler = "is-active muster-master", "is-enabled muster-agent", "is-active muster-scheduler"
    with tempfile.TemporaryDirectory() as folder:
        install_release(folder)
        pathlib.Path(folder, "systemctl").write_text(SYSTEMCTL)
        pathlib.Path(folder, "systemctl").chmod(0o755)
        for in_use, flags, passes in (("nothing", "", True), (master, "ip=127.0.0.1", False), (master, "credentials=/users", False), (master, clients, False),
                                      (master, clients + "authenticate_agents", True), (master, clients + "authenticate_slaves=True", True),
                                      (master, clients + "authenticate_agents\nno-authenticate_http_frameworks", False), (master, "http_credentials=ann:secret", False),
                                      (agent, clients, True), (agent, "http_credentials=/users\nauthenticate_http_readwrite", False),
                                      (master, clients + "authenticate_agents\nno-authenticate_frameworks\nopen_cluster", False),
                                      (scheduler, "http_credentials=ann:secret\nauthenticate_http_readwrite=false", False),
                                      (scheduler, "http_credentials=ann:secret", True), (scheduler, "http_credentials=file:///users", False)):
            (CONFIG / f"{in_use.split('-')[-1]}.conf").write_text(flags + "\n")
            ask(in_use, passes)
        for file in CONFIG.glob("*.conf"):
            file.write_text("")
        ask(master, True, old="0.7.0+git1.abc")
        ask(master, True, UNIT_VARIABLES='"OTHER=a b" MUSTER_OPEN_CLUSTER=true')
        ask(master, False, UNIT_VARIABLES="MUSTER_OPEN_CLUSTER=maybe")
        ask(master, False, MUSTER_OPEN_CLUSTER="true")  # apt's variables do not reach the services
        check("sudo tee" in ask(master, False, SUDO_USER="ann"), "the commands for a user of sudo have sudo")
        for in_use in master, agent, scheduler, "is-enabled marathon":
            commands = re.findall(r"(?m)^    (.*MUSTER_OPEN_CLUSTER=(\w+).*)", ask(in_use, False))
            check([value for _, value in commands] == ["true", "false"], "the refusal has a command for each decision", commands)
            for command, value in commands:
                run("sh", "-c", command)
                ask(in_use, True)
                DEFAULTS.unlink()
        DEFAULTS.write_text("MUSTER_OPEN_CLUSTER=false\n")
        run("ip", "address", "add", "10.88.0.1/32", "dev", "lo")
        with socket.create_server(("0.0.0.0", 31001)), socket.create_server(("10.88.0.1", 2222)):
            ask(agent, True)
            with socket.create_server(("10.88.0.1", 31000)):
                (command,) = re.findall(r"(?m)^    (.*advertise_ip=10.88.0.1 .*)", ask(agent, False))
                run("sh", "-c", command)
                ask(agent, True)
        run("ip", "address", "delete", "10.88.0.1/32", "dev", "lo")
        DEFAULTS.unlink()
        (CONFIG / "secure").mkdir()
        (CONFIG / "secure/host.pem").touch()
        ask(master, True)
    start_afresh()


def a_purge_keeps_the_data_and_the_host_stays_secure():
    start_afresh()
    said = install()
    check(said.index("muster init --start") < said.index("'join'") and "systemctl" not in said, "a new host is shown the secure ways", said)
    check(all(f.read_text() == (SOURCE / "scripts/debian" / f.name).read_text() for f in FILES), "a new host gets both files")
    DEFAULTS.write_text("MUSTER_OPEN_CLUSTER=true\n")
    said = dpkg("--purge", "muster")
    check(not CONFIG.exists() and not DEFAULTS.exists() and "rm -rf" not in said, "nothing stays of a host that has no data", said)

    install()
    run("muster", "init")
    volume = STATE / "agent/volumes/roles/db/data/table"
    volume.parent.mkdir(parents=True)
    volume.write_text("orders")
    (ELECTION / "data").mkdir(parents=True)
    with FILES[1].open("a") as edited:
        edited.write('work_dir=/var/lib/other-disk\nexecutor_environment_variables={"DB_USER": "root", "DB_PASSWORD": "sesame"}\n'
                     'resources=[{"name": "disk", "type": "SCALAR", "scalar": {"value": 9}, "disk": {"source": {"type": "PATH", "path": {"root": "/mnt/big"}}}}]\n')
    before = contents()
    said = dpkg("--purge", "muster")
    check(contents() == before, "the purge keeps volumes, the CA and the key of the secrets", before.keys() - contents().keys())
    for words in ("agent/volumes", "secure/ca.key", "secure/secrets.key", "/var/lib/other-disk", "/mnt/big", f"rm -rf --one-file-system {STATE} {ELECTION} {CONFIG}\n"):
        check(words in said, f"the purge names {words}", said)
    check("sesame" not in said, "the purge prints no other flags", said)
    check("secure cluster" in install() and contents() == before, "a new installation goes on with them")

    for file in FILES:
        shutil.copy(SOURCE / "scripts/debian" / file.name, file)
    for role, *flags in ["master"], ["agent"], ["scheduler", "--master=127.0.0.1:5050"]:
        said = run(START, role, *flags, works=False)
        check("would start open" in said and f"{role}.conf" in said, f"a secure host's {role} does not start without its flags", said)

    (CONFIG / "secure/host.pem").unlink()  # an open cluster has the key of its secrets in that folder too
    FILES[1].write_text("ssl_cert_file=/host.pem\n")
    dpkg("--purge", "muster")
    check(FILES[1].exists(), "a host that was secured by hand keeps its flags")
    FILES[1].unlink()
    install()
    said = dpkg("--purge", "muster")
    check((CONFIG / "secure/secrets.key").exists() and "secure/secrets.key" in said and not FILES[0].exists(), "its purge keeps the key, but no flags", said)


CASES = (no_upgrade_asks_about_the_flags_or_replaces_them, an_upgrade_is_refused_from_afar_and_while_an_old_plugin_is_configured,
         an_upgrade_from_open_defaults_needs_the_operators_decision, a_purge_keeps_the_data_and_the_host_stays_secure)
