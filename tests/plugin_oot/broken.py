"""Plugins with one realistic bug each, which muster-contract must catch. Each is the etcd example or a skeleton, with a piece of its source replaced.

A row is: the bug, the file, pairs of a text and its replacement, the test that must fail, and words of the violated rule.
"""
import concurrent.futures
import os
import re
import shutil

from oot import expect, shell

PAUSED = "commit_is_not_acknowledged"
# Only the test that waits for a timeout gets a short one, because a busy machine could reach it in any other test.
IMPATIENT = "--etcd_timeout=2secs"
ELECTIONS = [
    ("never reports that its lease has ended", "election.c", ["e->lease != 0 && now >= e->lease_end_ms", "false"], "leader_without_its_server", "reports lost"),
    ("has no lease_ms", "election.c", [".lease_ms = election_lease_ms,", ""], "frozen_leader", "needs lease_ms"),
    ("trusts its lease longer than etcd does", "election.c", ["lease_ms * 4 / 5", "lease_ms * 50"], "frozen_leader", "no other master is elected"),
    ("overwrites the leader's key", "leases.c", ['"compare", is_missing', '"unused", is_missing'], "contest_keeps", "another master can be elected|does not disturb"),
    ("counts its epochs in memory", "election.c", ["elected(e->arg, e->epoch)", "elected(e->arg, ++e->count)", "uint64_t sent_ms;", "uint64_t sent_ms, count;"],
     "later_instance", "higher epoch"),
    ("forgets the first of two withdrawals", "election.c", ["last = &(*last)->next;", "break;"], "each_of_two", "gets its callback"),
]
REGISTRIES = [
    ("commits without the fence", "registry.c", ['"EQUAL", s->writer', '"NOT_EQUAL", "nobody"'], "newer_epoch", "must check the epoch"),
    ("splits a commit into transactions", "registry.c", ["json_array_size(r->plan) > 1", "false", "BATCH_OPS = 120", "BATCH_OPS = 10"],
     "commit_is_whole", "all its keys or none"),
    ("takes an empty value for a deletion", "registry.c", ["!json_is_null(value)", "json_string_length(value) > 0"], "empty_batch", "not a deletion"),
    ("compares epochs of different lengths as text", "registry.c", ['"%020" PRIu64', '"%" PRIu64'], "second_instance", "the same epoch"),
    ("reads only the first page", "registry.c", ['json_is_true(json_object_get(page, "more"))', "false"], "thousands_of", "all entries"),
    ("splits only large commits", "registry.c", ["json_array_size(r->plan) > 1", "json_array_size(r->plan) > 1 && json_object_size(changes) < 1000"],
     "takeover_during_a_large", "all its keys or none"),
    ("checks the epoch and writes in two requests", "registry.c",
     ["    r->decisive = 1;", "    r->decisive = 1; json_array_insert_new(r->plan, 0, json_array());", "json_array_size(r->plan) > 1", "json_array_size(r->plan) > 999",
      'return compare_writer(s, "EQUAL", s->writer,', 'return compare_writer(s, r->done > 0 ? "NOT_EQUAL" : "EQUAL", r->done > 0 ? "nobody" : s->writer,',
      "BATCH_OPS = 120", "BATCH_OPS = 1000"], "takeover_during_commits", "in the same transaction"),
    ("answers -EIO without its server", "registry.c", ["fail(s, MU_E_UNAVAILABLE,", "fail(s, -EIO,"], "refused_connection", "make the master exit"),
    ("takes a timeout for success", "registry.c", ["status = MU_E_UNKNOWN_OUTCOME;", "status = 0;"], PAUSED, "only when it is durable"),
    ("drops the callback after a timeout", "registry.c", ["    r->cb(r->arg,", "    if (status != MU_E_UNKNOWN_OUTCOME) r->cb(r->arg,"], PAUSED, "gets its callback"),
]
CONTAINERIZERS = [
    ("reports an exit code as a wait status", "x.c", ["(void)close(b->alive_fd);", "how.wait_status = WEXITSTATUS(how.wait_status); (void)close(b->alive_fd);"],
     "exit_of_a_command", "wait status"),
    ("mixes stderr into stdout", "x.c", ['open("stderr"', 'open("stdout"'], "output_is_in", "stdout and stderr"),
    ("gives no sandbox", "x.c", ['"MESOS_SANDBOX", spec->sandbox', '"MESOS_SANDBOX", "/dev/null"'], "mesos_sandbox", "MESOS_SANDBOX"),
    ("kills whatever the signal is", "x.c", ["kill(-b->pid, signal_number)", "kill(-b->pid, SIGKILL)"], "signal_reaches", "the given signal"),
    ("answers destroy before the container has ended", "x.c", ["*find(c, &call->id) != NULL", "false", "(void)box_kill(c, id, SIGKILL, NULL);", "(void)0;"],
     "destroy_stops", "destroy"),
    ("never answers destroy of an unknown container", "x.c",
     ["    *call = (struct call){.next = c->calls, .id", "if (*find(c, id) == NULL) { return; } *call = (struct call){.next = c->calls, .id"],
     "destroy_of_an_unknown", "unknown container"),
    ("ignores volumes", "x.c", ["task->container.type == MU_CONTAINER_NONE", "task->container.image == NULL"], "task_with_a_volume", "must not ignore"),
    ("overwrites the logs", "x.c", ["O_CREAT | O_APPEND", "O_CREAT | O_TRUNC"], "output_is_appended", "keep what they had"),
]
# Only the random operations catch these.
RANDOM, FAILING = "random_operations_match", "random_requests_fail"
REGISTRIES += [
    ("deletes the keys below a deleted one too", "registry.c", ['encode_key(s, "data/", key), NULL)', 'encode_key(s, "data/", key), key[1] == 0 ? encode_key(s, "data/", "a0") : NULL)'],
     RANDOM, "one writer|all acknowledged commits"),
    ("mixes the stores whose names begin alike", "registry.c", ['"%s/%s/", g->prefix', '"%s/%.4s/", g->prefix'], RANDOM, "one writer|all acknowledged commits"),
    ("forgets the deletions when it repairs a commit", "registry.c", ['in_area(key, "staged/del/") != NULL', "false"], FAILING, "each of them whole"),
    ("keeps the staged operations of a commit that has failed", "registry.c", ["plan_unstaging(s, r->plan); /* an earlier", "/* an earlier"], FAILING, "each of them whole"),
    ("goes on after a commit has failed", "registry.c", ["is_commit && s->failure.code != 0", "false"], FAILING, "behind it fail too"),
    ("skips keys at the end of a page", "registry.c", [r'"%s\x01", key', '"%s0", key'], RANDOM, "all acknowledged commits"),
    ("denies a commit that may have arrived", "registry.c", ["status = MU_E_UNKNOWN_OUTCOME;", "status = MU_E_UNAVAILABLE;"], FAILING, "all acknowledged commits"),
][:0 if os.environ.get("TEST_SHORT") else None]
ELECTIONS += [
    ("never renews its lease", "election.c", ["ask(e, ETCD_RENEW, e->lease);", "ask(e, ETCD_CLAIM, e->lease);"], "leader_renews", "stays the leader"),
    ("never revokes its lease", "election.c", ["e->old_lease = e->lease;", ""], "successor_of", "on the server too"),
    ("cuts the leader's port", "leases.c", ["(uint32_t)port;", "(uint32_t)(int16_t)port;"], RANDOM, "a copy of all"),
][:0 if os.environ.get("TEST_SHORT") else None]
if os.geteuid() == 0:
    CONTAINERIZERS += [("ignores the user", "x.c", ["user == NULL || user->pw_uid != geteuid()", "user == NULL"], "task_with_a_user", "must not ignore")]
CONTAINERIZERS += [
    ("cuts variables at 255 bytes", "x.c", ['"%s=%s", name, value', '"%s=%.255s", name, value'], RANDOM, "its own variables"),
    ("leaks the agent's environment", "x.c", ["(void)execve(shell, argv, env);", "for (; *env; env++) putenv(*env); (void)execv(shell, argv);",
                                              "#define TURN_MS", "int putenv(char *);\n#define TURN_MS"],
     RANDOM, "its own variables"),
    ("destroys all containers", "x.c", ["(void)box_kill(c, id, SIGKILL, NULL);", "for (struct box *b = c->boxes; b; b = b->next) (void)box_kill(c, &b->id, SIGKILL, NULL);"],
     RANDOM, "another container"),
    ("always sends SIGTERM", "x.c", ["kill(-b->pid, signal_number)", "kill(-b->pid, signal_number == SIGKILL ? SIGKILL : SIGTERM)"], RANDOM, "and signals"),
    ("takes death by a signal for success", "x.c", ["(void)close(b->alive_fd);", "how.wait_status &= 0xff00; (void)close(b->alive_fd);"], RANDOM, "and signals"),
][:1 if os.environ.get("TEST_SHORT") else None]


def check_one(row, good, folder, compile_command, contract, env):
    bug, file, changes, test, rule = row
    shutil.copytree(good, folder)
    source = (folder / file).read_text()
    for text, replacement in zip(changes[::2], changes[1::2]):
        expect(text in source, f"{file} has the text that the bug replaces", text)
        source = source.replace(text, replacement)
    (folder / file).write_text(source)
    status, output = shell(compile_command, folder, env)
    expect(status == 0, f"a plugin that {bug} compiles", output)
    # A short limit could make another rule fail first on a busy machine. So only the plugins that never answer get it.
    is_silent = test in ("each_of_two", "destroy_of_an_unknown")
    limits = f"{IMPATIENT} lease=4 timeout=5" if test == PAUSED else f"timeout={3 if is_silent else 120}"
    if file == "registry.c" and test != PAUSED:
        # A race shows only in some rounds, and a busy machine has time for few. The test ends at its first finding.
        limits += " --etcd_timeout=60secs races=600"
    limits += " random=600 seed=1" if test in (RANDOM, FAILING) else ""
    status, output = shell(f"{contract} 'only={test}*' {limits}", folder, env)
    is_taught = re.search(rf"FAILED  \] {test}\w*\n    Rule: .*({rule}).*\n    Found: .+\n(    Seed:  seed=\d+.*\n)?    Calls:\n        .+", output)
    expect(status == 1 and is_taught, f"a plugin that {bug} is caught, with its rule and its calls", output)


def check_broken(rows, good, tmp, compile_command, contract, env):
    """`good` has the sources. The tests that pause the server run alone."""
    alone = ("leader_without_its_server", PAUSED, RANDOM)
    jobs = [(row, good, tmp / f"broken-{row[3]}-{number}", compile_command, contract, env) for number, row in enumerate(rows)]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda job: check_one(*job), [job for job in jobs if job[0][3] not in alone]))
    for job in jobs:
        if job[0][3] in alone:
            check_one(*job)
