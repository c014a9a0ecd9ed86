"""-Dclient_only=true builds the client with musl, where no library of the servers can be found, and that client works. Run it with --download first."""
import json
import os
import pathlib
import shutil
import sys
import sysconfig
import tempfile

from platform_kit import cached_folder, machines, own_apt
import cluster
from cluster import Cluster, check

# Debian's source packages. libcurl has no TLS here, because OpenSSL would take many minutes.
SOURCES = {"jansson": ["--disable-shared"], "libyaml": ["--disable-shared"],
           "curl": ["--disable-static", "--without-ssl", "--without-zlib", "--without-libpsl", "--disable-manual"]}


def build_libraries(prefix):
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        machines.call(*own_apt(work, "deb-src", "bookworm"), "source", "--download-only", *SOURCES, cwd=work)
        (work / "none").mkdir()
        for source, options in SOURCES.items():
            folder = work / source
            folder.mkdir()
            machines.call("tar", "-C", folder, "--strip-components=1", "-xf", next(work.glob(f"{source}_*.orig.tar.?z")))
            if not (folder / "configure").exists():
                machines.call("autoreconf", "-i", cwd=folder)
            env = {**os.environ, "CC": "musl-gcc", "CFLAGS": "-O0 -fPIC", "PKG_CONFIG_LIBDIR": str(work / "none")}
            machines.call("./configure", "--prefix=/usr", "--disable-dependency-tracking", *options, cwd=folder, env=env)
            machines.call("make", "-j2", "install", f"DESTDIR={prefix}", cwd=folder, env=env)


def libraries():
    return cached_folder("musl-libraries", build_libraries)


def build_client(work):
    prefix = shutil.copytree(libraries() / "usr", work / "usr", symlinks=True)
    for headers in pathlib.Path("/usr/include/openssl"), *pathlib.Path("/usr/include").glob("*-linux-gnu/openssl"):
        shutil.copytree(headers, prefix / "include/openssl", dirs_exist_ok=True)
    for headers in *map(pathlib.Path("/usr/include").joinpath, ("linux", "asm-generic")), pathlib.Path(f"/usr/include/{sysconfig.get_config_var('MULTIARCH')}/asm"):
        (prefix / "include" / headers.name).symlink_to(headers)  # the kernel's, which musl-gcc does not search
    for path in prefix.glob("lib/pkgconfig/*.pc"):
        path.write_text(path.read_text().replace("=/usr", f"={prefix}"))
    (prefix / "lib/pkgconfig/openssl.pc").write_text(f"Name: OpenSSL\nDescription: only its headers\nVersion: 3.0.0\nCflags: -I{prefix}/include\n")
    env = {"PATH": os.environ["PATH"], "CC": "musl-gcc", "REALGCC": "gcc", "PKG_CONFIG_LIBDIR": str(prefix / "lib/pkgconfig")}
    machines.call("meson", "setup", work / "build", machines.ROOT, "-Dclient_only=true", "-Doptimization=0", "-Ddebug=false", env=env)
    machines.call("ninja", "-C", work / "build", env=env)
    return work / "build/muster"


def the_client_of_musl_runs_an_app():
    with Cluster(docker="") as c:
        program = build_client(c.dir)
        facts = machines.call("readelf", "-dl", program)
        check("ld-musl" in facts and facts.count("(NEEDED)") == 1, "the client needs only musl", facts)

        def muster(*words):
            return machines.call(program, *words, env={"MUSTER_URL": f"127.0.0.1:{c.api}", "LD_LIBRARY_PATH": str(c.dir / "usr/lib")})
        (c.dir / "app.yaml").write_text("id: /clock\ncmd: echo tick; exec sleep 900\ncpus: 0.1\nmem: 32\n")
        muster("apply", "-f", c.dir / "app.yaml")
        check(len(c.running("clock")) == 1, "the app runs")
        check(json.loads(muster("app", "show", "clock", "--json"))["id"] == "/clock", "the client reads the app")
        check(muster("task", "exec", "clock", "echo", "inside") == "inside\n", "the client opens a command in the task")
        muster("app", "delete", "clock")


if sys.argv[1:] == ["--download"]:
    libraries()
else:
    cluster.main(the_client_of_musl_runs_an_app)
