/* The labels of other tools, and the ports of an app across its versions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/app_ports.h"
#include "kit/alloc.h"
#include "services/traffic/labels.h"

static void on_claim(void *arg, const struct plug_claim *c)
{
    (void)mu_buf_printf(arg, "%s%s ", c->object != NULL ? c->object : "ANY",
                        c->detail[0] == '/' || c->detail[0] == ':' ? c->detail : "");
}

static void ignore_vip(void *arg, const struct plug_vip *vip)
{
    (void)arg;
    (void)vip;
}

#define GROUP "HAPROXY_GROUP=external"
#define RULE "traefik.http.routers.r.rule="

static void labels_become_claims_and_bad_values_become_problems(void **state)
{
    static const struct {
        const char *labels[3], *claims;
        size_t problems;
    } cases[] = {
        {{GROUP}, "10000 ", 0},
        {{"HAPROXY_1_GROUP=external"}, "", 0},
        {{GROUP, "HAPROXY_0_GROUP="}, "", 0},
        {{GROUP, "HAPROXY_0_ENABLED=no"}, "", 0},
        {{GROUP, "HAPROXY_0_ENABLED=Y", "HAPROXY_0_PORT=80"}, "80 ", 0},
        {{GROUP, "HAPROXY_0_PORT=65536"}, "", 1},
        {{"HAPROXY_0_VHOST=A.org., *.b.org,a.org"}, "a.org *.b.org 10000 ", 0},
        {{"HAPROXY_0_VHOST=a.org,b.org\nbackend x_y"}, "a.org 10000 ", 1},
        {{"HAPROXY_0_VHOST=a.org", "HAPROXY_0_PATH=/x/ /y"}, "a.org/x a.org/y 10000 ", 0},
        {{"HAPROXY_0_VHOST=a.org", "HAPROXY_0_PATH=/x /"}, "a.org 10000 ", 0},
        {{"HAPROXY_0_VHOST=a.org", "HAPROXY_0_PATH=/x/../y"}, "10000 ", 1},
        {{GROUP, "HAPROXY_0_PATH=/x"}, "10000 ", 1},
        {{GROUP, "HAPROXY_0_MODE=udp", "HAPROXY_0_BACKEND_HEAD=x"}, "10000 ", 2},
        {{"VIP_0=/Shop/my_db-:6379"},
         "shopmy-db.marathon-2.l4lb.thisdcos.directory:6379 ",
         0},
        {{"VIP_0=/A.Muster.x:1"},
         "a.muster.x.marathon-2.l4lb.thisdcos.directory:1 "
         "a.muster.marathon-2.l4lb.thisdcos.directory:1 ",
         0},
        {{"vip1=10.1.2.3:80"}, "10.1.2.3:80 ", 0},
        {{"VIP_0=10.1.2.03:80", "VIP_1=/db", "VIP_2=/:80"}, "", 3},
        {{"VIP_0=[::1]:80", "VIP_1=/db:0"}, "", 2},
        {{RULE "Host(`A.org`, \"b.org\") && PathPrefix(`/x`)"}, "a.org b.org ", 0},
        {{RULE "Path(`/x`) && Host(`a.org`) || HostSNI(`b.org`)"}, "a.org b.org ", 0},
        {{RULE "Host(`a.org`) || Path(`/x`)"}, "ANY ", 0},
        {{RULE "Path(`/x`) || Host(`a.org`)"}, "ANY ", 0},
        {{RULE "Path(`/x) && Host(`)"}, "ANY ", 0},
        {{RULE "Path(\"\\\") && Host(`a.org`)"}, "ANY ", 0},
        {{RULE "!Host(`a.org`)"}, "ANY ", 0},
        {{RULE "HostRegexp(`a.org`)"}, "ANY ", 0},
        {{RULE "HostSNI(`*`)"}, "ANY ", 0},
        {{RULE "Host(`a.org`) &&"}, "ANY ", 0},
        {{RULE "Host(`a.org"}, "ANY ", 0},
        {{"Traefik.frontend.RULE=Host:a.org", "traefik.udp.routers.r.service=s"},
         "ANY ANY ",
         0},
        {{"traefik.enable=true", "traefik.=x"}, "", 0},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        struct mu_app *app = mu_app_create();
        struct mu_port_definition *port = mu_app_add_port(app);
        port->port = 10000;
        for (size_t k = 0; k < 3 && cases[i].labels[k] != NULL; k++) {
            const char *text = cases[i].labels[k], *equals = strchr(text, '=');
            char *key = plug_copy(text, (size_t)(equals - text));
            mu_pairs_add(key[0] == 'V' || key[0] == 'v' ? &port->labels : &app->labels,
                         key, equals + 1);
            free(key);
        }
        struct mu_buf claims;
        struct mu_strings problems = {0};
        struct plug_lb_port lb;
        mu_buf_init(&claims, 1024);
        plug_claims_read(app, "Marathon_2", on_claim, &claims);
        (void)plug_lb_read(app, 0, &lb, &problems);
        plug_vips_read(app, 0, "marathon", ignore_vip, NULL, &problems);
        if (strcmp(mu_buf_str(&claims), cases[i].claims) != 0 ||
            problems.count != cases[i].problems) {
            fail_msg("case %zu: '%s', %zu problems", i, mu_buf_str(&claims),
                     problems.count);
        }
        plug_lb_release(&lb);
        mu_strings_release(&problems);
        mu_buf_release(&claims);
        mu_app_unref(app);
    }
}

/* Each letter is the name of a port. "-" is a port without a name. */
static struct mu_app *app_with(const char *names)
{
    struct mu_app *app = mu_app_create();
    for (; *names != '\0'; names++) {
        mu_app_add_port(app)->name = *names != '-' ? plug_copy(names, 1) : NULL;
    }
    return app;
}

static void a_port_is_found_in_an_older_version(void **state)
{
    static const struct {
        const char *now, *before;
        size_t index;
        int wanted;
    } cases[] = {{"ab", "ba", 0, 1}, {"a", "b", 0, 0},   {"a", "-", 0, 0},
                 {"--", "--", 1, 1}, {"ab", "b", 0, -1}, {"ab", "a", 1, -1},
                 {"-", "", 0, -1}};
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        struct mu_app *now = app_with(cases[i].now), *before = app_with(cases[i].before);
        assert_int_equal(plug_port_in_version(now, cases[i].index, before),
                         cases[i].wanted);
        mu_app_unref(now);
        mu_app_unref(before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(labels_become_claims_and_bad_values_become_problems),
        cmocka_unit_test(a_port_is_found_in_an_older_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
