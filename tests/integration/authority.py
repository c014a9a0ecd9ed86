"""A CA for tests, and the certificates that it signs. It needs the command openssl.

While secure() runs, all clients of cluster.py speak TLS."""
import contextlib
import pathlib
import ssl
import subprocess

import cluster

KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


def _openssl(*words):
    done = subprocess.run(["openssl", *map(str, words)], capture_output=True, text=True, check=False)
    cluster.check(done.returncode == 0, f"openssl {words[0]}", done.stderr)


class Authority:
    def __init__(self, directory, name="Test CA", days=30):
        self.dir = pathlib.Path(directory)
        self.dir.mkdir(parents=True)
        self.ca = self.dir / "ca.pem"
        # Python 3.13 trusts no CA without keyUsage.
        _openssl("req", "-x509", *KEY, "-addext", "keyUsage=critical,keyCertSign,cRLSign", "-subj", f"/CN={name}", "-days", days, "-keyout", self.dir / "ca.key", "-out", self.ca)
        self.issue("node")

    def issue(self, name, hosts="IP:127.0.0.1,DNS:localhost", expired=False, days=30):
        """Write NAME.pem and NAME.key. A new certificate replaces the old one at once, as tools that renew certificates do it."""
        request, extensions = self.dir / f"{name}.csr", self.dir / f"{name}.ext"
        fresh, fresh_key = self.dir / f"{name}.pem.new", self.dir / f"{name}.key.new"
        extensions.write_text(f"subjectAltName={hosts}\n")
        _openssl("req", *KEY, "-subj", f"/CN={name}", "-keyout", fresh_key, "-out", request)
        # A negative number of days makes a certificate that has expired.
        _openssl("x509", "-req", "-in", request, "-CA", self.ca, "-CAkey", self.dir / "ca.key", "-CAcreateserial", "-days", -1 if expired else days,
                 "-extfile", extensions, "-out", fresh)
        fresh_key.rename(self.dir / f"{name}.key")
        fresh.rename(self.dir / f"{name}.pem")

    def keystore(self, password):
        """The certificate and key of `node` as PKCS#12."""
        path = self.dir / "node.p12"
        _openssl("pkcs12", "-export", "-in", self.dir / "node.pem", "-inkey", self.dir / "node.key", "-passout", f"pass:{password}", "-out", path)
        return path

    def flags(self, name="node"):
        return [f"--ssl_cert_file={self.dir}/{name}.pem", f"--ssl_key_file={self.dir}/{name}.key", f"--ssl_ca_file={self.ca}"]

    def client(self, name=None):
        """The settings of a client that trusts this CA. `name` selects a certificate for the client."""
        context = ssl.create_default_context(cafile=self.ca)
        if name:
            context.load_cert_chain(self.dir / f"{name}.pem", self.dir / f"{name}.key")
        return context


@contextlib.contextmanager
def secure(context):
    before, cluster.TLS = cluster.TLS, context
    try:
        yield
    finally:
        cluster.TLS = before
