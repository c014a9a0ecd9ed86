"""Read the seccomp filters of a process from the kernel, and compute what they answer to each system call."""
import ctypes
import functools
import os
import struct

PTRACE_SEIZE, PTRACE_INTERRUPT, PTRACE_DETACH, PTRACE_SECCOMP_GET_FILTER = 0x4206, 0x4207, 17, 0x420c
WAIT_FOR_ALL = 0x40000000
ALLOW = 0x7fff0000
X86_64, I386, AARCH64, ARM = 0xc000003e, 0x40000003, 0xc00000b7, 0x40000028
# Values that Docker's profile tells apart in the first argument: personalities, socket families, and flags of clone().
ARGUMENTS = (0, 8, 38, 40, 0x20000, 0x40000, 0x10000000, 0x20000000, 0x40000000, 0xffffffff, 1 << 32 | 38)


def filters_of(pid):
    libc = ctypes.CDLL(None, use_errno=True)
    libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]
    if libc.ptrace(PTRACE_SEIZE, pid, None, None) or libc.ptrace(PTRACE_INTERRUPT, pid, None, None):
        raise OSError(ctypes.get_errno(), f"trace {pid}")
    os.waitpid(pid, WAIT_FOR_ALL)
    programs, code = [], ctypes.create_string_buffer(8 * 4096)
    while (count := libc.ptrace(PTRACE_SECCOMP_GET_FILTER, pid, len(programs), code)) > 0:
        programs.append(tuple(struct.iter_unpack("=HBBI", code.raw[:8 * count])))
    libc.ptrace(PTRACE_DETACH, pid, None, None)
    return tuple(programs)


def answer(program, data):
    """Interpret the instructions of classic BPF that libseccomp and runc write."""
    comparisons = {0x15: lambda a, k: a == k, 0x25: lambda a, k: a > k, 0x35: lambda a, k: a >= k, 0x45: lambda a, k: a & k}
    at = accumulator = 0
    while True:
        code, yes, no, constant = program[at]
        at += 1
        if code == 0x06:
            return constant
        if code == 0x20:
            accumulator, = struct.unpack_from("=I", data, constant)
        elif code == 0x54:
            accumulator &= constant
        elif code == 0x05:
            at += constant
        else:
            at += yes if comparisons[code](accumulator, constant) else no


def allowed_calls(pid):
    return allowed_by(filters_of(pid))


@functools.cache
def allowed_by(programs):
    """The set of (architecture, number, first argument) that all these filters allow."""
    arches = (AARCH64, ARM) if os.uname().machine == "aarch64" else (X86_64, I386)
    calls = [(arch, number, argument) for arch in arches for number in range(480) for argument in ARGUMENTS]
    return {call for call in calls if all(answer(p, struct.pack("=IIQQ40x", call[1], call[0], 0, call[2])) == ALLOW for p in programs)}
