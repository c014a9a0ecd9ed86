#!/usr/bin/env python3
"""Check the rules that a compiler does not know. Prints "file:line: message", and exits with 1.

Usage: lint.py ROOT            all rules
       lint.py ROOT --format   clang-format only (separate, because it is slower)

The rules: a folder includes only certain other folders, and a .c file includes its own header
first. Some functions are banned, and functions have a maximum size. There are no
sleeps, disabled asserts, notes about unfinished work, or paths of one machine. No program matches Muster's own sentences. If a document names a file, that file must exist.
The core names no back end.

A comment `NOLINT(rule): reason` on a line, or on the line above, exempts that line. For the size
of a function, this is the line where the function begins.
"""
import hashlib
import os
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys

# These parts of lib/base hold none of the core's types. Each user of lib/kit may include them, and links its own copy (mu_plain).
PLAIN_HEADERS = {"lib/base/alloc.h", "lib/base/base64.h", "lib/base/parse.h", "lib/base/utf8.h"}
# The word "muster-kit" stands for what that package installs: lib/kit and these.
KIT_HEADERS = PLAIN_HEADERS | {f"lib/base/{name}.h" for name in "check hash heap host_calls list map sm vec".split()} | {"lib/apps/mounts/mounts.h"}
SERVICES_HEADERS = {"lib/base/hash.h", "lib/base/list.h", "lib/base/map.h"}  # lib/services brings a copy of these, too
# These headers only hold names: the parameters of a container or an executor, a mark of results, the release of Mesos, a directory, the secrets and ports of an app,
# and a view. older/words.h, rollback/protection.h, applying/manual.h and applying/old_passwords.h are pure, and rights/verdict.h only reads views. Each user of lib/domain may include them.
PARAMETER_HEADERS = {"lib/apps/app_executor.h", "lib/apps/check_left_out.h", "lib/containers/docker_options.h", "lib/containers/docker/needs.h",
                     "lib/containers/linux_info.h", "lib/peers/mesos_release.h",
                     "lib/apps/port_check.h", "lib/apps/app_confinement.h", "lib/apps/drained_host.h",
                     "lib/containers/abilities.h", "lib/containers/nest.h", "lib/containers/output_times.h",
                     "lib/apps/app_borrows.h", "lib/apps/app_network.h", "lib/apps/app_of_task.h", "lib/apps/app_ports.h", "lib/apps/app_secrets.h", "lib/apps/job_view.h",
                     "lib/apps/compose_service.h", "lib/apps/mounts/mounts.h", "lib/apps/mounts/new_files.h", "lib/apps/mounts/writes.h", "lib/apps/applying/owners.h",
                     "lib/apps/project_secrets.h", "lib/apps/compose/wording.h", "lib/apps/backups/recovery.h",
                     "lib/apps/home_keys.h", "lib/apps/local_volume.h", "lib/containers/may_finish.h", "lib/apps/moves.h", "lib/containers/rlimits.h", "lib/services/traffic/evidence.h",
                     "lib/services/traffic/site.h", "lib/rights/verdict.h", "lib/apps/rollback/protection.h",
                     "lib/apps/applying/manual.h", "lib/apps/applying/old_passwords.h", "lib/apps/applying/guards.h", "lib/apps/applying/stop_timeout.h", "lib/apps/app_failover.h",
                     "lib/apps/app_fields.h", "lib/apps/backups/pins.h", "lib/apps/task_files.h", "lib/views/problem_keys.h",
                     "lib/containers/compose_labels.h", "lib/containers/images/ids.h", "lib/containers/partners.h", "lib/apps/applying/project_keys.h",
                     "lib/apps/secret_names.h", "lib/peers/older/words.h", "lib/apps/task_key.h", "lib/containers/images/pins.h", "lib/rights/principal_view.h",
                     "lib/apps/compose/codec_write.h", "lib/apps/compose/derive.h", "lib/apps/compose/volumes.h", "lib/apps/image_repository.h",
                     "lib/apps/prepared_view.h", "lib/views/clone_view.h", "lib/views/distant_view.h", "lib/peers/versions.h", "lib/views/runtimes.h",
                     "lib/records/migrate/descriptions.h", "lib/records/migrate/outcomes.h",
                     "lib/views/plugin_view.h", "lib/apps/app_engine.h", "lib/views/free_space.h"}
C_HEADERS = {"stdbool.h", "stddef.h", "stdint.h"}
# Headers of third-party libraries; every other <...> without muster/ is the C library's.
LIBRARIES = {"uv.h", "ltdl.h", "jansson.h", "zlib.h", "llhttp.h", "zookeeper/zookeeper.h",
             "archive.h", "archive_entry.h", "isa-l/igzip_lib.h", "cmocka.h", "seccomp.h", "sqlite3.h", "yaml.h"}
LIBRARY_PREFIXES = ("curl/", "zookeeper/", "openssl/", "wslay/", "protobuf-c/", "ldns/")

# For each folder: what it may include besides itself, <muster/...> and the C library. A word is a folder of core/, cli/modes/ or lib/ with its
# subfolders, or a library's header. "locked" stands for <muster/locked/...>. The longest folder that matches a file counts.
PURE = "base domain"
COMMON = "kit apps containers peers rights services/traffic views"  # what the word "common" stands for
ARROWS = {
    "core/include/muster": "",
    "core/include/muster/locked": f"locked {PURE}",

    "lib/base": "",
    "lib/domain": "base",
    "lib/codec": f"{PURE} jansson.h",
    "lib/mesos": f"{PURE} codec jansson.h protobuf-c/",
    "lib/system": "base uv.h curl/",
    "lib/tls": "base openssl/",
    "lib/gzip": "base zlib.h",
    "lib/credentials": "base codec tls jansson.h",
    "lib/join": "base system tls credentials jansson.h",
    "lib/backup": "base",
    "lib/store": f"{PURE} backup",
    "lib/checks": PURE,
    "lib/probe": f"{PURE} system curl/",
    "lib/launch": PURE,
    "lib/records": f"{PURE} codec jansson.h",
    "lib/cron": "base",
    "lib/jobs": PURE,

    "lib/kit": "llhttp.h uv.h jansson.h",  # outside plugins get it, so it knows none of the others
    "lib/interfaces": "muster-kit apps containers services/traffic jobs",  # all but the kit may include these headers
    "lib/peers": "kit",
    "lib/containers": "kit apps",
    "lib/apps": "kit containers services/traffic",
    "lib/apps/compose": "muster-kit apps containers",
    "lib/apps/mounts": "muster-kit apps containers",
    "lib/services/traffic": "kit apps containers",
    "lib/rights": "kit apps containers services/traffic views",
    "lib/views": "kit peers rights",
    "lib/definitions": "common",
    "lib/definitions/own": "common credentials definitions cron",
    "lib/definitions/jobs": f"{PURE} common definitions cron jobs launch",
    "lib/services": "base kit apps jansson.h",
    "lib/zk": "kit uv.h zookeeper/",

    "core/election/machine": "base",
    "core/election": f"{PURE} kit peers http",

    "core/master/machine": f"locked {PURE}",
    "core/master/codec": f"{PURE} codec master/machine jansson.h",
    "core/master": f"locked {PURE} codec backup store election http link",

    "core/agent/machine": f"locked {PURE} checks",
    "core/agent/codec": f"{PURE} codec agent/machine jansson.h",
    "core/agent": f"locked {PURE} checks probe codec common system http flags link uv.h",

    "core/link": f"{PURE} codec common",
    "core/http": "base peers system tls gzip uv.h curl/ llhttp.h",
    "core/access": "base codec rights tls credentials http jansson.h",
    "core/journal": "base system uv.h",
    "core/host": "base system tls http journal uv.h",
    "core/flags": f"{PURE} codec system zk uv.h jansson.h",
    "core/loader": "locked base flags ltdl.h",
    "core/process": f"locked {PURE} store system tls credentials join access http journal host flags loader election/driver master/driver "
                    "agent/driver remote log leader peers uv.h",

    "cli/modes/remote": f"locked {PURE} common election link flags",
    "cli/modes/log": "base system flags journal uv.h",
    "cli/modes/leader": "base system zk flags host loader uv.h",

    "cli": "base common system credentials join backup definitions/changes definitions/json curl/ jansson.h yaml.h",

    # Plugins on the stable ABI use only libraries that hold none of the core's types. A plugin that is not named here may include `common`.
    "plugins/election/zk": "kit peers zk",
    "plugins/registry/zk": "kit zk",
    "plugins/registry/replicated_log": "kit peers zk uv.h",
    "plugins/containerizer/mesos": "base kit apps containers credentials services/traffic views uv.h seccomp.h "
                                   "system curl/ openssl/ archive.h archive_entry.h isa-l/igzip_lib.h",  # this line is for muster-image
    "plugins/containerizer/docker": "kit apps containers views uv.h",
    "plugins/containerizer/external": "kit containers uv.h",
    "plugins/extension/fetcher/program": "base kit system curl/",  # a program, and no plugin
    "plugins/api/marathon": "common definitions",
    "plugins/api/muster": "base common definitions",
    "plugins/api/secrets": "base common join system openssl/",
    "plugins/api/services": "base common services",
    "plugins/api/traffic": "common muster-kit services uv.h openssl/",
    "plugins/api/traffic/names": "base system services uv.h ldns/",  # a program, and no plugin
    "plugins/api/ui": "common wslay/ openssl/",

    "plugins/extension/acl_review": "base credentials jansson.h",
    "plugins/extension/alerts/machine": "base",
    "plugins/extension/alerts/program": "muster-kit curl/",
    "plugins/extension/alerts": "muster-kit apps definitions/changes",
    "plugins/extension/autoscale": "muster-kit",
    "plugins/extension/backups/machine": "base",
    "plugins/extension/backups": "base common cron uv.h jansson.h openssl/",
    "plugins/extension/certificates/program": "base common system curl/ ldns/ openssl/",
    "plugins/extension/certificates": "base common jansson.h",
    "plugins/extension/client": "muster-kit credentials",
    "plugins/extension/floating": "muster-kit services/traffic views system jansson.h",
    "plugins/extension/folders": "muster-kit apps containers rights jansson.h",
    "plugins/extension/forward": "muster-kit peers rights uv.h",
    "plugins/extension/history": "common definitions jansson.h sqlite3.h",
    "plugins/extension/identities": "base common credentials join system",
    "plugins/extension/images": "muster-kit apps containers peers rights views uv.h openssl/",
    "plugins/extension/join_server": "muster-kit rights join jansson.h",
    "plugins/extension/judge": "muster-kit apps services/traffic",
    "plugins/extension/logs": "muster-kit apps containers rights jansson.h",
    "plugins/extension/masters": "muster-kit containers peers views join zk",
    "plugins/extension/people": "muster-kit apps services/traffic views credentials join system",
    "plugins/extension/turns": "muster-kit apps rights",
    "plugins/extension/state_check": "base common",
    "plugins/extension/store": "locked base backup common",
    "plugins/extension/supplies": "muster-kit containers views peers tls jansson.h",
    "plugins/extension/volume_program": "muster-kit",

    "plugins/framework/apps/machine": f"{PURE} launch jobs",
    "plugins/framework/apps": f"locked {PURE} codec launch jobs records store checks probe uv.h jansson.h",
    "plugins/framework/jobs/machine": f"{PURE} launch cron jobs",
    "plugins/framework/jobs": f"locked {PURE} codec launch records store cron jobs jansson.h",
    "plugins/framework/skeleton": f"locked {PURE}",

    "plugins/extension/fetcher": f"locked {PURE} common system",
    "plugins/extension/projects": f"locked {PURE} common codec definitions jobs records services jansson.h",
    "plugins/extension/usage": f"locked {PURE} system",

    "plugins/api/jobs": f"locked {PURE} common definitions cron jobs",
    "plugins/api/mesos_v1": f"locked {PURE} common codec mesos protobuf-c/",
    "plugins/api/mesos_v0": f"locked {PURE} common codec mesos uv.h protobuf-c/",
}

BANNED = {  # function: (what to use instead, files where it is allowed)
    **{f: ("mu_buf or snprintf", ()) for f in
       ("strcpy", "strcat", "sprintf", "vsprintf", "strncpy", "stpcpy", "gets")},
    **{f: ("lib/base/parse.h", ("lib/base/parse.c",)) for f in
       ("atoi", "atol", "atoll", "atof", "strtol", "strtoul", "strtoll", "strtoull")},
    "strtod": ("lib/base/parse.h", ("lib/base/parse.c", "lib/base/decimal.c")),
    **{f: ("mu_time_format", ()) for f in
       ("localtime", "gmtime", "ctime", "asctime", "localtime_r", "ctime_r")},
    **{f: ("host->random or base/prng.h", ()) for f in ("rand", "random", "srand", "drand48")},
    **{f: ("a timer or an event", ()) for f in ("sleep", "usleep", "nanosleep", "uv_sleep")},
    **{f: ("system/clock.h or host->now_ms", ("lib/system/clock.c",)) for f in
       ("time", "clock_gettime", "gettimeofday", "uv_hrtime")},
    "strtok": ("strcspn", ()), "alloca": ("mu_xalloc", ()), "system": ("uv_spawn", ()),
    "strerror": ("mu_strerror", ()), "strerror_r": ("mu_strerror", ()),
    "signal": ("sigaction or uv_signal", ("main.c",)), "exit": ("a return", ("main.c",)),
}
SLEEPS = ("sleep", "usleep", "nanosleep", "uv_sleep")
CALL = re.compile(r"(?<![\w.>])(" + "|".join(sorted(BANNED, key=len, reverse=True)) + r")\s*\(")

# Programs read members, and people read sentences. Only these files may search a text for two words.
MAY_MATCH_WORDS = {
    "lib/peers/older/words.c": "Mesos, Marathon, and stored status updates",
    "lib/records/migrate/outcomes.c": "records of earlier releases",
    # The others match the texts of other programs.
    "cli/translate/mounts.c": "the PEM header of a private key",
    "cli/translate/stored/docker_config.c": "Docker's credential helpers",
    "cli/connection/client.c": "libcurl's error for a certificate with other names",
    "cli/documents/yaml_reader.c": "libyaml's errors",
    "cli/ssh/remote.c": "sudo's refusal without a terminal",
    "plugins/extension/backups/program/repository.c": "the errors of restic and ssh",
    "plugins/extension/backups/program/restic.c": "restic's warnings",
    "plugins/extension/certificates/program/lego_log.c": "lego's log",
    "core/agent/machine/retirement.c": "Mesos' 'marked gone', which Muster's masters repeat",
    "core/http/client/http_call.c": "OpenSSL's errors",
    "core/journal/journal_file.c": "/proc/locks",
    "core/loader/loader.c": "dlerror()",
    "lib/definitions/changes/hiding.c": "the PEM header of a private key",
    "lib/zk/link.c": "the log of libzookeeper",
    "plugins/api/mesos_v1/plugin.c": "Mesos' refusals of malformed calls, which Muster's masters repeat",
    "plugins/api/traffic/haproxy/answers.c": "HAProxy's answers and log",
    "plugins/api/traffic/haproxy/https.c": "HAProxy's answers",
    "plugins/containerizer/docker/self_test/codec_test.c": "the name of the engine's operating system",
    "plugins/containerizer/docker/self_test/findings.c": "the engine's errors",
    "plugins/api/traffic/haproxy/process.c": "HAProxy's answers and log",
    "plugins/api/traffic/private/engine_rules.c": "the rules that iptables lists",
    "plugins/containerizer/docker/container/engine_calls.c": "Docker's errors",
    "plugins/containerizer/docker/engine/engine.c": "Docker's errors",
    "plugins/containerizer/docker/exec/reason.c": "the errors of Docker and runc",
    "plugins/containerizer/docker/images/pulls.c": "Docker's progress of a pull",
    "plugins/containerizer/docker/output/logs.c": "Docker's errors",
    "plugins/extension/fetcher/program/unpack.c": "the errors of tar, gzip and unzip",
    "plugins/containerizer/mesos/images/skopeo.c": "skopeo's errors",
    "plugins/framework/apps/machine/link.c": "Mesos' 'has been removed', which Muster's masters repeat",
    "plugins/framework/apps/machine/scheduler.c": "Mesos' 'marked gone', which Muster's masters repeat",
    "plugins/framework/jobs/machine/link.c": "Mesos' 'has been removed', which Muster's masters repeat",
}
# function: the positions of the arguments that it searches for. A function that passes a parameter on to one of them counts too.
MATCHERS = {"strstr": {1}, "strcasestr": {1}, "memmem": {2}, "sscanf": {1}, "strncmp": {0, 1}, "strncasecmp": {0, 1}}
LITERAL = r'"(?:\\.|[^"\\\n])*"'

# The core treats all back ends alike. One table names those that a process gets by default.
DEFAULTS_TABLE = "core/flags/defaults.c"
# These files list the flags of Mesos and Marathon with their help. Their rows may name a back end, and their functions may not.
FLAG_TABLES = ("core/flags/options_table.c", "core/flags/foreign_flags.c")
# "Docker" with a capital is a type of container in Mesos' API. "mesos" and "external" are also plain words, so they count only alone.
BACK_END = re.compile(r'\b(zk|(?i:zookeeper)|etcd|in_memory|replicated[_ ]log|log_storage|log_peers|docker)\b|^"(mesos|external)"$')

TEXT_RULES = [
    ("unfinished", re.compile(r"\b(TODO|FIXME|XXX|HACK)\b"),
     "unfinished: finish it, or file an issue"),
    ("machine-path", re.compile(r"(?<![\w.])/(home|root|work|Users)/\w"),
     "a path of one machine"),
    ("typedef-struct", re.compile(r"^\s*typedef\s+(struct|enum|union)\b"),
     "typedef of a struct hides what it is"),
    ("gnu-source", re.compile(r"^\s*#\s*define\s+_GNU_SOURCE"), "meson.build defines it"),
    ("disabled-code", re.compile(r"^\s*#\s*if\s+0\b"), "disabled code"),
    ("pragma-once", re.compile(r"^\s*#\s*pragma\s+once"), "use an include guard"),
]
# A Compose service has a description. Its older labels and the names of its volumes have one reader, and the writers in the CLI.
CONVENTION = re.compile(r'"MUSTER_PORT_VARIABLES|"MUSTER_COMPOSE_(PRIVATE|HOLDER|WRITERS|PROJECT|PATH_|VOLUME_)|"(host|at|dir|file)-"|'
                        r'\b(PLUG|CMP)_LABEL_(PORT_VARIABLES|PRIVATE|HOLDER|WRITERS|PROJECT|PATH|VOLUME)\b|'
                        r'\b(PLUG_NAME_OF_\w+|PLUG_PIN_MB|plug_(has|kind_of)_made_name|plug_has_label_of_service)\b')
MAY_KNOW_CONVENTIONS = (
    "lib/apps/compose/", "lib/apps/compose_service.h", "tests/",
    "lib/rights/harmless.c",  # lists the labels that need no approval
    "plugins/api/marathon/apply/codec_retired.c",  # writes the labels of a removed service
    "cli/described.c",  # for responses without a description
    "cli/translate/names/", "cli/compose/removal.c",  # the engine's name of a volume, which only its label has
    *(f"cli/translate/{name}." for name in "holders networks path_results paths stores translate volumes".split()))
# The source of a Compose service only names changes. The files outside lib/definitions/changes only copy it.
SOURCE = re.compile(r"\b(mu_compose_get_source|mrt_source_open|display_source)\b")
MAY_KNOW_SOURCE = ("lib/definitions/changes/", "core/include/muster/compose_source.h", "lib/domain/app/compose.c", "lib/apps/compose/derive.c",
                   "lib/definitions/own/codec_compose.c", "lib/records/app_json.c", "tests/")
# Docker's `mount` parameter has one writer and one decoder.
MOUNT_TEXT = re.compile(r'"(type=volume\b|,(source|target)=)')
MAY_KNOW_MOUNT_TEXT = ("cli/translate/", "lib/apps/mounts/", "lib/containers/docker/", "plugins/containerizer/docker/", "tests/")
DISABLED_ASSERT = re.compile(r"(//|/\*)\s*(assert\w*|MU_ASSERT|MU_PRE|MU_POST)\s*\(.*\)\s*;")

MAX_FUNCTION_LINES = 80
MAX_FILE_BYTES = 512 * 1024


class Lint:
    def __init__(self, root):
        self.root = root
        self.count = 0

    def say(self, path, line, rule, text):
        print(f"{path}:{line}: {text} [{rule}]")
        self.count += 1


def tracked(root):
    """Files of the tree: git's list, or (in a release archive) all but build directories."""
    if (root / ".git").exists() and shutil.which("git"):
        done = subprocess.run(["git", "-C", str(root), "ls-files", "-co", "--exclude-standard"],
                              capture_output=True, text=True, check=True)
        return [p for p in done.stdout.splitlines() if (root / p).is_file()]
    return [str(p.relative_to(root)) for p in root.rglob("*")
            if p.is_file() and not p.relative_to(root).parts[0].startswith(("build", ".git"))]


def without_comments(text):
    """Comments and the contents of string and character literals become blanks."""
    pattern = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)

    def blank(match):
        s = match.group(0)
        return re.sub(r"[^\n]", " ", s)
    return pattern.sub(blank, text)


def is_let_off(lines, number, rule):
    for at in (number - 1, number - 2):
        if 0 <= at < len(lines):
            match = re.search(r"NOLINT\(([\w-]+)\): \S", lines[at])
            if match and match.group(1) == rule:
                return True
    return False


def folder_of(path):
    """The longest folder of ARROWS that holds the file, or else the file's plugin. None for tests."""
    named = [folder for folder in ARROWS if path.startswith(folder + "/")]
    match = re.match(r"(plugins/\w+/\w+|core/\w+|lib/\w+)/", path)
    return max(named, key=len) if named else match and match.group(1)


def resolve(root, path, name):
    """The file that `#include "name"` means, relative to the root. None if there is none."""
    name = re.sub(r"^mesos/(\w+)\.pb-c\.h$", r"mesos/proto/\1.proto", name)  # generated from that file
    name = name.replace("flags/built_plugins.h", "flags/meson.build")  # likewise
    name = name.replace("process/man_text.h", "process/muster.8.in")  # likewise
    plugin = "/".join(path.split("/")[:3])
    for base in (posixpath.dirname(path), plugin, "core", "cli/modes", "lib", "."):
        target = posixpath.normpath(posixpath.join(base, name))
        if (root / target).is_file():
            return target
    return None


def include_error(root, path, folder, name, is_system):
    allowed = ARROWS.get(folder, "common" if folder.startswith("plugins/") else "").replace("common", COMMON).split()
    if name.startswith("muster/"):
        if name.startswith("muster/locked/") and "locked" not in allowed:
            return f"{folder} may not use the locked interface"
        return None if is_system else "public headers are included with <>"
    if is_system:
        if folder == "core/include/muster" and name not in C_HEADERS:
            return f"public headers may include {', '.join(sorted(C_HEADERS))} only"
        is_library = name in LIBRARIES or name.startswith(LIBRARY_PREFIXES)
        if not is_library or name in allowed or any(a.endswith("/") and name.startswith(a) for a in allowed):
            return None
        if name == "jansson.h" and folder.startswith(("plugins/", "lib/kit", "lib/containers", "lib/definitions")) and not folder.endswith("/machine"):
            return None if posixpath.basename(path).startswith("codec") else "jansson is for codec*.c"
        return f"{folder} may not use this library"
    target = resolve(root, path, name)
    if target is None:
        return "no such header"
    if target in ("lib/os/beyond_posix.h", "lib/os/durable_file.h") and folder.startswith(("lib/", "cli")) and path.endswith(".c"):
        return None
    if target in PLAIN_HEADERS and "kit" in allowed + [folder.removeprefix("lib/")]:
        return None
    if "muster-kit" in allowed and (target in KIT_HEADERS or target.startswith("lib/kit/")) and target != "lib/kit/http_wire.h":
        return None
    if target.startswith("lib/interfaces/") and folder not in ("lib/base", "lib/kit") and not folder.startswith("core/include"):
        return None
    if target in SERVICES_HEADERS and "services" in allowed:
        return None
    if target in PARAMETER_HEADERS and "domain" in allowed + [folder.removeprefix("lib/")]:
        return None
    places = [folder] + [f"{top}/{word}" for word in allowed for top in ("core", "cli/modes", "lib")]
    if any(target.startswith(place + "/") for place in places):
        return None
    return f"{folder} may include {', '.join(allowed) or 'its own headers'} only"


def check_includes(lint, path, lines):
    folder = folder_of(path)
    if folder is None:
        return
    first = None
    for number, line in enumerate(lines, 1):
        match = re.match(r'\s*#\s*include\s*([<"])([^>"]+)[>"]', line)
        if not match:
            continue
        name = match.group(2)
        first = first or (number, name)
        error = include_error(lint.root, path, folder, name, match.group(1) == "<")
        if error and not is_let_off(lines, number, "include"):
            lint.say(path, number, "include", f"'{name}': {error}")
    own = path[:-2] + ".h"
    is_public = first and first[1].startswith("muster/")  # its own header may be a public one
    if path.endswith(".c") and (lint.root / own).is_file() and first and not is_public:
        if first[1].rsplit("/", 1)[-1] != own.rsplit("/", 1)[-1]:
            lint.say(path, first[0], "own-header", "the own header comes first")


def check_calls(lint, path, code, lines):
    is_test = path.startswith("tests/")
    for number, line in enumerate(code.split("\n"), 1):
        for match in CALL.finditer(line):
            name = match.group(1)
            instead, places = BANNED[name]
            if is_test and name not in SLEEPS:
                continue
            if path in places or path.rsplit("/", 1)[-1] in places:
                continue
            if re.match(r"\s*#\s*define", line) or is_let_off(lines, number, "banned"):
                continue
            lint.say(path, number, "banned", f"{name}(): use {instead}")


def calls_of(code, names):
    """Yield (name, offset, [(begin, end) of each argument]) for each call. `code` has no comments and literals."""
    for match in re.finditer(r"\b(\w+)\(", code):
        if match.group(1) not in names:
            continue
        depth, begin, spans = 0, match.end(), []
        for sign in re.compile(r"[(){},]").finditer(code, match.end()):
            depth += (sign.group() in "({") - (sign.group() in ")}")
            if depth < 0 or (depth == 0 and sign.group() == ","):
                spans.append((begin, sign.start()))
                begin = sign.end()
            if depth < 0:
                break
        yield match.group(1), match.start(), spans


def has_two_words(text):
    """True if a literal of this C text has two words. Conversions such as %d are no words."""
    runs = ("".join(s[1:-1] for s in re.findall(LITERAL, run)) for run in re.findall(rf"(?:{LITERAL}[\s\\]*)+", text))
    return any(re.search(r"[A-Za-z]\S* +\S*[A-Za-z]", re.sub(r"%\*?\d*l*[a-z]|\\.", "", run)) for run in runs)


def is_phrase(name, text, code):
    """True if the file defines `name` as a macro, a constant or a table with two words in a literal."""
    forms = rf"#define {name} (?:\\\n|.)*|{name}(?:\[\w*\])+ =(?:\s*\{{[^;]*;|\s+[,;])|\*const {name} =\s+[,;]"
    return any(has_two_words(text[m.start():m.end()]) for m in re.finditer(forms, code) if m.group()[0] in "#*" or code[m.start() - 1] in " *")


def learn_matchers(code, known):
    """Add to `known` the functions and macros that search for one of their parameters. Returns those that other files can call."""
    public = {}
    for callee, at, spans in calls_of(code, known):
        wanted = [code[a:b].strip() for i, (a, b) in enumerate(spans) if i in known[callee]]
        if "" in wanted:  # a literal is searched for, so a parameter is only the text that is searched
            continue
        macro, body = code.rfind("#define ", 0, at), code.rfind("\n{", 0, at)
        is_macro = macro >= 0 and not re.search(r"[^\\]\n", code[macro:at])
        head = code[macro:at] if is_macro else re.split(r"[};]|\n\n", code[max(0, body - 600):body])[-1]
        if callee.startswith("strn"):  # of its two texts, it searches for the one whose length is taken
            wanted = [name for name in wanted if f"strlen({name})" in code[macro if is_macro else body:spans[-1][1]]]
        match = re.search(r"(\w+)\(([^()]*)\)", head)
        found = {i for i, p in enumerate(match.group(2).split(",")) if re.split(r"\W", p.strip())[-1] in wanted} if match else None
        if found and match.group(1) != callee:
            known[match.group(1)] = known.get(match.group(1), set()) | found
            if "static" not in head or "inline" in head:
                public[match.group(1)] = known[match.group(1)]
    return public


def check_words(lint, sources):
    """sources: {path: (text, the text without comments and literals)} of the product."""
    matchers = dict(MATCHERS)
    for _, code in sources.values():
        if any(name in code for name in MATCHERS):
            matchers.update(learn_matchers(code, dict(MATCHERS)))
    headers = {name: source for path, source in sources.items() if path.endswith(".h") for name in re.findall(r"#define (\w+) ", source[1])}
    for path, (text, code) in sources.items():
        known, places = {name: at for name, at in matchers.items() if name in code}, []
        if known:
            learn_matchers(code, known)
        for function, at, spans in calls_of(code, known) if known else ():
            for a, b in (span for i, span in enumerate(spans) if i in known[function]):
                names = re.findall(r"^\s*(\w+)", code[a:b])
                if has_two_words(text[a:b]) or any(is_phrase(name, *headers.get(name, (text, code))) for name in names):
                    places.append((code.count("\n", 0, at) + 1, function))
        for number, function in places if path not in MAY_MATCH_WORDS else ():
            lint.say(path, number, "words", f"{function}() matches a sentence: send the fact as a member")
        if path in MAY_MATCH_WORDS and not places:
            lint.say(path, 1, "words", "it matches no sentence: take it out of MAY_MATCH_WORDS")


def check_back_ends(lint, path, text, lines):
    if not path.startswith("core/") or path == DEFAULTS_TABLE:
        return
    for match in re.finditer(rf"//[^\n]*|/\*.*?\*/|'(?:\\.|[^'\\])'|({LITERAL})", text, re.S):
        if not BACK_END.search(match.group(1) or ""):
            continue
        number = text.count("\n", 0, match.start()) + 1
        is_in_function = text.rfind("\n{", 0, match.start()) > text.rfind("\n}", 0, match.start())
        if (is_in_function or path not in FLAG_TABLES) and not is_let_off(lines, number, "back-end"):
            lint.say(path, number, "back-end", f"{match.group(1)} names a back end: let the plugin declare this, or use {DEFAULTS_TABLE}")


def check_sizes(lint, path, code, lines):
    begin = head = 0
    in_function = False
    for number, line in enumerate(code.split("\n"), 1):
        if line.startswith("{"):
            begin = number
            head = begin
            while head > 1 and lines[head - 2].strip() and not lines[head - 2].startswith(
                    ("}", "#", " */", "/*")):
                head -= 1
            in_function = "(" in "".join(lines[head - 1:begin - 1])
        elif line.startswith("}") and in_function:
            in_function = False
            size = number - begin + 1
            if size > MAX_FUNCTION_LINES and not is_let_off(lines, head, "function-size"):
                lint.say(path, head, "function-size",
                         f"function of {size} lines, {MAX_FUNCTION_LINES} are allowed")


def check_text(lint, path, lines):
    is_c = path.endswith((".c", ".h"))
    for number, line in enumerate(lines, 1):
        for rule, pattern, text in TEXT_RULES:
            if pattern.search(line) and not is_let_off(lines, number, rule):
                lint.say(path, number, rule, text)
        if is_c and MOUNT_TEXT.search(line) and not path.startswith(MAY_KNOW_MOUNT_TEXT):
            lint.say(path, number, "mount-text", "ask lib/apps/mounts what an app mounts")
        if is_c and CONVENTION.search(line) and not path.startswith(MAY_KNOW_CONVENTIONS):
            lint.say(path, number, "convention", "ask the description: lib/apps/compose_service.h, lib/apps/compose/volumes.h or cli/described.h")
        if is_c and SOURCE.search(line) and not path.startswith(MAY_KNOW_SOURCE):
            lint.say(path, number, "source", "the source of a service is for display only: ask lib/definitions/changes/codec_service_keys.h")
        if is_c and DISABLED_ASSERT.search(line):
            if not is_let_off(lines, number, "disabled-assert"):
                lint.say(path, number, "disabled-assert", "an assert in a comment")


def check_guard(lint, path, lines):
    text = "\n".join(lines[:150])  # below the introduction
    if not re.search(r"#ifndef (\w+_H)\n#define \1\n", text):
        lint.say(path, 1, "guard", "no include guard")


NAMED = re.compile(r"`([\w.{},+/-]+/[\w.{},+*/-]*|[\w-]+\.(?:md|c|h|py)|meson\.build)`")


def check_named_files(lint, path, lines):
    """Check that each `path/like.this` or `file.c` in a document exists. A path may be relative
    to the root, to the document's folder, to core, lib or core/include. A bare name may be anywhere."""
    here = (lint.root / path).parent
    for number, line in enumerate(lines, 1):
        for match in NAMED.finditer(line):
            name = match.group(1)
            if re.search(r"[{*]|^/|^build/|\.so$|^\.\.", name):
                continue
            if name.endswith("/") or re.search(r"\.\w+$", name):
                found = any((base / name).exists() for base in
                            (lint.root, here, lint.root / "core", lint.root / "lib", lint.root / "core/include"))
                if not found and "/" not in name:
                    found = next(here.rglob(name), None) or name in lint.file_names
                if not found and not is_let_off(lines, number, "named-file"):
                    lint.say(path, number, "named-file", f"'{name}' does not exist")


def check_format(lint, files):
    tool = shutil.which("clang-format-14") or shutil.which("clang-format")
    if tool is None:
        print("clang-format 14 is not installed")
        return 77
    version = subprocess.run([tool, "--version"], capture_output=True, text=True).stdout
    if " 14." not in version:
        print(f"clang-format 14 is not installed: {version.strip()}")
        return 77
    # A file that has passed is not checked again until it, the style or the tool changes. The cache holds the hashes of the last run.
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "muster-format"
    known = set(cache.read_text().split()) if cache.exists() else set()
    styles = [(p, (lint.root / p).read_text()) for p in tracked(lint.root) if p.endswith(".clang-format")]
    keys = {p: hashlib.sha256(repr((version, styles, p)).encode() + (lint.root / p).read_bytes()).hexdigest() for p in files}
    new = [p for p in files if keys[p] not in known]
    half = [new[0::2], new[1::2]]
    runs = [subprocess.Popen([tool, "-n", "--Werror", *part], cwd=lint.root, text=True,
                             stderr=subprocess.PIPE) for part in half if part]
    bad = set()
    for run in runs:
        for line in run.communicate()[1].splitlines():
            match = re.match(r"(\S+?):\d+:\d+: error:", line)
            if match:
                bad.add(match.group(1))
    for path in sorted(bad):
        lint.say(path, 1, "format", "not as clang-format 14 formats it")
    if all(run.returncode == 0 for run in runs):
        cache.parent.mkdir(parents=True, exist_ok=True)
        cache.write_text("\n".join(keys.values()))
    return None


def main(argv):
    root = pathlib.Path(argv[1])
    lint = Lint(root)
    files = tracked(root)
    c_files = [p for p in files if p.endswith((".c", ".h"))]
    lint.file_names = {p.rsplit("/", 1)[-1] for p in files}
    if "--format" in argv:
        status = check_format(lint, c_files)
        if status is not None:
            return status
        print(f"{len(c_files)} files, {lint.count} complaints")
        return 1 if lint.count else 0
    product = {}
    for path in files:
        if (root / path).stat().st_size > MAX_FILE_BYTES:
            lint.say(path, 1, "file-bytes", f"larger than {MAX_FILE_BYTES // 1024} KiB: keep it out of the repository")
        if not path.endswith((".c", ".h", ".md", ".py", ".build", ".txt", ".sh", ".in")):
            continue
        text = (root / path).read_text(encoding="utf-8")
        lines = text.split("\n")
        if not path.startswith("tests/lint/"):  # the files of the linter contain the forbidden patterns
            check_text(lint, path, lines)
        if path.endswith((".c", ".h")):
            code = without_comments(text)
            check_includes(lint, path, lines)
            check_calls(lint, path, code, lines)
            check_back_ends(lint, path, text, lines)
            check_sizes(lint, path, code, lines)
            if not path.startswith("tests/"):
                product[path] = (text, code)
            if path.endswith(".h") and not path.startswith("tests/"):
                check_guard(lint, path, lines)
        elif path.endswith(".md"):
            check_named_files(lint, path, lines)
    check_words(lint, product)
    print(f"{len(files)} files, {lint.count} complaints")
    return 1 if lint.count else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv))
