/* See settle.h. */
#include "cli/ssh/settle.h"

#include <ctype.h>

#include <muster/time.h>

#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "system/clock.h"

enum { SETTLE_POLL_MS = 500, SETTLE_TIMEOUT_MS = 120 * 1000 };

bool cli_settle_is_host(const struct cli_remote *h, const json_t *row)
{
    return cli_remote_has_address(h, cli_text(row, "ip")) ||
           cli_remote_is(h, "hostname", cli_text(row, "hostname"));
}

/* The version of a package is VERSION+BUILD, perhaps with a suffix. */
static bool runs_package(const struct cli_remote *h, const json_t *row)
{
    const char *package = cli_remote_result(h, "package"),
               *version = cli_text(row, "version");
    return version[0] != '\0' && strncmp(package, version, strlen(version)) == 0 &&
           strstr(package, cli_text(row, "build")) != NULL;
}

/* These functions return what is wrong, which the caller frees, or NULL. */
static char *
find_late_service(const struct cli_settle *w, const json_t *rows, const char *kind)
{
    for (size_t i = 0; i < w->all->hosts.count; i++) {
        const struct cli_remote *h = w->all->hosts.v[i];
        for (size_t k = 0; k < json_array_size(rows); k++) {
            const json_t *row = json_array_get(rows, k);
            if (!cli_settle_is_host(h, row)) {
                continue;
            }
            if (cli_is(row, "status", "away") || cli_is(row, "status", "unreachable")) {
                return mu_xasprintf("the %s on %s is not connected", kind,
                                    h->destination);
            }
            if (h == w->upgraded && !runs_package(h, row)) {
                return mu_xasprintf("the %s on %s runs another version. Restart it", kind,
                                    h->destination);
            }
        }
    }
    return NULL;
}

static bool has_row_of(const struct cli_remote *h, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (cli_settle_is_host(h, json_array_get(rows, i))) {
            return true;
        }
    }
    return false;
}

/* Counts and ages change while a problem stays the same. The digit of "host2" counts. */
static char *without_numbers(const char *text)
{
    char *copy = mu_xstrdup(text), *to = copy;
    for (; *text != '\0'; text++) {
        if (!isdigit((unsigned char)*text) || (to > copy && to[-1] != ' ')) {
            *to++ = *text;
        }
    }
    *to = '\0';
    return copy;
}

static bool is_known_problem(const json_t *known, const char *text)
{
    mu_auto_free char *wanted = without_numbers(text);
    for (size_t i = 0; i < json_array_size(known); i++) {
        const char *other = json_string_value(json_array_get(known, i));
        mu_auto_free char *shape = without_numbers(other != NULL ? other : "");
        if (strcmp(shape, wanted) == 0) {
            return true;
        }
    }
    return false;
}

static char *find_new_problem(const json_t *known, const json_t *problems)
{
    for (size_t i = 0; known != NULL && i < json_array_size(problems); i++) {
        const char *text = json_string_value(json_array_get(problems, i));
        if (text != NULL && !is_known_problem(known, text)) {
            return mu_xstrdup(text);
        }
    }
    return NULL;
}

void cli_settle_list_problems(struct cli_session *s, const json_t *status)
{
    size_t i;
    const json_t *row, *causes = json_object_get(status, "causes");
    json_array_foreach (causes, i, row) {
        cli_hint(s, "Problem: %s", cli_text(row, "text"));
    }
}

static char *find_unsettled(const struct cli_settle *w)
{
    json_auto_t *status = cli_peek_json(w->all->s, "/muster/status");
    json_auto_t *list = cli_peek_json(w->all->s, "/muster/nodes");
    json_auto_t *seats = cli_peek_json(w->all->s, "/muster/masters");
    const json_t *masters = json_object_get(status, "masters"),
                 *nodes = json_object_get(list, "nodes");
    if (json_object_get(status, "leader") == NULL || nodes == NULL) {
        return mu_xstrdup("no master leads");
    }
    for (size_t i = 0; i < w->all->hosts.count; i++) {
        const struct cli_remote *h = w->all->hosts.v[i];
        if (!has_row_of(h, nodes) && (w->needs_agents || !has_row_of(h, masters))) {
            return mu_xasprintf("the leader lists no agent on %s. If you have removed "
                                "that host, follow \"Bring a removed host back\" in "
                                "docs/how-to/maintenance.md",
                                h->destination);
        }
    }
    char *why = find_late_service(w, masters, "master");
    if (why == NULL) {
        why = find_late_service(w, nodes, "agent");
    }
    if (why == NULL && json_is_false(json_object_get(seats, "settled"))) {
        why = mu_xasprintf("the masters wait: %s", cli_text(seats, "waiting_for"));
    }
    return why != NULL
               ? why
               : find_new_problem(w->known_problems, json_object_get(status, "problems"));
}

int cli_settle_wait(const struct cli_settle *w)
{
    struct cli_session *s = w->all->s;
    uint64_t calm_since_ms = rt_clock_now_ms();
    uint64_t timeout_ms = SETTLE_TIMEOUT_MS;
    const char *timeout = cli_value(&s->args, CLI_SETTLE_TIMEOUT);
    if (timeout != NULL) {
        int status = mu_duration_parse(timeout, &timeout_ms, NULL);
        MU_ASSERT(status == 0); /* the parser of the arguments has checked it */
    }
    uint64_t end_ms = calm_since_ms + timeout_ms;
    for (;;) {
        mu_auto_free char *why = find_unsettled(w);
        uint64_t now_ms = rt_clock_now_ms();
        if (why == NULL && now_ms - calm_since_ms >= w->calm_ms) {
            return CLI_DONE;
        }
        if (why != NULL && now_ms >= end_ms) {
            cli_error(s, "The cluster has a problem: %s", why);
            return CLI_FAILED;
        }
        if (why != NULL) {
            calm_since_ms = now_ms;
        }
        (void)cli_interrupt_wait(&s->interrupt,
                                 SETTLE_POLL_MS); /* Ctrl-C ends the process */
    }
}
