"""Images of real servers, made from Debian's packages. Each has the system as one layer, and its entrypoint from apps/images as another."""
import functools
import hashlib
import http.client
import json

import machines
from machines import ROOT, VISITOR, call, check
from registry import entry, tar_of

PACKAGES = {
    "wordpress": "wordpress apache2 libapache2-mod-php php-xml wordpress-theme-twentytwentythree",
    "mariadb": "mariadb-server",
    "django": "python3-django python3-celery python3-psycopg2 gunicorn tzdata",
    "rabbitmq": "rabbitmq-server",
    "postgresql": "postgresql-15",
}
# The volumes and signals are those of the official images.
CONFIGS = {
    "wordpress": {"Cmd": ["apache2", "-DFOREGROUND"], "ExposedPorts": {"80/tcp": {}}, "StopSignal": "SIGWINCH"},
    "mariadb": {"Cmd": ["mariadbd"], "ExposedPorts": {"3306/tcp": {}}, "Volumes": {"/var/lib/mysql": {}}},
    "django": {},
    "rabbitmq": {"Cmd": ["rabbitmq-server"], "ExposedPorts": {"5672/tcp": {}}, "Volumes": {"/var/lib/rabbitmq": {}}},
    "postgresql": {"Cmd": ["postgres"], "ExposedPorts": {"5432/tcp": {}}, "Volumes": {"/var/lib/postgresql/data": {}}, "StopSignal": "SIGINT"},
}
# The hosts' disks are in memory.
UNUSED = """usr/share/{doc,locale,man,i18n,perl} usr/lib/*/{libLLVM*,libz3*,libperl*,gconv,perl} usr/bin/{aria_,myisam}* usr/lib/postgresql/*/lib/{llvmjit*,bitcode}
    var/lib/{mysql,postgresql,dpkg}/* var/cache/*/* usr/lib/python3/dist-packages/django/contrib/*/locale""".split()
ALSO_UNUSED = {"wordpress": ["usr/bin/{maria*,my*,resolve*,perror,replace,innochecksum,php*}", "usr/lib/*/lib{x265,Svt,aom,rav1e,dav1d}*", "etc/php/*/*/conf.d/*-gd.ini"]}


def system_layer(name):
    unused = " ".join(UNUSED + ALSO_UNUSED.get(name, []))
    options = ["--variant=essential", f"--include={PACKAGES[name]}", f'--customize-hook=chroot "$1" bash -c "cd /; rm -rf {unused}"']
    return machines.cached(f"{name}-{hashlib.sha256(repr(options).encode()).hexdigest()[:8]}.tar",
                           lambda path: call("unshare", "--mount", "mmdebstrap", *options, "bookworm", path, f"deb {machines.mirror()} bookworm main"))


def download():
    for name in PACKAGES:
        system_layer(name)


def send(method, path, body=b"", kind="application/octet-stream"):
    connection = http.client.HTTPConnection(VISITOR)
    connection.request(method, path, body, {"Content-Type": kind})
    response = connection.getresponse()
    check(response.status < 300, f"the registry accepts {method} {path}", response.read())
    connection.close()
    return response.getheader("Location")


def push_blob(name, kind, data):
    digest = f"sha256:{hashlib.sha256(data).hexdigest()}"
    send("PUT", f"{send('POST', f'/v2/{name}/blobs/uploads/')}&digest={digest}", data)
    return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest, "size": len(data)}


@functools.cache
def push_system(name):
    return push_blob(name, "layer.v1.tar", system_layer(name).read_bytes())


def publish(name, build):
    """Move the tag `latest` to an image that has the text `build` in its file /build. The build "broken" exits at once."""
    script = b"#!/bin/sh\necho This image cannot start.\nexit 1\n" if build == "broken" else (ROOT / "tests/package/apps/images" / name).read_bytes()
    layers = [push_system(name), push_blob(name, "layer.v1.tar", tar_of([entry("entrypoint", script), entry("build", build.encode())]))]
    config = {"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["/entrypoint"], "Env": [f"PATH={machines.PATH}"], **CONFIGS[name]},
              "rootfs": {"type": "layers", "diff_ids": [layer["digest"] for layer in layers]}, "history": [{"created_by": "mmdebstrap"}, {"created_by": "entrypoint"}]}
    manifest = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "layers": layers,
                "config": push_blob(name, "config.v1+json", json.dumps(config).encode())}
    send("PUT", f"/v2/{name}/manifests/latest", json.dumps(manifest).encode(), manifest["mediaType"])
