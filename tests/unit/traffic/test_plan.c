/* Which blocks of the private network a host holds, and who its peers are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "api/traffic/private/plan.h"
#include "base/alloc.h"
#include "services/codec.h"

#define RANGE 0x0a380000u /* 10.56.0.0 */
#define KEY(letter) letter "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="

/* The digit n stands for the block 10.56.n.0. */
static uint32_t block_of(char digit)
{
    return RANGE + ((uint32_t)(digit - '0') << 8);
}

static void put_range(struct svc_table *t, const char *ip)
{
    struct svc_node *n = MU_NEW(struct svc_node);
    *n = (struct svc_node){.id = mu_xstrdup(SVC_RANGE_ID),
                           .kind = SVC_RANGE,
                           .ip = mu_xstrdup(ip),
                           .prefix_bits = 13};
    svc_table_put_node(t, n);
}

static struct svc_node *
peer(const char *id, const char *blocks, const char *key, const char *ip)
{
    struct svc_node *n = MU_NEW(struct svc_node);
    *n = (struct svc_node){.id = mu_xstrdup(id),
                           .kind = SVC_PEER,
                           .key = mu_xstrdup(key),
                           .ip = mu_xstrdup(ip),
                           .port = 61820,
                           .blocks = mu_xcalloc(strlen(blocks), sizeof(*n->blocks))};
    for (; *blocks != '\0'; blocks++) {
        n->blocks[n->block_count++].first = block_of(*blocks);
    }
    return n;
}

static struct prv_holdings holdings(const char *blocks)
{
    struct prv_holdings h = {.range = {RANGE, 13}};
    for (; *blocks != '\0'; blocks++) {
        h.blocks[h.count++].first = block_of(*blocks);
    }
    h.usable_count = h.count;
    return h;
}

static bool is_listed(void *arg, uint32_t block)
{
    return strchr(*(const char **)arg, '0' + (int)(block >> 8 & 255)) != NULL;
}

static void the_blocks_follow_the_table_and_the_leases(void **state)
{
    static const struct {
        const char *what, *held, *leased, *range, *given, *others;
        bool is_overdue, is_leaving;
        const char *result; /* the usable blocks, '|', and the others */
    } rows[] = {
        {"the first block", "", "", "10.56.0.0", "1", "2", false, false, "1|"},
        {"the leader's order", "12", "1", "10.56.0.0", "21", "", false, false, "21|"},
        {"the gateway's block", "", "", "10.56.0.0", "01", "", false, false, "1|"},
        {"replaced", "1", "", "10.56.0.0", "3", "", false, false, "3|"},
        {"replaced, with a lease", "1", "1", "10.56.0.0", "3", "", false, false, "3|1"},
        {"a lost registry", "12", "", "10.56.0.0", NULL, "", false, false, "12|"},
        {"never confirmed", "12", "", "10.56.0.0", NULL, "", true, false, "|"},
        {"an older leader", "12", "2", NULL, NULL, "", true, false, "12|"},
        {"another host's", "12", "", "10.56.0.0", NULL, "1", false, false, "2|"},
        {"another host's, with a lease", "1", "1", "10.56.0.0", NULL, "1", false, false,
         "|1"},
        {"another range", "1", "", "10.64.0.0", "1", "", false, false, "|"},
        {"another range, with a lease", "12", "2", "10.64.0.0", "12", "", false, false,
         "|2"},
        {"switched off", "12", "2", "10.56.0.0", "12", "", false, true, "|2"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct svc_table table = {0};
        if (rows[i].range != NULL) {
            put_range(&table, rows[i].range);
        }
        if (rows[i].given != NULL) {
            svc_table_put_node(&table, peer("peer:own", rows[i].given, NULL, NULL));
        }
        svc_table_put_node(&table, peer("peer:other", rows[i].others, NULL, NULL));
        const char *leased = rows[i].leased;
        const struct prv_circumstances c = {
            &table,    "peer:own", rows[i].is_leaving, rows[i].is_overdue,
            is_listed, &leased};
        struct prv_holdings h = holdings(rows[i].held);
        (void)prv_holdings_follow(&h, &c);
        char got[16] = "||||||||";
        for (size_t k = 0; k < h.count; k++) {
            got[k + (k >= h.usable_count)] = (char)('0' + (h.blocks[k].first >> 8 & 255));
        }
        got[h.count + 1] = '\0';
        if (strcmp(got, rows[i].result) != 0 || prv_holdings_follow(&h, &c)) {
            fail_msg("%s: got %s, or it changes again", rows[i].what, got);
        }
        svc_table_release(&table);
    }
}

static bool on_stored(void *arg, const char *text, size_t len)
{
    struct svc_line line;
    struct mu_error err;
    assert_int_equal(svc_decode_line(text, len, &line, &err), 0);
    prv_holdings_take(arg, line.node);
    svc_line_release(&line);
    return true;
}

static void the_blocks_are_read_as_they_were_stored(void **state)
{
    (void)state;
    struct prv_holdings h = holdings("31"), read = {0};
    struct svc_splitter splitter = {0};
    char id[] = "peer:own";
    h.blocks[1].since_ms = 1700000000000;
    MU_AUTO_BUF(text, 4096);
    prv_holdings_encode(&h, id, &text);
    assert_true(svc_split(&splitter, text.data, text.len, on_stored, &read));
    svc_splitter_release(&splitter);
    assert_int_equal(read.range.prefix_bits, 13);
    assert_int_equal(read.usable_count, 2);
    assert_int_equal(read.blocks[0].first, block_of('3'));
    assert_int_equal(read.blocks[1].since_ms, h.blocks[1].since_ms);
}

static void a_peer_has_a_key_and_a_block_of_its_own(void **state)
{
    static const struct {
        const char *blocks, *key, *ip;
        bool is_peer, has_endpoint;
    } rows[] = {
        {"2", KEY("B"), "192.0.2.2", true, true},
        {"2", KEY("B"), "2001:db8::2", true, true},
        {"2", KEY("B"), "10.56.2.1", true, false}, /* that would lead into the tunnel */
        {"2", KEY("B"), "127.0.0.1", true, false},
        {"2", KEY("B"), "0.0.0.0", true, false},
        {"2", NULL, "192.0.2.2", false, false},
        {"2", KEY("A"), "192.0.2.2", false, false},
        {"01", KEY("B"), "192.0.2.2", false, false},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct svc_table table = {0};
        struct svc_node *other =
            peer("peer:other", rows[i].blocks, rows[i].key, rows[i].ip);
        other->mtu = 1300;
        svc_table_put_node(&table, other);
        svc_table_put_node(&table, peer("peer:own", "1", KEY("A"), "192.0.2.1"));
        const struct prv_holdings h = holdings("1");
        struct prv_plan plan = {0};
        prv_plan_make(&plan, &h,
                      &(struct prv_circumstances){.table = &table, .own_id = "peer:own"});
        assert_int_equal(plan.peer_count, rows[i].is_peer);
        assert_int_equal(plan.peer_count > 0 && plan.peers[0]->ip != NULL,
                         rows[i].has_endpoint);
        assert_int_equal(prv_plan_mtu(&plan, 1420), rows[i].is_peer ? 1300 : 1420);
        assert_false(plan.keeps_old_peers);
        prv_plan_release(&plan);
        svc_table_release(&table);
    }
}

static void a_barred_host_drops_the_keys_that_the_table_lacks(void **state)
{
    (void)state;
    struct svc_table table = {0};
    struct prv_circumstances c = {
        .table = &table, .own_id = "peer:own", .is_overdue = true};
    const struct prv_holdings h = holdings("1");
    struct prv_plan plan = {0};
    prv_plan_make(&plan, &h, &c);
    assert_true(plan.keeps_old_peers); /* the leader is of an older version */
    put_range(&table, "10.56.0.0");
    prv_plan_make(&plan, &h, &c);
    assert_false(plan.keeps_old_peers);
    c.is_overdue = false;
    prv_plan_make(&plan, &h, &c);
    assert_true(plan.keeps_old_peers);
    prv_plan_release(&plan);
    svc_table_release(&table);
}

static void a_master_in_the_range_is_noticed_before_the_first_block(void **state)
{
    (void)state;
    struct svc_table table = {0};
    struct svc_node *master = peer("master:1", "", KEY("B"), "10.56.2.0");
    master->kind = SVC_MASTER;
    svc_table_put_node(&table, master);
    const struct prv_holdings h = holdings("");
    struct prv_plan plan = {0};
    prv_plan_make(&plan, &h, &(struct prv_circumstances){.table = &table});
    assert_int_equal(plan.master_in_range, block_of('2'));
    prv_plan_release(&plan);
    svc_table_release(&table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_blocks_follow_the_table_and_the_leases),
        cmocka_unit_test(the_blocks_are_read_as_they_were_stored),
        cmocka_unit_test(a_peer_has_a_key_and_a_block_of_its_own),
        cmocka_unit_test(a_barred_host_drops_the_keys_that_the_table_lacks),
        cmocka_unit_test(a_master_in_the_range_is_noticed_before_the_first_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
