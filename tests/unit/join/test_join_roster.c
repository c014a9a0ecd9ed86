/* The roster of a cluster's masters, and a master's copy of it. */
#include <errno.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/alloc.h"
#include "join/roster_dir.h"
#include "system/file.h"

enum { HOSTS = 3 };

/* Three hosts with their folders. The first one votes, and the others are spare. */
struct kit {
    char dirs[HOSTS][32];
    struct roster r;
    struct mu_error err;
};

static int kit_open(void **state)
{
    static char addresses[HOSTS][16] = {"10.0.0.1", "fd00:0::2", "10.0.0.3"};
    struct kit *k = MU_NEW(struct kit);
    k->r.quorum = 2;
    for (size_t i = 0; i < HOSTS; i++) {
        char host[] = {'m', (char)('1' + i), '\0'};
        struct roster_member m = {.seat = i == 0 ? ROSTER_VOTING : ROSTER_SPARE,
                                  .port = 5050,
                                  .host = host,
                                  .address = addresses[i]};
        uint32_t id = 0;
        snprintf(k->dirs[i], sizeof(k->dirs[i]), "/tmp/muster-test-XXXXXX");
        assert_non_null(mkdtemp(k->dirs[i]));
        assert_int_equal(roster_dir_set_password(k->dirs[i], NULL, &k->err), 0);
        assert_int_equal(
            roster_dir_identity(k->dirs[i], m.address, &m.certificate, &k->err), 0);
        assert_int_equal(roster_add(&k->r, &m, &id, &k->err), 0);
        assert_int_equal(id, i + 1);
        free(m.certificate);
    }
    *state = k;
    return 0;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return remove(path);
}

static int kit_close(void **state)
{
    struct kit *k = *state;
    for (size_t i = 0; i < HOSTS; i++) {
        assert_int_equal(nftw(k->dirs[i], remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
    }
    roster_release(&k->r);
    free(k);
    return 0;
}

static char *text_of(struct kit *k, size_t host, const char *name, unsigned mode)
{
    mu_auto_free char *path = mu_xasprintf("%s/masters/%s", k->dirs[host], name);
    char *text = NULL;
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, mode);
    assert_int_equal(file_read_text(path, 100000, &text, &k->err), 0);
    return text;
}

static void a_spare_starts_with_the_voters_and_itself(void **state)
{
    struct kit *k = *state;
    assert_int_equal(roster_dir_install(k->dirs[1], &k->r, &k->err), 0);
    mu_auto_free char *settings = text_of(k, 1, "settings", 0644);
    assert_string_equal(settings,
                        "id=2\nepoch=0\nseat=spare\naddress=fd00::2\nquorum=2\n"
                        "server.1=10.0.0.1:2888:3888:participant;127.0.0.1:2181\n"
                        "server.2=[fd00::2]:2888:3888:participant;127.0.0.1:2181");
    mu_auto_free char *password = text_of(k, 1, "password", 0600);
    mu_auto_free char *url = text_of(k, 1, "zk", 0600);
    mu_auto_free char *identity = text_of(k, 1, "identity.pem", 0600);
    assert_non_null(strstr(url, password));
    assert_non_null(strstr(identity, "PRIVATE KEY"));
}

static void a_removed_master_is_not_trusted_and_its_id_stays_used(void **state)
{
    struct kit *k = *state;
    struct roster before, read;
    uint32_t id = 9;
    roster_copy(&k->r, &before);
    roster_drop(&k->r, 2);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(roster_dir_install(k->dirs[i], &before, &k->err), 0);
        assert_int_equal(roster_dir_install(k->dirs[i], &k->r, &k->err), 0);
    }
    mu_auto_free char *trust = text_of(k, 0, "trust.pem", 0644);
    mu_auto_free char *settings = text_of(k, 1, "settings", 0644);
    assert_non_null(strstr(trust, before.members[0].certificate));
    assert_null(strstr(trust, before.members[1].certificate));
    assert_string_equal(settings, "seat=removed");
    assert_int_equal(roster_dir_read(k->dirs[1], &read, &id, &k->err), 0);
    assert_int_equal(id, 0);
    assert_int_equal(roster_add(&read, &before.members[1], &id, &k->err), 0);
    assert_int_equal(id, 4);
    roster_release(&before);
    roster_release(&read);
}

static void an_older_roster_only_completes_the_stored_one(void **state)
{
    struct kit *k = *state;
    struct roster read;
    uint32_t self = 0;
    mu_auto_free char *path = mu_xasprintf("%s/masters/settings", k->dirs[0]);
    assert_int_equal(roster_dir_read(k->dirs[0], &read, &self, &k->err), -ENOENT);
    k->r.epoch = 1;
    assert_int_equal(roster_dir_install(k->dirs[0], &k->r, &k->err), 0);
    assert_int_equal(unlink(path), 0);
    k->r.epoch = 0;
    k->r.serial = 50;
    assert_int_equal(roster_dir_install(k->dirs[0], &k->r, &k->err), 0);
    mu_auto_free char *settings = text_of(k, 0, "settings", 0644);
    assert_non_null(strstr(settings, "epoch=1\n"));
}

static void the_password_and_the_identity_are_made_once(void **state)
{
    struct kit *k = *state;
    mu_auto_free char *before = text_of(k, 0, "password", 0600);
    mu_auto_free char *cert = NULL;
    assert_int_equal(roster_dir_set_password(k->dirs[0], NULL, &k->err), 0);
    assert_int_equal(roster_dir_set_password(k->dirs[0], "a@b", &k->err), MU_E_INVALID);
    assert_int_equal(roster_dir_identity(k->dirs[0], "10.0.0.1", &cert, &k->err), 0);
    mu_auto_free char *after = text_of(k, 0, "password", 0600);
    assert_string_equal(before, after);
    assert_string_equal(cert, k->r.members[0].certificate);
}

static int give_away(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return geteuid() == 0 ? lchown(path, 12345, 12345) : 0;
}

static void a_link_leads_only_to_files_that_the_owner_may_read(void **state)
{
    struct kit *k = *state;
    mu_auto_free char *link = mu_xasprintf("%s/masters/password", k->dirs[0]);
    mu_auto_free char *target = mu_xasprintf("%s/masters/password", k->dirs[1]);
    assert_int_equal(nftw(k->dirs[0], give_away, 8, FTW_PHYS), 0);
    assert_int_equal(roster_dir_install(k->dirs[0], &k->r, &k->err), 0);
    assert_int_equal(chmod(target, 0), 0);
    assert_int_equal(unlink(link), 0);
    assert_int_equal(symlink(target, link), 0);
    assert_int_equal(roster_dir_install(k->dirs[0], &k->r, &k->err), -EACCES);
    assert_int_equal(chmod(target, 0600), 0); /* the caller has its rights again */
}

static void a_wrong_value_is_refused(void **state)
{
    static const char *const of_roster[] = {
        "{\"format\": 2}",  "{\"format\": null}", "{\"quorum\": 0}",   "{\"serial\": -1}",
        "{\"next_id\": 3}", "{\"members\": []}",  "{\"members\": [1]}"};
    static const char *const of_member[] = {
        "{\"id\": 2}",
        "{\"id\": 0}",
        "{\"seat\": \"king\"}",
        "{\"port\": 65536}",
        "{\"replaces\": 4}",
        "{\"host\": \"a\\nquorum=1\"}",
        "{\"address\": \"m1\"}",
        "{\"address\": \"10.0.0.1\\nserver.9=x\"}",
        ("{\"certificate\": \"-----BEGIN CERTIFICATE-----\\nAAAA\\n-----END "
         "CERTIFICATE-----\"}")};
    struct kit *k = *state;
    struct roster out;
    for (size_t i = 0; i < MU_COUNT_OF(of_roster) + MU_COUNT_OF(of_member); i++) {
        bool is_member = i >= MU_COUNT_OF(of_roster);
        json_auto_t *j = roster_encode(&k->r);
        json_t *place = is_member ? json_array_get(json_object_get(j, "members"), 0) : j;
        const char *change =
            is_member ? of_member[i - MU_COUNT_OF(of_roster)] : of_roster[i];
        assert_int_equal(roster_decode(j, &out, &k->err), 0);
        roster_release(&out);
        assert_int_equal(json_object_update_new(place, json_loads(change, 0, NULL)), 0);
        assert_int_equal(roster_decode(j, &out, &k->err), MU_E_INVALID);
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, kit_open, kit_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_spare_starts_with_the_voters_and_itself),
        TEST(a_removed_master_is_not_trusted_and_its_id_stays_used),
        TEST(an_older_roster_only_completes_the_stored_one),
        TEST(the_password_and_the_identity_are_made_once),
        TEST(a_link_leads_only_to_files_that_the_owner_may_read),
        TEST(a_wrong_value_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
