#!/usr/bin/env python3
"""The program `muster` stays one portable file. Usage: client.py BUILD FILE...

The files are those of lib/ that -Dclient_only=true compiles. This check reads the objects of an ordinary build, so it compiles nothing."""
import json
import pathlib
import platform
import re
import subprocess
import sys

from lint import without_comments

ROOT = pathlib.Path(__file__).resolve().parents[2]
BEYOND_POSIX = ROOT / "lib/os/beyond_posix.h"
# The names of POSIX.1-2024 that the program may use. Add one after you have found it in the standard. If macOS lacks it, add it to lib/os/macos_posix.
POSIX = set("""
    _exit abort accept accept4 access alphasort asprintf basename bind bsearch calloc ceil chdir chmod chown clock_gettime close closedir connect dirfd dirname
    dlerror dlopen dlsym dprintf dup dup2 environ execv execve execvp exp2 fabs fchmod fchmodat fchown fchownat fclose fcntl fdatasync fdopen fdopendir ferror fflush
    fgets floor fmax fmin fmod fnmatch fopen fork fprintf fputc fputs fread free freeaddrinfo fscanf fstat fstatat fsync ftruncate futimens fwrite gai_strerror glob globfree
    getaddrinfo getcwd getegid getentropy getenv geteuid getgid gethostname getline getnameinfo getpeername getpid getppid getsockname getsockopt getuid gmtime_r htonl htons
    in6addr_loopback inet_ntop inet_pton isatty kill ldexp link listen llround log2 lround lseek lstat malloc memchr memcmp memcpy memmem memmove memset mkdir
    mkdirat mkdtemp mkostemp mktime mmap munmap nftw ntohl ntohs open openat opendir pipe pipe2 poll posix_spawn posix_spawn_file_actions_adddup2
    posix_spawn_file_actions_addopen posix_spawn_file_actions_destroy posix_spawn_file_actions_init posix_spawnattr_destroy posix_spawnattr_init
    posix_spawnattr_setflags posix_spawnattr_setsigmask posix_spawnp pow pread pthread_create pthread_join pthread_sigmask pwrite qsort raise read readdir readlink
    readlinkat realloc realpath recv rename renameat rmdir round scandir send setenv setlocale setpgid setsockopt shutdown sigaction sigaddset sigemptyset snprintf socket socketpair sscanf
    stat stderr stdin stdout strcasecmp strchr strcmp strcspn strdup strlen strncasecmp strncmp strndup strnlen strpbrk strptime strrchr strspn strstr strtod
    strtoll strtoull symlink symlinkat sysconf tcgetattr tcsetattr tolower toupper umask uname unlink unlinkat unsetenv vasprintf vsnprintf waitid waitpid wcwidth write
""".split())
# Compilers and glibc's headers bring in these and all names with two underscores. The others are of jansson, llhttp and libyaml.
NOT_OURS = re.compile(r"_GLOBAL_OFFSET_TABLE_$|bcmp$|strcpy$|stpcpy$|__|json_|llhttp_|yaml_")


def output(*words):
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def plain_name(symbol):
    """glibc has variants for large files, for checks of sizes, and for versions of C."""
    variant = re.fullmatch(r"__(?:isoc\d+_|xpg_)(\w+)|__(\w+?)(?:_chk|_2)", symbol)
    return (variant[1] or variant[2] if variant else symbol).removesuffix("64")


def check_calls(build, parts):
    units = {}
    for unit in json.loads((build / "compile_commands.json").read_text()):
        source = (build / unit["file"]).resolve()
        if unit["output"].startswith(("cli/libmu_cli.a", "muster.p/")) or (source in parts and unit["output"].startswith("lib/") and (build / unit["output"]).exists()):
            units[source] = build / unit["output"]
    yield from (f"{path} is not built" for path in parts - units.keys())
    defined = set(output("nm", "--defined-only", "--extern-only", "--format=just-symbols", *units.values()).split())
    wrapped = set(re.findall(r"(\w+)\(", without_comments(BEYOND_POSIX.read_text() + BEYOND_POSIX.with_name("linux.h").read_text())))
    sources = {str(path): source for source, path in units.items()}
    for path, symbol in re.findall(r"^(.+): +U (\S+)$", output("nm", "--print-file-name", "--undefined-only", *units.values()), re.M):
        name, source = plain_name(symbol), sources[path]
        if symbol in defined or name in POSIX or NOT_OURS.match(name):
            continue
        if name not in wrapped or re.search(rf"(?<![\w.>]){name}\(", without_comments(source.read_text())):
            yield f"{source.relative_to(ROOT)} uses {name}: call it through {BEYOND_POSIX.relative_to(ROOT)}, or add its file to lib/os/meson.build, or add it to POSIX"


def check_libraries(program):
    """A build on another system than Debian 12 may lack the archives, or need a newer glibc."""
    system = platform.freedesktop_os_release()
    needed = set(re.findall(r"\(NEEDED\).*\[(lib.*?)\.so", output("readelf", "-d", program)))
    if system["ID"] == "debian" and needed - {"libc", "libm"}:
        yield f"the program needs {sorted(needed)}"
    newest = max(int(minor) for minor in re.findall(r"@GLIBC_2\.(\d+)", output("nm", "--dynamic", program)))
    if (system["ID"], system.get("VERSION_ID")) == ("debian", "12") and newest > 34:
        yield f"the program needs glibc 2.{newest}"


def main(build, *parts):
    build = pathlib.Path(build).resolve()
    complaints = [*check_calls(build, {pathlib.Path(part).resolve() for part in parts}), *check_libraries(build / "muster")]
    print(*complaints, f"{len(complaints)} complaints", sep="\n")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
