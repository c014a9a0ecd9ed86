/* The owners of backups and domains (apps/applying/manual.h). Each result must also pass
 * the decoder, which has the rules for valid definitions. */
#include "kit.h"

#include "apps/rollback/protection.h"
#include "base/alloc.h"
#include "kit/texts.h"

/* Fields of an app, with ' for ". */
#define COMPOSE "'labels':{'MUSTER_PORT_VARIABLES':'false'},"
#define PORTS(list) "'portDefinitions':[" list "]"
#define WEB COMPOSE PORTS("{'name':'web'}")
#define API COMPOSE PORTS("{'name':'api'}")
#define BOTH COMPOSE PORTS("{'name':'api'},{'name':'web'}")
#define EXPOSE(list) ",'expose':[" list "]"
#define SITE(host, more) "{'port':'web','host':'" host "'" more "}"
#define A SITE("a.org", "")
#define B SITE("b.org", "")
#define A_TLS SITE("a.org", ",'https':'redirect'")
#define B_SLOW SITE("b.org", ",'timeoutSeconds':9")
#define ADMIN SITE("a.org", ",'path':'/admin','allowFrom':['10.0.0.0/8']")
#define PLAIN(more) "{'port':'web'" more "}"
#define DISK(name)                                                                       \
    ",'container':{'type':'MESOS','volumes':[{'containerPath':'" name                    \
    "','mode':'RW','persistent':{'size':9}}]}"
#define MAPPED(list)                                                                     \
    COMPOSE "'networks':[{'mode':'container/"                                            \
            "bridge'}],'container':{'type':'DOCKER','docker':{'image':'x'},'"            \
            "portMappings':[" list "]}"
#define OTHER "{'name':'api','containerPort':9,'hostPort':0}"
#define WITH_80 MAPPED(OTHER ",{'name':'domain-80','containerPort':80,'hostPort':0}")
#define ON_80 "{'port':'domain-80','host':'a.org'}"
#define DECLARES_80 MAPPED("{'name':'web','containerPort':80,'hostPort':0}")
#define DB WEB DISK("data")
#define HOLDER "'labels':{'MUSTER_COMPOSE_HOLDER':'true'},'instances':0" DISK("data")
#define SAVED(to) ",'backup':{'to':'" to "'}"
#define DUMPED ",'backup':{'to':'x','method':'command','cmd':'dump','path':'data/d'}"

/* A file is deployed, and a user edits the app. Then `next` replaces it. */
static const struct row {
    const char *name, *file, *edited, *next;
    const char *result, *manual, *lost;
} deploys[] = {
    {"a backup stays", DB, DB SAVED("x"), DB, DB SAVED("x"), "backup", NULL},
    {"a holder's backup stays", HOLDER, HOLDER SAVED("x"), HOLDER, HOLDER SAVED("x"),
     "backup", NULL},
    {"the file takes a backup", DB, DB SAVED("x"), DB SAVED("y"), DB SAVED("y"), NULL,
     NULL},
    {"an edit takes no backup", DB SAVED("x"), DB SAVED("y"), DB, DB, NULL, NULL},
    {"the last volume goes", DB, DB SAVED("x"), WEB, WEB, NULL, "backup"},
    {"the dump's volume goes", DB, DB DUMPED, WEB DISK("e"), WEB DISK("e"), NULL,
     "backup"},
    {"the dump's service goes", DB, DB DUMPED, HOLDER, HOLDER, NULL, "backup"},
    {"a domain keeps its position and options", WEB EXPOSE(B_SLOW),
     WEB EXPOSE(A_TLS "," B_SLOW), WEB EXPOSE(B_SLOW), WEB EXPOSE(A_TLS "," B_SLOW),
     "domain a.org", NULL},
    {"the file removes its own domain", WEB EXPOSE(B), WEB EXPOSE(B "," A_TLS), WEB,
     WEB EXPOSE(A_TLS), "domain a.org", NULL},
    {"a path is a setting of its own", WEB EXPOSE(A), WEB EXPOSE(A "," ADMIN),
     WEB EXPOSE(A), WEB EXPOSE(A "," ADMIN), "domain a.org/admin", NULL},
    {"the file takes a domain", WEB, WEB EXPOSE(A_TLS), WEB EXPOSE(A), WEB EXPOSE(A),
     NULL, NULL},
    {"the file redirects a domain", WEB, WEB EXPOSE(A),
     WEB EXPOSE(SITE("b.org", ",'redirectFrom':['a.org']")),
     WEB EXPOSE(SITE("b.org", ",'redirectFrom':['a.org']")), NULL, NULL},
    {"another service takes a domain", WEB, WEB EXPOSE(SITE("taken.org", "")), WEB, WEB,
     NULL, NULL},
    {"a host on the file's entry", WEB EXPOSE(PLAIN(",'as':80")),
     WEB EXPOSE(SITE("a.org", ",'as':80")), WEB EXPOSE(PLAIN(",'as':80")),
     WEB EXPOSE(SITE("a.org", ",'as':80")), "domain a.org", NULL},
    {"a public port is not manual", WEB, WEB EXPOSE(SITE("a.org", ",'public':81")), WEB,
     WEB EXPOSE(A), "domain a.org", NULL},
    {"an index follows its port", WEB, WEB EXPOSE("{'port':0,'host':'a.org'}"), BOTH,
     BOTH EXPOSE("{'port':1,'host':'a.org'}"), "domain a.org", NULL},
    {"the file decides the protocol", WEB,
     WEB EXPOSE(SITE("a.org", ",'protocol':'http'")),
     WEB EXPOSE(PLAIN(",'protocol':'http2'")),
     WEB EXPOSE(SITE("a.org", ",'protocol':'http2'") "," PLAIN(",'protocol':'http2'")),
     "domain a.org", NULL},
    {"the port goes", WEB, WEB EXPOSE(A), API, API, NULL, "domain a.org"},
    {"a port that came with the domain stays", MAPPED(OTHER), WITH_80 EXPOSE(ON_80),
     MAPPED(OTHER), WITH_80 EXPOSE(ON_80), "domain a.org", NULL},
    {"the file declares that port", MAPPED(OTHER), WITH_80 EXPOSE(ON_80), DECLARES_80,
     DECLARES_80 EXPOSE(A), "domain a.org", NULL},
    {"the port becomes plain TCP", WEB, WEB EXPOSE(A),
     WEB EXPOSE(PLAIN(",'public':81,'protocol':'tcp'")),
     WEB EXPOSE(PLAIN(",'public':81,'protocol':'tcp'")), NULL, "domain a.org"},
    {"the role check's port goes", BOTH,
     BOTH EXPOSE(SITE("a.org", ",'roleCheck':{'path':'/','port':'api'}")), WEB, WEB, NULL,
     "domain a.org"},
    {"the file takes a redirected name", WEB,
     WEB EXPOSE(SITE("a.org", ",'redirectFrom':['b.org']")), WEB EXPOSE(B), WEB EXPOSE(B),
     NULL, "domain a.org"},
    {"other apps keep nothing", PORTS("{'name':'web'}"),
     PORTS("{'name':'web'}") EXPOSE(A), PORTS("{'name':'web'}"), PORTS("{'name':'web'}"),
     NULL, NULL},
};

static const struct row rollbacks[] = {
    {"only the manual domain stays", WEB EXPOSE(B), WEB EXPOSE(B "," A), WEB,
     WEB EXPOSE(A), "domain a.org", NULL},
    {"an old domain is the file's", WEB, WEB EXPOSE(A), WEB EXPOSE(B),
     WEB EXPOSE(A "," B), "domain a.org", NULL},
    {"the present options stay", WEB, WEB EXPOSE(B_SLOW), WEB EXPOSE(B),
     WEB EXPOSE(B_SLOW), "domain b.org", NULL},
    {"a kept domain stays guarded", WEB EXPOSE(ADMIN), WEB EXPOSE(A "," ADMIN), WEB,
     WEB EXPOSE(A "," ADMIN), "domain a.org", NULL},
    {"a backup stays manual", DB, DB SAVED("x"), DB SAVED("y"), DB SAVED("x"), "backup",
     NULL},
    {"a backup stays the file's", DB SAVED("x"), DB SAVED("x"), DB, DB SAVED("x"), NULL,
     NULL},
    {"the old version lacks the port", WEB, WEB EXPOSE(A), API, API, NULL,
     "domain a.org"},
};

static struct mu_app *app_of(const char *fields)
{
    mu_auto_free char *text = mu_xasprintf("{'id':'/p/a','cmd':'x',%s}", fields);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    return kit_app(text, NULL);
}

static bool is_taken(const void *arg, const struct mu_exposed *route)
{
    (void)arg;
    return strcmp(route->host, "taken.org") == 0;
}

/* Takes the reference to `present`. */
static struct mu_app *
deploy(struct mu_app *present, const char *file, struct mu_pairs *out_lost)
{
    struct mu_app *next = app_of(file);
    const struct plug_manual_change change = {.present = present, .is_taken = is_taken};
    plug_manual_keep(next, &change, out_lost);
    mu_app_unref(present);
    return next;
}

static struct mu_app *edit(const struct row *r)
{
    struct mu_app *first = deploy(NULL, r->file, NULL), *edited = app_of(r->edited);
    plug_manual_record(edited, first, NULL);
    mu_app_unref(first);
    return edited;
}

static struct mu_app *edit_before_upgrade(const struct row *r)
{
    struct mu_app *first = app_of(r->file), *edited = app_of(r->edited);
    struct mu_app *completed = plug_manual_completed(edited, first);
    mu_app_unref(first);
    mu_app_unref(edited);
    return completed;
}

static void assert_result(const struct row *r, const struct mu_app *app)
{
    struct mu_app *wanted = app_of(r->result);
    const struct mu_strings *manual = &app->manual_settings;
    if (!mu_app_same_config(app, wanted)) {
        fail_msg("%s: wrong definition", r->name);
    }
    if (manual->count != (r->manual != NULL) ||
        (r->manual != NULL && !plug_is_listed(manual, r->manual))) {
        fail_msg("%s: wrong owners", r->name);
    }
    mu_app_unref(wanted);
}

static void check_deploys(struct mu_app *(*prepare)(const struct row *r))
{
    for (const struct row *r = deploys; r < deploys + MU_COUNT_OF(deploys); r++) {
        struct mu_app *app = prepare(r);
        struct mu_pairs lost = {0};
        for (int i = 0; i < 10; i++) {
            app = deploy(app, r->next, &lost);
            assert_result(r, app);
        }
        if (lost.count != (r->lost != NULL) ||
            (r->lost != NULL && mu_pairs_get(&lost, r->lost) == NULL)) {
            fail_msg("%s: wrong losses", r->name);
        }
        struct mu_app *file = app_of(r->next), *rest = plug_manual_removed(app);
        if (!mu_app_same_config(file, rest)) {
            fail_msg("%s: the rest differs from the file", r->name);
        }
        mu_app_unref(file);
        mu_app_unref(rest);
        mu_app_unref(app);
        mu_pairs_release(&lost);
    }
}

static void each_deploy_keeps_the_manual_settings(void **state)
{
    (void)state;
    check_deploys(edit);
}

static void edits_from_before_the_upgrade_count_too(void **state)
{
    (void)state;
    check_deploys(edit_before_upgrade);
}

static void a_rollback_keeps_them_or_warns(void **state)
{
    (void)state;
    for (const struct row *r = rollbacks; r < rollbacks + MU_COUNT_OF(rollbacks); r++) {
        struct mu_app *old = deploy(NULL, r->next, NULL), *present = edit(r);
        const struct mu_app *back = plug_protected_version(old, present, NULL, NULL);
        struct mu_strings warnings = {0};
        assert_result(r, back);
        plug_protection_lost(present, back, &warnings);
        if (r->lost != NULL) {
            assert_int_equal(warnings.count, 1);
            assert_non_null(strstr(warnings.v[0], r->lost));
        }
        mu_strings_release(&warnings);
        mu_app_unref(back);
        mu_app_unref(present);
        mu_app_unref(old);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_deploy_keeps_the_manual_settings),
        cmocka_unit_test(edits_from_before_the_upgrade_count_too),
        cmocka_unit_test(a_rollback_keeps_them_or_warns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
