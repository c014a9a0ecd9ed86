"""A strict and slow stand-in for the part of S3 that restic uses, on loopback. Its objects are files.

The rules are from the API Reference of Amazon S3:
- "Authenticating Requests (AWS Signature Version 4)": the signature of each request and of each chunk, the region, and 15 minutes for the clock.
- "ListObjectsV2": an answer may have fewer keys than were asked for. "PutObject": Content-MD5. "HeadObject": a refusal has no body.
- "Error responses": the codes and their texts.
The rights are those of "Policy actions for Amazon S3" in its User Guide. HeadBucket needs s3:ListBucket, and has no prefix (restic's issue 4085)."""
import base64
import calendar
import hashlib
import hmac
import http.server
import os
import re
import sys
import threading
import time
import urllib.parse

KEY_ID, SECRET, REGION = "the-key-id", "the-secret", "eu-test-1"
KEYS = f"AWS_ACCESS_KEY_ID={KEY_ID}\nAWS_SECRET_ACCESS_KEY={SECRET}\n"
RIGHTS = {"GET": "GetObject", "HEAD": "GetObject", "PUT": "PutObject", "DELETE": "DeleteObject"}
ERRORS = {
    "AccessDenied": (403, "Access Denied"),
    "AuthorizationHeaderMalformed": (400, f"The authorization header is malformed; the region is wrong; expecting '{REGION}'"),
    "BadDigest": (400, "The Content-MD5 you specified did not match what we received."),
    "InvalidAccessKeyId": (403, "The AWS Access Key Id you provided does not exist in our records."),
    "NoSuchBucket": (404, "The specified bucket does not exist"),
    "NoSuchKey": (404, "The specified key does not exist."),
    "RequestTimeTooSkewed": (403, "The difference between the request time and the current time is too large."),
    "SignatureDoesNotMatch": (403, "The request signature we calculated does not match the signature you provided."),
}


class Refusal(Exception):
    pass


def require(condition, code):
    if not condition:
        raise Refusal(code)


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def sign(scope, *lines):
    key = f"AWS4{SECRET}".encode()
    for part in *scope.split("/"), "\n".join(lines):
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def signed_body(self, body):
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/([^,]+), ?SignedHeaders=([^,]+), ?Signature=(\w+)", self.headers.get("Authorization", ""))
        require(found, "AccessDenied")
        key_id, scope, names, signature = found.groups()
        date, digest = self.headers["X-Amz-Date"], self.headers["X-Amz-Content-Sha256"]
        require(key_id == KEY_ID, "InvalidAccessKeyId")
        require(abs(calendar.timegm(time.strptime(date, "%Y%m%dT%H%M%SZ")) - time.time() - self.server.clock_ahead) < 900, "RequestTimeTooSkewed")
        require(scope.split("/")[1] == REGION or "location" in self.query, "AuthorizationHeaderMalformed")
        query = urllib.parse.urlencode(sorted(self.query.items()), quote_via=urllib.parse.quote)
        headers = "".join(f"{name}:{self.headers[name].strip()}\n" for name in names.split(";"))
        request = "\n".join([self.command, self.path.partition("?")[0], query, headers, names, digest])
        require(signature == sign(scope, "AWS4-HMAC-SHA256", date, scope, sha256(request.encode())), "SignatureDoesNotMatch")
        if digest != "STREAMING-AWS4-HMAC-SHA256-PAYLOAD":
            require(digest in ("UNSIGNED-PAYLOAD", sha256(body)), "BadDigest")
            return body
        chunks, at = [], 0
        while not chunks or chunks[-1]:
            head = re.compile(rb"(\w+);chunk-signature=(\w+)\r\n").match(body, at)
            require(head, "BadDigest")
            at = head.end() + int(head[1], 16) + 2
            chunks.append(body[head.end():at - 2])
            signature = sign(scope, "AWS4-HMAC-SHA256-PAYLOAD", date, scope, signature, sha256(b""), sha256(chunks[-1]))
            require(signature == head[2].decode(), "SignatureDoesNotMatch")
        return b"".join(chunks)

    def listing(self, prefix):
        rows = {}
        for path in self.server.objects():
            key = str(path.relative_to(self.server.top))
            if key.startswith(prefix) and self.query.get("delimiter") and "/" in key[len(prefix):]:
                key = key[:key.index("/", len(prefix)) + 1]
                rows[key] = f"<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>"
            elif key.startswith(prefix):
                rows[key] = f"<Contents><Key>{key}</Key><Size>{path.stat().st_size}</Size></Contents>"
        keys = sorted(key for key in rows if key > self.query.get("continuation-token", ""))
        page = keys[:self.server.page]
        more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{page[-1]}</NextContinuationToken>" if page != keys else "<IsTruncated>false</IsTruncated>"
        return f"<ListBucketResult>{more}{''.join(rows[key] for key in page)}</ListBucketResult>".encode()

    def answer(self, name, key, body):
        bucket, body = self.server, self.signed_body(body)
        require(name == "bucket", "NoSuchBucket")
        if "location" in self.query:
            return 200, f"<LocationConstraint>{REGION}</LocationConstraint>".encode(), {}
        right, below = (RIGHTS[self.command], key) if key else ("ListBucket", self.query.get("prefix", ""))
        require(right not in bucket.denied and below.startswith(bucket.only_below) and ".." not in key, "AccessDenied")
        path = bucket.top / key
        if not key:
            return 200, self.listing(below), {}
        if self.command == "PUT":
            digest = hashlib.md5(body)
            require(self.headers.get("Content-MD5") in (None, base64.b64encode(digest.digest()).decode()), "BadDigest")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(body)
            return 200, b"", {"ETag": f'"{digest.hexdigest()}"'}
        if self.command == "DELETE":
            path.unlink(missing_ok=True)
            return 204, b"", {}
        require(path.is_file(), "NoSuchKey")
        data, headers = path.read_bytes(), {"ETag": f'"{path.stat().st_mtime_ns}"', "Last-Modified": self.date_time_string(path.stat().st_mtime)}
        if part := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            begin, end = int(part[1]), min(int(part[2] or len(data)), len(data) - 1)
            return 206, data[begin:end + 1], {**headers, "Content-Range": f"bytes {begin}-{end}/{len(data)}"}
        return 200, data, headers

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        name, _, key = urllib.parse.unquote(url.path)[1:].partition("/")
        self.query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, key or self.query.get("prefix", "")))
        self.server.before(key)
        time.sleep(self.server.delay)
        try:
            with self.server.lock:
                status, data, headers = self.answer(name, key, body)
        except Refusal as code:
            status, text = ERRORS[str(code)]
            data, headers = f"<Error><Code>{code}</Code><Message>{text}</Message></Error>".encode(), {}
        self.send_response(status)
        for header in {**headers, "Content-Length": len(data)}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else data)

    do_HEAD = do_PUT = do_DELETE = do_GET


class Bucket(http.server.ThreadingHTTPServer):
    """The key may do all but `denied`, below the prefix `only_below`. `before` is called with the key of each request. A list has `page` keys at most."""
    request_queue_size = 64

    def __init__(self, folder, delay=0.03, page=1000):
        super().__init__(("127.0.0.1", 0), Request)
        self.top, self.url, self.lock = folder / "bucket", f"s3:http://127.0.0.1:{self.server_port}/bucket", threading.Lock()
        self.delay, self.page, self.requests, self.before = delay, page, [], lambda key: None
        self.denied, self.only_below, self.clock_ahead = (), "", 0
        self.top.mkdir(parents=True)

    def objects(self, below=""):
        return [path for path in (self.top / below).rglob("*") if path.is_file()]

    def handle_error(self, request, address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, address)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def fill_folders(top, count):
    for n in range(count):
        (top / f"{n // 100}/{n}").mkdir(parents=True)
        (top / f"{n // 100}/{n}/file").write_bytes(os.urandom(100))


def tree_of(top):
    return {path.relative_to(top): os.readlink(path) if path.is_symlink() else path.is_file() and path.read_bytes() for path in top.rglob("*")}
