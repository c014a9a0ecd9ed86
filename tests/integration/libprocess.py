"""The transport of Mesos' driver library in plain Python, with the same bytes on the wire.

A process listens on a port, and has names there: name@ip:port. It sends each message as a POST on a connection that it has opened itself, and does not wait
for the answer."""
import collections
import contextlib
import queue
import socket
import threading

from v0_messages import decode, encode, full_name

# kind is the short name of the type, such as "RunTaskMessage". It is "exited" if the connection that this process opened to `sender` has ended.
Message = collections.namedtuple("Message", "kind body sender to")


def split(address):
    """name, ip, port"""
    name, endpoint = address.split("@")
    ip, port = endpoint.rsplit(":", 1)
    return name, ip, int(port)


def request(sender, to, kind, data):
    """The bytes of one message. A message without data has no Transfer-Encoding and no Content-Length."""
    name, ip, port = split(to)
    head = f"POST /{name}/{full_name(kind)} HTTP/1.1\r\nUser-Agent: libprocess/{sender}\r\nLibprocess-From: {sender}\r\nConnection: Keep-Alive\r\nHost: {ip}:{port}\r\n"
    if not data:
        return f"{head}\r\n".encode()
    return f"{head}Transfer-Encoding: chunked\r\n\r\n{len(data):x}\r\n".encode() + data + b"\r\n0\r\n\r\n"


def read_body(stream, headers):
    if headers.get("transfer-encoding") != "chunked":
        size = int(headers.get("content-length", 0))
        body = stream.read(size)
        if len(body) < size:
            raise ConnectionError("the body is cut off")
        return body
    body = b""
    while size := int(stream.readline(), 16):
        body += stream.read(size)
        stream.readline()
    stream.readline()
    return body


def end(connection):
    """shutdown() wakes the thread that reads, and close() does not."""
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
    connection.close()


class Process:
    def __init__(self, name, ip="127.0.0.1", port=0, tls=None):
        """tls: two ssl.SSLContext, for the server and for the client."""
        self.listener = socket.create_server((ip, port))
        self.ip, self.port, self.tls = ip, self.listener.getsockname()[1], tls
        self.names = {name}  # messages to other names get 404
        self.address = self.address_of(name)
        self.inbox = queue.Queue()
        self.links, self.accepted = {}, []
        self.lock = threading.Lock()
        self.reads = threading.Event()  # clear it, and the process leaves further messages in the socket
        self.reads.set()
        threading.Thread(target=self.listen, daemon=True).start()

    def address_of(self, name):
        return f"{name}@{self.ip}:{self.port}"

    # ---- receiving ----

    def listen(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                threading.Thread(target=self.serve, args=(connection,), daemon=True).start()

    def serve(self, connection):
        with contextlib.suppress(OSError):
            connection = self.tls[0].wrap_socket(connection, server_side=True) if self.tls else connection
            self.accepted.append(connection)
            with connection, connection.makefile("rb") as stream:
                while self.reads.wait() and (line := stream.readline()):
                    headers = {}
                    while header := stream.readline().decode().strip():
                        key, value = header.split(":", 1)
                        headers[key.lower()] = value.strip()
                    _, name, kind = line.decode().split()[1].split("/")
                    kind, body = kind.rsplit(".", 1)[1], read_body(stream, headers)
                    if name in self.names:
                        self.inbox.put(Message(kind, decode(kind, body), headers["libprocess-from"], name))
                    # The sender of a single message has closed its connection already.
                    with contextlib.suppress(OSError):
                        connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n" % (b"202 Accepted" if name in self.names else b"404 Not Found"))

    def receive(self, seconds=60):
        """The next message. Raises queue.Empty if none comes."""
        return self.inbox.get(timeout=seconds)

    # ---- sending ----

    def connect(self, to):
        _, ip, port = split(to)
        connection = socket.create_connection((ip, port), timeout=60, source_address=(self.ip, 0))
        connection.settimeout(None)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.tls[1].wrap_socket(connection, server_hostname=ip) if self.tls else connection

    def watch(self, to, connection):
        """Read the answers, and report the end of the connection."""
        with contextlib.suppress(OSError):
            while connection.recv(65536):
                pass
        with self.lock:
            if self.links.get(split(to)[1:]) is connection:
                del self.links[split(to)[1:]]
                self.inbox.put(Message("exited", None, to, None))
        connection.close()

    def send(self, to, kind, body, sender=None):
        """Send on the lasting connection to that process. body is a dict, or bytes. Like the library, drop the message if the connection fails."""
        data = request(sender or self.address, to, kind, body if isinstance(body, bytes) else encode(kind, body))
        with self.lock, contextlib.suppress(OSError):
            if split(to)[1:] not in self.links:
                self.links[split(to)[1:]] = connection = self.connect(to)
                # Two threads may not use one TLS connection. So its answers stay unread, and this process does not notice its end.
                if not self.tls:
                    threading.Thread(target=self.watch, args=(to, connection), daemon=True).start()
            self.links[split(to)[1:]].sendall(data)

    def send_once(self, to, kind, body, sender=None):
        """Connect, send, and close without reading the answer."""
        with self.connect(to) as connection:
            connection.sendall(request(sender or self.address, to, kind, encode(kind, body)))

    def close(self):
        """Close all sockets, as the end of a real process does."""
        end(self.listener)
        with self.lock:
            links, self.links = list(self.links.values()), {}
        for connection in links + self.accepted:
            end(connection)
