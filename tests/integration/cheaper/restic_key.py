"""Encrypt the key of a new repository again, with the lowest cost of scrypt. The arguments are those that Muster gives to `restic init`.

restic has no option for that cost, and pays it at each start. An SFTP server must have its files on this machine, and s3_kit.py names the folder of its bucket."""
import base64
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import urllib.parse


def openssl(data, *words):
    return subprocess.run(["openssl", *words], input=data, stdout=subprocess.PIPE, check=True).stdout


def derive(password, key):
    """The keys of AES-256-CTR, and the two of Poly1305-AES, in hexadecimal."""
    made = hashlib.scrypt(password, salt=base64.b64decode(key["salt"]), n=key["N"], r=key["r"], p=key["p"], maxmem=1 << 30)
    return made[:32].hex(), made[32:48].hex(), made[48:].hex()


def rewrite(path, password):
    key = json.loads(path.read_bytes())
    data = base64.b64decode(key["data"])
    nonce, counter = data[:16], ("enc", "-aes-256-ctr", "-iv", data[:16].hex(), "-K")
    plain = openssl(data[16:-16], *counter, derive(password, key)[0])
    key.update(N=2, r=1, p=1)
    cipher_key, k, r = derive(password, key)
    sealed = openssl(plain, *counter, cipher_key)
    s = openssl(nonce, "enc", "-aes-128-ecb", "-nopad", "-K", k).hex()
    mac = openssl(sealed, "mac", "-binary", "-macopt", f"hexkey:{r}{s}", "POLY1305")
    text = json.dumps({**key, "data": base64.b64encode(nonce + sealed + mac).decode()}).encode()
    path.with_name(hashlib.sha256(text).hexdigest()).write_bytes(text)
    path.unlink()


if __name__ == "__main__":
    options = dict(word.split("=", 1) for word in sys.argv if "=" in word)
    folder = urllib.parse.urlsplit(options["--repo"].removeprefix("s3:")).path
    top = os.environ.get("MUSTER_TEST_S3_FOLDER", "") if options["--repo"].startswith("s3:") else ""
    for old in list(pathlib.Path(top + folder, "keys").glob("*")):
        rewrite(old, pathlib.Path(options["--password-file"]).read_bytes().strip())
