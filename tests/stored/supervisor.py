"""Records what the supervisor of a native container says, and replays it. plugins/containerizer/mesos/helper/wire.h has the format.

    supervisor.py STATE_DIR RECORDING   be the supervisor in that directory"""
import json
import os
import pathlib
import socket
import struct
import subprocess
import sys

KEY_SIGNAL, KEY_PID, KEY_START = 32, 33, 36


def encode(kind, fields):
    body = kind + b"".join(struct.pack("<BI", key, len(data)) + data + b"\0" for key, data in fields)
    return struct.pack("<I", len(body)) + body


def decode(frame):
    fields, at = [], 5
    while at < 4 + struct.unpack_from("<I", frame)[0]:
        key, size = struct.unpack_from("<BI", frame, at)
        fields.append((key, frame[at + 5:at + 5 + size]))
        at += 6 + size
    return frame[4:5], fields


def receive(link):
    """Returns the next frame, or b"" at the end."""
    head = link.recv(4, socket.MSG_WAITALL)
    return head and head + link.recv(struct.unpack("<I", head)[0], socket.MSG_WAITALL)


def control_path(state_dir):
    """The real path may be too long for a socket."""
    return f"/proc/self/fd/{os.open(state_dir, os.O_PATH)}/control"


def record(state_dir):
    """Stop the container as an agent does. Returns the frames, in hexadecimal."""
    stop = encode(b"K", [(KEY_SIGNAL, struct.pack("<Q", 15))])
    with socket.socket(socket.AF_UNIX) as link:
        link.connect(control_path(state_dir))
        greeting = receive(link)
        link.sendall(stop)
        frames = {"greeting": greeting, "stop": stop, "end": receive(link), "status": (state_dir / "status").read_bytes()}
    return {name: frame.hex() for name, frame in frames.items()}


def with_own_pid(frame):
    own = {KEY_PID: os.getpid(), KEY_START: int(pathlib.Path("/proc/self/stat").read_text().rsplit(")", 1)[1].split()[19])}
    kind, fields = decode(frame)
    return encode(kind, [(key, struct.pack("<Q", own[key]) if key in own else data) for key, data in fields])


def replay(state_dir, recording):
    """Exits with 0 only after the recorded request. Like a real supervisor, it skips unknown frames and fields."""
    frames = {name: bytes.fromhex(text) for name, text in recording.items()}
    (state_dir / "record").write_bytes(with_own_pid((state_dir / "record").read_bytes()))
    stop_kind, stop_fields = decode(frames["stop"])
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(control_path(state_dir))
        server.listen()
        print("listening", flush=True)
        while True:
            with server.accept()[0] as link:
                link.sendall(with_own_pid(frames["greeting"]))
                while frame := receive(link):
                    kind, fields = decode(frame)
                    if kind == b"D":
                        sys.exit("the agent has destroyed the container")
                    if kind == stop_kind and set(stop_fields) <= set(fields):
                        (state_dir / "status").write_bytes(frames["status"])
                        link.sendall(frames["end"])
                        return


def start(state_dir, recording):
    process = subprocess.Popen([sys.executable, __file__, state_dir, json.dumps(recording)], stdout=subprocess.PIPE)
    process.stdout.readline()
    return process


if __name__ == "__main__":
    replay(pathlib.Path(sys.argv[1]), json.loads(sys.argv[2]))
