"""Lets only the database's own instances reach etcd, which listens on loopback.

The source address identifies an instance, because Muster's private network drops packets with a forged one. Unlike certificates, this needs
no change of etcd's member list. So it works beside instances of an older image, after a rollback, and while the passwords change."""
import concurrent.futures
import contextlib
import socket
import socketserver
import threading

from instance import NAMES, own_address


def addresses(name: str) -> list[str]:
    try:
        return socket.gethostbyname_ex(name)[2]
    except OSError:
        return []


def is_instance(address: str) -> bool:
    """Nothing is cached, since another task may inherit an address. The lookup of a dead instance must not delay the others."""
    pool = concurrent.futures.ThreadPoolExecutor(len(NAMES))
    lookups = [pool.submit(addresses, name) for name in NAMES]
    pool.shutdown(wait=False)
    return any(address in lookup.result() for lookup in concurrent.futures.as_completed(lookups))


def forward(source: socket.socket, sink: socket.socket) -> None:
    with contextlib.suppress(OSError):
        source.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65536):
            sink.sendall(data)
    # This wakes the thread of the other direction.
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class Connection(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        if not is_instance(self.client_address[0]):
            return
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.request.getsockname()[1])) as etcd:
            responses = threading.Thread(target=forward, args=(etcd, self.request), daemon=True)
            responses.start()
            forward(self.request, etcd)
            responses.join()


class Gate(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


def open_port(port: int) -> None:
    threading.Thread(target=Gate((own_address(), port), Connection).serve_forever, daemon=True).start()
