/* See addresses.h. docs/reference/muster-api.md describes the responses. */
#include "cli/floating/addresses.h"

#include <arpa/inet.h>
#include <signal.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "system/clock.h"

#define ADDRESSES_PATH "/muster/addresses"

/* A fault that lasts this long ends the wait, unless --timeout is given. */
enum { FAULT_MS = 20000 };

static const char no_addresses[] =
    "This master has no floating IPs. It lacks the extension floating.";

/* The caller frees the phrase. */
static char *describe_address(const json_t *a)
{
    mu_auto_free char *holders = cli_joined(json_object_get(a, "holders"));
    const char *state = cli_is(a, "state", "held") ? "is held by "
                        : cli_is(a, "state", "several")
                            ? "is held by more than one host: "
                        : cli_is(a, "state", "none")    ? "is held by no host"
                        : cli_is(a, "state", "removed") ? "is being removed"
                                                        : "has no known active gateway";
    return mu_xasprintf("%s %s%s", cli_text(a, "address"), state,
                        cli_is(a, "state", "removed") ? "" : holders);
}

void cli_address_say_all(struct cli_session *s, const json_t *status)
{
    size_t i;
    json_t *a;
    json_array_foreach (json_object_get(status, "addresses"), i, a) {
        mu_auto_free char *text = describe_address(a);
        cli_say(s, "%-12s %s", i == 0 ? "Address" : "", text);
    }
}

static bool awaits_provider(const json_t *gateway)
{
    return json_is_true(json_object_get(gateway, "awaits_provider"));
}

static const char *gateway_why(const json_t *gateway)
{
    const char *why = cli_text(gateway, "why");
    return why[0] == '\0' && awaits_provider(gateway) ? "the provider's script runs"
                                                      : why;
}

static void say_address(struct cli_session *s, const json_t *a)
{
    static const struct cli_column columns[] = {{.title = "GATEWAY"},
                                                {.title = "STATE"},
                                                {.title = "VRRP FROM"},
                                                {.title = "WHY"}};
    mu_auto_free char *text = describe_address(a);
    struct cli_table t;
    size_t i;
    json_t *g;
    cli_say(s, "%s.", text);
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (json_object_get(a, "gateways"), i, g) {
        cli_table_add(&t, CLI_BOLD, cli_text(g, "host"));
        cli_table_add(&t, gateway_why(g)[0] == '\0' ? CLI_PLAIN : CLI_YELLOW,
                      cli_text(g, "state"));
        cli_table_add(&t, CLI_PLAIN, cli_text(g, "source"));
        cli_table_add(&t, CLI_PLAIN, gateway_why(g));
    }
    cli_print_table(s, &t);
    if (cli_is(a, "state", "several")) {
        cli_hint(s, "Let the gateways' firewalls accept VRRP, which is IP protocol 112.");
    } else if (cli_is(a, "state", "held") &&
               cli_find(json_object_get(a, "gateways"), "state", "standby") == NULL) {
        cli_hint(s, "No standby gateway is known, so the IP may become unreachable if "
                    "the active gateway fails.");
    }
}

int cli_address_list(struct cli_session *s)
{
    int status;
    json_auto_t *answer =
        cli_ask_plugin(s, "GET", ADDRESSES_PATH, NULL, no_addresses, &status);
    const json_t *all = json_object_get(answer, "addresses");
    for (size_t i = 0; i < json_array_size(all); i++) {
        cli_write(s, "\n", i > 0 ? 1 : 0);
        say_address(s, json_array_get(all, i));
    }
    if (answer != NULL && json_array_size(all) == 0) {
        cli_say(s, "There is no floating IP. Add one with 'muster address add IP'.");
    }
    return status;
}

/* ---- changes ---- */

struct address_change {
    struct cli_session *s;
    struct cli_status_line line;
    char ip[INET6_ADDRSTRLEN]; /* as the master spells it */
    bool is_removal;
    json_t *seen;     /* the address at the last look; NULL: it is not listed */
    uint64_t good_ms; /* the last look without a fault */
};

static int judge_addition(struct address_change *c)
{
    bool is_busy = false, has_fault = !cli_is(c->seen, "state", "held");
    size_t i;
    json_t *g;
    if (c->seen == NULL || cli_is(c->seen, "state", "removed")) {
        return CLI_FAILED;
    }
    json_array_foreach (json_object_get(c->seen, "gateways"), i, g) {
        /* A gateway that still listens may become a second holder. */
        is_busy |= awaits_provider(g) || cli_is(g, "state", "starting") ||
                   (cli_is(g, "state", "unknown") &&
                    json_is_true(json_object_get(g, "answers")));
        has_fault |= awaits_provider(g) && cli_text(g, "why")[0] != '\0';
    }
    if (!has_fault) {
        c->good_ms = rt_clock_now_ms();
        return is_busy ? CLI_LOOK_AGAIN : CLI_DONE;
    }
    return rt_clock_now_ms() - c->good_ms < FAULT_MS || cli_has(&c->s->args, CLI_TIMEOUT)
               ? CLI_LOOK_AGAIN
               : CLI_FAILED;
}

static int judge_removal(const struct address_change *c)
{
    size_t i;
    json_t *g;
    json_array_foreach (json_object_get(c->seen, "gateways"), i, g) {
        if (!cli_is(g, "state", "unknown")) {
            return cli_is(c->seen, "state", "removed") ? CLI_LOOK_AGAIN : CLI_FAILED;
        }
    }
    return CLI_DONE;
}

static int look_at_address(void *arg)
{
    struct address_change *c = arg;
    json_auto_t *answer = NULL;
    int status = cli_get(c->s, ADDRESSES_PATH, &answer);
    if (status != CLI_DONE) {
        return status;
    }
    json_decref(c->seen);
    c->seen =
        json_incref(cli_find(json_object_get(answer, "addresses"), "address", c->ip));
    status = c->is_removal ? judge_removal(c) : judge_addition(c);
    if (status == CLI_LOOK_AGAIN) {
        mu_auto_free char *state = describe_address(c->seen);
        mu_auto_free char *text = mu_xasprintf("Waiting for the gateways. %s", state);
        cli_status_line_show(&c->line, text);
    }
    return status;
}

static void report_change(const struct address_change *c, int status)
{
    struct cli_session *s = c->s;
    if (s->wants_json) {
        cli_print_json(s, c->seen != NULL ? json_incref(c->seen)
                                          : json_pack("{s:s}", "address", c->ip));
    } else if (c->seen != NULL) {
        say_address(s, c->seen);
    } else if (status == CLI_DONE) {
        cli_say(s, "%s is %s.", c->ip,
                cli_has(&s->args, CLI_DETACH)
                    ? (c->is_removal ? "being removed" : "being added")
                    : "removed");
    }
    if (status != CLI_DONE) {
        cli_error(s, "The change was stored, but is not in effect. The gateways keep "
                     "trying. See 'muster status'.");
    } else if (c->is_removal && c->seen != NULL) {
        cli_hint(s, "A host whose agent does not respond may hold the address until that "
                    "agent is back.");
    }
}

static int send_change(struct address_change *c, const json_t *body)
{
    struct cli_session *s = c->s;
    const char *word = s->args.words.v[0];
    struct in6_addr bytes;
    int family = strchr(word, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(family, word, &bytes) != 1 ||
        inet_ntop(family, &bytes, c->ip, sizeof(c->ip)) == NULL) {
        cli_error(s,
                  "'%s' is no address. Give one such as 192.0.2.10 or 2001:db8::10, "
                  "without the length of its network.",
                  word);
        return CLI_USAGE;
    }
    mu_auto_free char *path = mu_xasprintf(ADDRESSES_PATH "/%s", c->ip);
    struct cli_reply r;
    int status = cli_ask(s, c->is_removal ? "DELETE" : "PUT", path, body, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "%s", no_addresses);
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* A body of NULL removes the address. */
static int change_address(struct cli_session *s, const json_t *body)
{
    static const int signals[] = {SIGINT, 0};
    struct address_change c = {.s = s, .is_removal = body == NULL};
    int status = send_change(&c, body);
    if (status != CLI_DONE) {
        return status;
    }
    if (!cli_has(&s->args, CLI_DETACH)) {
        c.good_ms = rt_clock_now_ms();
        cli_status_line_begin(&c.line, s, "The change");
        cli_interrupt_open(&s->interrupt, signals);
        status = cli_wait(&c.line, look_at_address, &c);
        cli_interrupt_close(&s->interrupt);
        cli_status_line_clear(&c.line);
        cli_status_line_release(&c.line);
    }
    report_change(&c, status);
    json_decref(c.seen);
    return status;
}

int cli_address_add(struct cli_session *s)
{
    json_auto_t *body =
        json_pack("{s:b, s:b}", "provider", cli_has(&s->args, CLI_BY_PROVIDER), "force",
                  cli_has(&s->args, CLI_FORCE_ADDRESS));
    return change_address(s, body);
}

int cli_address_remove(struct cli_session *s)
{
    return change_address(s, NULL);
}
