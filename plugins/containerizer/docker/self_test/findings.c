/* See findings.h. */
#include "findings.h"

#include "interfaces/engine_test.h"
#include "kit/alloc.h"

enum { CONFIRM_TEST_MS = 5000, REPEAT_TEST_MS = 30000, UNDECIDED_FACTOR_MAX = 120 };

#define INSTALL_ENGINE "install Docker Engine, as with 'apt install docker.io'"

enum dkr_finding dkr_finding_of_call(const struct dkr_reply *reply)
{
    int status = reply->http_status;
    bool is_forbidden = status == 401 || status == 403 || status == 405;
    return reply->outcome == DKR_REFUSED && is_forbidden ? DKR_TEST_SKIPPED
                                                         : DKR_TEST_UNDECIDED;
}

/* A full disk and a lack of memory have their own problems in the status. */
static bool is_overload(const char *text)
{
    static const char *const signs[] = {"no space left",     "cannot allocate",
                                        "deadline exceeded", "timeout",
                                        "timed out",         "temporarily unavailable"};
    for (size_t i = 0; i < PLUG_COUNT_OF(signs); i++) {
        if (strcasestr(text, signs[i]) != NULL) {
            return true;
        }
    }
    return false;
}

enum dkr_finding dkr_finding_of_launch(const struct dkr_reply *reply, const char *dir)
{
    enum dkr_finding finding = dkr_finding_of_call(reply);
    if (finding == DKR_TEST_SKIPPED || reply->outcome != DKR_REFUSED ||
        is_overload(reply->text)) {
        return finding;
    }
    if (strstr(reply->text, dir) != NULL) {
        return DKR_TEST_NO_FILE;
    }
    /* 404 and 409 follow a `docker system prune`, and 502 to 504 come from a proxy. */
    return reply->http_status == 400 || reply->http_status == 500 ? DKR_TEST_NO_START
                                                                  : DKR_TEST_UNDECIDED;
}

enum dkr_finding dkr_finding_of_exit(int64_t code)
{
    switch (code) {
    case 0:
        return DKR_TEST_PASSED;
    case PLUG_ENGINE_TEST_NO_FILE:
        return DKR_TEST_NO_FILE;
    case PLUG_ENGINE_TEST_NO_RESPONSE:
        return DKR_TEST_NO_NAMES;
    case PLUG_ENGINE_TEST_NO_PROCESS:
        return DKR_TEST_NO_PROCESS;
    default:
        return code > 128 ? DKR_TEST_UNDECIDED : DKR_TEST_SKIPPED; /* 128 + a signal */
    }
}

static char *describe_failure(const struct dkr_test_result *r)
{
    if (r->finding == DKR_TEST_NO_START) {
        return plug_format("it cannot start a container: %.300s. Check 'docker run' and "
                           "the engine's logs on that host",
                           r->reason);
    }
    if (r->brand == DKR_BRAND_DESKTOP) {
        return plug_format("Docker Desktop runs containers in a virtual machine, which "
                           "does not share the agent's %s. Instead, " INSTALL_ENGINE
                           ", and set --docker_socket to its socket",
                           r->finding == DKR_TEST_NO_FILE ? "files" : "network");
    }
    if (r->finding == DKR_TEST_NO_PROCESS) {
        return plug_strdup(
            "the agent cannot see the processes of its containers, so they cannot join "
            "the "
            "private network. Run the agent and the engine on the same system. If the "
            "agent runs in a container, give it --pid=host");
    }
    if (r->finding == DKR_TEST_NO_NAMES) {
        return plug_format("a container gets no response from the name server, so "
                           "service names do not resolve. Let the host's firewall accept "
                           "packets to %s, as with 'ufw allow to %s'",
                           r->server, r->server);
    }
    if (r->brand == DKR_BRAND_SNAP) {
        return plug_format(
            "Docker from snap cannot see the agent's directory %.200s. Back up its "
            "volumes, run 'snap remove docker', and " INSTALL_ENGINE,
            r->work_dir);
    }
    return plug_format("it cannot see the agent's directory %.200s. Choose a --work_dir "
                       "that the engine can read. If the agent runs in a container, "
                       "mount that directory from the same path on the host",
                       r->work_dir);
}

/* Load can delay a response or break a start, but it cannot hide a file or a process. */
static unsigned repeats_for_problem(enum dkr_finding finding)
{
    if (finding == DKR_TEST_NO_FILE || finding == DKR_TEST_NO_PROCESS) {
        return 1;
    }
    return finding == DKR_TEST_NO_NAMES ? 2 : 3;
}

void dkr_test_record_add(struct dkr_test_record *record,
                         const struct dkr_test_result *result,
                         uint64_t now_ms)
{
    record->repeats = result->finding == record->last ? record->repeats + 1 : 1;
    record->last = result->finding;
    if (result->finding == DKR_TEST_PASSED || result->finding == DKR_TEST_SKIPPED) {
        free(mu_steal(&record->problem));
        record->due_ms = UINT64_MAX;
    } else if (result->finding == DKR_TEST_UNDECIDED) {
        uint64_t factor = record->repeats < UNDECIDED_FACTOR_MAX ? record->repeats
                                                                 : UNDECIDED_FACTOR_MAX;
        record->due_ms = now_ms + factor * REPEAT_TEST_MS;
    } else if (record->repeats < repeats_for_problem(result->finding)) {
        record->due_ms = now_ms + CONFIRM_TEST_MS;
    } else {
        free(record->problem);
        record->problem = describe_failure(result);
        record->due_ms = now_ms + REPEAT_TEST_MS;
    }
}

void dkr_test_record_reset(struct dkr_test_record *record)
{
    free(record->problem);
    *record = (struct dkr_test_record){0};
}
