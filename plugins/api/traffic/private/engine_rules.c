#include "private/engine_rules.h"

#include <net/if.h>

#include "addresses.h"
#include "kit/alloc.h"
#include "private/layout.h"
#include "program.h"

/* The engine's table and chain with its own back end for nftables, since Docker 29. */
#define ENGINE_TABLE "docker-bridges"
#define ENGINE_CHAIN "raw-PREROUTING"
#define NOT_FROM_BRIDGE " ! -i " PRV_WAITING_BRIDGE " "
#define CUT_OFF "Docker drops the packets for its containers since its upgrade"
#define REMEDY                                                                           \
    "Run 'muster node drain' and 'muster node undrain' for this host, so that the "      \
    "agent can replace the engine's network."

enum { LISTING_MAX = 16 * 1024 * 1024 };

struct raw_chain {
    bool has_drop;
    unsigned earlier;  /* the operator's rules before the first of the engine */
    char pass[32];     /* the range of our rule. Empty: there is none */
    bool is_pass_late; /* it comes behind a rule of the engine */
};

static int read_raw_chain(struct raw_chain *out, struct mu_error *err)
{
    MU_AUTO_BUF(listing, LISTING_MAX);
    const char *const argv[] = {"iptables", "-w", "2",          "-t",
                                "raw",      "-S", "PREROUTING", NULL};
    int rc = trf_program_run(argv, NULL, &listing, err);
    *out = (struct raw_chain){0};
    for (char *rest = listing.data, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (strstr(line, NOT_FROM_BRIDGE "-j ACCEPT") != NULL &&
            sscanf(line, "-A PREROUTING -d %31s", out->pass) == 1) {
            out->is_pass_late = out->has_drop;
        } else if (strncmp(line, "-A ", strlen("-A ")) == 0) {
            out->has_drop |=
                strstr(line, NOT_FROM_BRIDGE) != NULL && strstr(line, " -j DROP") != NULL;
            out->earlier += !out->has_drop;
        }
    }
    return rc;
}

#define IN_RAW "iptables", "-w", "2", "-t", "raw"
#define PASS_RULE(range) "-d", range, "!", "-i", PRV_WAITING_BRIDGE, "-j", "ACCEPT"

static int insert_pass(const char *range, unsigned earlier, struct mu_error *err)
{
    mu_auto_free char *place = plug_format("%u", earlier + 1);
    const char *const argv[] = {IN_RAW,           "-I", "PREROUTING", place,
                                PASS_RULE(range), NULL};
    return trf_program_run(argv, NULL, NULL, err);
}

static int delete_pass(const char *range, struct mu_error *err)
{
    const char *const argv[] = {IN_RAW, "-D", "PREROUTING", PASS_RULE(range), NULL};
    return trf_program_run(argv, NULL, NULL, err);
}

/* range NULL: our rule must go. */
static void settle_pass(struct prv_engine_rules *e, const char *range)
{
    struct raw_chain chain;
    struct mu_error err;
    /* Without iptables or its table `raw`, the engine has no rules there either. */
    if (read_raw_chain(&chain, &err) < 0) {
        return;
    }
    bool is_wanted = range != NULL && chain.has_drop;
    e->has_pass = chain.pass[0] != '\0';
    bool fits = is_wanted && !chain.is_pass_late && strcmp(chain.pass, range) == 0;
    if (e->has_pass && !fits) {
        e->has_pass = delete_pass(chain.pass, &err) < 0;
    }
    if (is_wanted && !fits) {
        int rc = insert_pass(range, chain.earlier, &err);
        e->has_pass |= rc == 0;
        if (rc < 0) {
            e->status = mu_fail(&e->error, rc, CUT_OFF ", and %.200s. " REMEDY, err.text);
        }
    }
}

/* No rule in another table can overrule these. */
static bool has_drop_in_own_table(void)
{
    MU_AUTO_BUF(listing, LISTING_MAX);
    struct mu_error err;
    const char *const argv[] = {"nft",        "list",       "chain", "ip",
                                ENGINE_TABLE, ENGINE_CHAIN, NULL};
    return trf_chain_rules_count(ENGINE_TABLE, ENGINE_CHAIN) > 0 &&
           trf_program_run(argv, NULL, &listing, &err) == 0 &&
           strstr(mu_buf_str(&listing), "\"" PRV_WAITING_BRIDGE "\"") != NULL;
}

void prv_engine_rules_keep(struct prv_engine_rules *e,
                           struct trf_range range,
                           bool must_look)
{
    if (e->is_known && !e->has_pass && if_nametoindex(PRV_WAITING_BRIDGE) == 0) {
        e->status = 0;
        return;
    }
    /* The count comes first, so a change during the look causes another look. */
    int count =
        trf_rules_count("raw") + trf_chain_rules_count(ENGINE_TABLE, ENGINE_CHAIN);
    if (e->is_known && !must_look && count == e->count) {
        return;
    }
    bool had_pass = e->has_pass;
    e->is_known = true;
    e->status = 0;
    settle_pass(e, trf_range_format(range).s);
    /* Our own change could hide one of the engine in the count. */
    e->count = e->has_pass == had_pass ? count : -1;
    if (has_drop_in_own_table()) {
        e->status = mu_fail(&e->error, MU_E_CONFLICT, CUT_OFF ". " REMEDY);
    }
}

void prv_engine_rules_remove(struct prv_engine_rules *e)
{
    if (e->has_pass || (!e->is_known && if_nametoindex(PRV_WAITING_BRIDGE) != 0)) {
        settle_pass(e, NULL);
    }
    e->status = 0;
}
