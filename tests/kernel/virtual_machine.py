"""A host with Debian 13 and its own kernel, in QEMU. It is on the bridge of tests/package/machines.py, so call machines.isolate() first."""
import contextlib
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "package"))
import machines  # noqa: E402
from machines import ADDRESSES, VISITOR, WORK, call  # noqa: E402
from cluster import check, wait  # noqa: E402

# Without wireguard-go, a tunnel can only be the kernel's.
PACKAGES = [name for name in machines.PACKAGES if name not in ("zookeeper", "ufw", "wireguard-go")]
PACKAGES += ["linux-image-cloud-amd64", "initramfs-tools", "udev", "kmod", "apparmor"]
# With the default number of process ids, a task that forks without end would run out of memory first.
THREADS_MAX = 1500
# The time limit of each command and event. Emulation on a busy machine is very slow.
SECONDS = 900

# This stands in for sshd, whose logins take seconds under emulation. A NUL ends the command, and another one precedes the exit status.
SHELL = r"""IFS= read -rd '' command
env --default-signal bash -ec "$command" 2>&1 # nc ignores SIGCHLD, which breaks apt
printf '\0%d' $?
"""
SHELL_UNIT = """[Service]
ExecStart=busybox nc -ll -p 22 -e /bin/bash /etc/test-shell
WorkingDirectory=/root
Environment=HOME=/root USER=root DEBIAN_FRONTEND=noninteractive
[Install]
WantedBy=multi-user.target
"""


def base_system():
    return machines.base_system(PACKAGES, "13")


def accelerator():
    # Some virtual machines have a /dev/kvm without the CPU's support. QEMU accepts it, and then the boot stalls.
    if os.access("/dev/kvm", os.R_OK | os.W_OK) and re.search(r"\b(vmx|svm)\b", pathlib.Path("/proc/cpuinfo").read_text()):
        return ["-accel", "kvm", "-cpu", "host"]
    return ["-accel", "tcg"]


class VirtualMachine:
    """It has one CPU and 1 GB of memory. The methods are like those of machines.Machine."""

    def __init__(self, name):
        self.name, self.address = name, ADDRESSES[name]
        self.folder = WORK / f"vm-{name}"
        self.qemu = None

    def __repr__(self):
        return self.name

    def create(self, package):
        """Make the disk, with the package as muster.deb in root's home, and the network interface."""
        root = self.folder / "root"
        root.mkdir(parents=True)
        call("tar", "-C", root, "-xf", base_system())
        shutil.copy(package, root / "root/muster.deb")
        names = {"localhost": "127.0.0.1", **ADDRESSES, self.name: "127.0.1.1"}
        settings = {
            "hosts": "".join(f"{address} {name}\n" for name, address in names.items()),
            "hostname": f"{self}\n",
            "machine-id": f"{uuid.uuid4().hex}\n",
            "resolv.conf": "",
            "network/interfaces": f"auto lo eth0\niface lo inet loopback\niface eth0 inet static\n address {self.address}/16\n gateway {VISITOR}\n",
            "fstab": "/dev/vda / ext4 defaults 0 0\n",
            "test-shell": SHELL,
            "systemd/system/test-shell.service": SHELL_UNIT,
        }
        for path, text in settings.items():
            (root / "etc" / path).write_text(text)
        call("systemctl", f"--root={root}", "enable", "test-shell", "docker")
        for name in "vmlinuz", "initrd.img":
            shutil.copy(next(root.glob(f"boot/{name}-*")), self.folder / name)
        call("mkfs.ext4", "-q", "-d", root, self.folder / "disk.img", "16g")
        shutil.rmtree(root)
        call("ip", "tuntap", "add", f"tap-{self}", "mode", "tap")
        call("ip", "link", "set", f"tap-{self}", "master", "br0", "up")

    def power_on(self):
        self.qemu = subprocess.Popen(
            ["qemu-system-x86_64", *accelerator(), "-m", "1024", "-nodefaults", "-display", "none", "-serial", "file:console",
             "-kernel", "vmlinuz", "-initrd", "initrd.img", "-append", f"root=/dev/vda quiet console=ttyS0 net.ifnames=0 sysctl.kernel.threads-max={THREADS_MAX}",
             "-drive", "file=disk.img,format=raw,if=virtio", "-device", "virtio-rng-pci",
             "-netdev", f"tap,id=net,ifname=tap-{self},script=no,downscript=no", "-device", "virtio-net-pci,netdev=net,romfile="],
            cwd=self.folder, stdin=subprocess.DEVNULL)
        self.wait_for_boot()

    def wait_for_boot(self):
        def is_up():
            check(self.qemu.poll() is None, "QEMU runs")
            return self.attempt("test ! -e /run/rebooting; systemctl is-system-running --wait", 60)[1].strip() in ("running", "degraded")
        wait(is_up, f"{self} boots", SECONDS, every=3)

    def reboot(self):
        self.run("touch /run/rebooting")
        self.attempt("reboot", 60)  # the shutdown may kill this command
        self.wait_for_boot()

    def cut_power(self):
        self.qemu.kill()
        self.qemu.wait()

    def attempt(self, command, seconds=SECONDS, text=""):
        """The status and the output of a command. `text` is its input. The status is None if the host does not respond."""
        try:
            with socket.create_connection((self.address, 22), seconds) as connection, connection.makefile(errors="replace") as response:
                connection.sendall(f"{command}\0{text}".encode())
                connection.shutdown(socket.SHUT_WR)
                received = response.read()
        except OSError as error:
            return None, str(error)
        output, separator, status = received.rpartition("\0")
        return (int(status), output) if separator else (None, received)

    def run(self, command, text=""):
        status, output = self.attempt(command, text=text)
        check(status == 0, f"{self}: `{command}` works, but it exited with {status}:\n{output}")
        return output

    def write(self, path, text):
        self.run(f"mkdir -p $(dirname {path}); cat >{path}", text)

    @contextlib.contextmanager
    def running(self):
        try:
            self.power_on()
            yield
        except Exception:
            print(f"==== the console of {self}\n{(self.folder / 'console').read_text(errors='replace')[-8000:]}")
            print(f"==== the journal of {self}\n{self.attempt('journalctl --lines=200; muster status', 120)[1]}", flush=True)
            raise
        finally:
            self.cut_power()
