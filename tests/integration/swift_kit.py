"""A real server for S3 on loopback: Debian's OpenStack Swift with its middleware s3api, in one process."""
import contextlib
import importlib
import pathlib
import subprocess
import sys
from unittest import mock

KEY_ID, SECRET = "test:backups", "the-secret"
LOGIN = f"AWS_ACCESS_KEY_ID={KEY_ID}\nAWS_SECRET_ACCESS_KEY={SECRET}\n"
KINDS = ("account", "container", "object")


@contextlib.contextmanager
def swift(folder, address="127.0.0.1"):
    """Yield the URL of an empty bucket. Its certificate is folder/cert.pem. Without TLS, restic would sign chunks, which this Swift refuses."""
    (folder / "disk").mkdir(parents=True)
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=swift", "-addext", f"subjectAltName=IP:{address}",
                    "-out", folder / "cert.pem", "-keyout", folder / "key.pem"], check=True, capture_output=True)
    with subprocess.Popen([sys.executable, __file__, folder, address], stdout=subprocess.PIPE, text=True) as server:
        try:
            yield f"s3:https://{address}:{int(server.stdout.readline())}/bucket"
        finally:
            server.kill()


def serve(folder, address):
    import eventlet.wsgi
    from swift.common import ring, swob, utils
    from swift.common.middleware import tempauth
    from swift.common.middleware.s3api import s3api
    from swift.proxy import server as proxy

    def start(app, **tls):
        listener = eventlet.listen((address if tls else "127.0.0.1", 0))
        listener = eventlet.wrap_ssl(listener, server_side=True, **tls) if tls else listener
        return eventlet.spawn(eventlet.wsgi.server, listener, app, log_output=False), listener.getsockname()[1]

    utils.eventlet_monkey_patch()
    utils.HASH_PATH_SUFFIX = b"test"  # instead of /etc/swift/swift.conf
    settings = {"devices": str(folder), "swift_dir": str(folder), "mount_check": "false", "account_autocreate": "true", "log_level": "CRITICAL"}
    for kind in KINDS:
        _, port = start(importlib.import_module(f"swift.{kind.replace('object', 'obj')}.server").app_factory(settings))
        builder = ring.RingBuilder(1, 1, 0)
        builder.add_dev({"region": 1, "zone": 1, "ip": "127.0.0.1", "port": port, "replication_ip": "127.0.0.1", "replication_port": port, "device": "disk", "weight": 1})
        builder.rebalance()
        builder.get_ring().save(str(folder / f"{kind}.ring.gz"))
    store = proxy.Application(settings)
    swob.Request.blank("/v1/AUTH_test/bucket", method="PUT").get_response(store)
    app = tempauth.filter_factory({**settings, "user_" + KEY_ID.replace(":", "_"): f"{SECRET} .admin"})(store)
    s3 = s3api.filter_factory({**settings, "auth_pipeline_check": "false"})(app)
    forgetful = mock.Mock(**{"get.return_value": None})  # instead of memcached
    thread, port = start(lambda env, respond: s3({**env, "swift.cache": forgetful}, respond), certfile=folder / "cert.pem", keyfile=folder / "key.pem")
    print(port, flush=True)
    thread.wait()


if __name__ == "__main__":
    serve(pathlib.Path(sys.argv[1]), sys.argv[2])
