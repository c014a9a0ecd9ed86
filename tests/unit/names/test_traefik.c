/* From an app's labels and `expose` to the JSON for Traefik. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>
#include <jansson.h>

#include "api/services/traefik/config.h"
#include "api/services/traefik/pollers.h"
#include "base/alloc.h"

#define R "http.routers.r."
#define M "http.middlewares.m."
#define S "http.services.s.loadbalancer."
#define RULE R "rule=Host(`a`)|"
#define USES_M RULE R "middlewares=m|"

static void one_server(void *arg, size_t port_index, struct mu_strings *out)
{
    (void)arg;
    mu_strings_add(out, port_index == 0 ? "10.0.0.1:31000" : "10.0.0.1:31001");
}

/* `labels` is "KEY=VALUE|..." without "traefik.". The JSON gets single quotes. */
static char *translate(const char *labels, struct mu_strings *problems)
{
    char id[] = "/shop/web", admin[] = "admin", host[] = "a.org", any[] = "*.b.org",
         path[] = "/x";
    struct mu_app_port_mapping ports[] = {{.container_port = 80, .service_port = 9090},
                                          {.container_port = 9090, .name = admin}};
    struct mu_exposed exposed[] = {{.host = host, .path = path},
                                   {.port_name = admin, .host = any},
                                   {.public_port = 8000}};
    struct mu_app app = {.id = id, .mappings = ports, .mapping_count = 2};
    app.network_mode = MU_APP_NET_BRIDGE;
    app.exposed = exposed;
    app.exposed_count = MU_COUNT_OF(exposed);
    mu_auto_free char *text = mu_xstrdup(labels);
    for (char *rest = text, *label;
         (label = strsep(&rest, "|")) != NULL && *label != 0;) {
        mu_auto_free char *key = mu_xasprintf("traefik.%s", strsep(&label, "="));
        bool is_site =
            strcmp(key, "traefik.SITE") == 0; /* stands for more members of `expose` */
        mu_pairs_add(is_site ? &app.exposed_options : &app.labels, is_site ? "0" : key,
                     label);
    }
    struct traefik_config config;
    struct mu_buf out = {.max = 65536};
    struct traefik_part *part = traefik_part_create(&app, problems);
    traefik_config_init(&config);
    if (part != NULL) {
        traefik_config_add(&config, part, one_server, NULL);
    }
    assert_true(traefik_config_finish(&config, &out));
    traefik_part_destroy(part);
    mu_pairs_release(&app.labels);
    mu_pairs_release(&app.exposed_options);
    json_t *json = json_loads(out.data, JSON_REJECT_DUPLICATES, NULL);
    assert_non_null(json);
    json_decref(json);
    for (char *c = out.data; (c = strchr(c, '"')) != NULL;) {
        *c = '\'';
    }
    return out.data;
}

static void labels_become_members_or_problems(void **state)
{
    (void)state;
    /* A part of the JSON, and a part of the first problem. "{}" is the whole JSON. */
    static const char *const rows[][3] = {
        {"", "{'http':{'routers':{'shop_web__expose.0':{'rule':'Host(`a.org`) && "
             "(Path(`/x`) || "
             "PathPrefix(`/x/`))','service':'shop_web__port.0'},'shop_web__expose.1':{"
             "'priority':1,'rule':'HostRegexp(`^[^.]+\\\\Q.b.org\\\\E$`)','service':"
             "'shop_web__port.1'}},'services':{'shop_web__port.0':{'loadBalancer':{'"
             "servers':[{"
             "'url':'http://10.0.0.1:31000'}]}},'shop_web__port.1':"},
        {"SITE={\"allowFrom\":[\"::1\"]}", "{}"},
        {"enable=true", "shop_web__expose.0"},
        {"Enable=False|" RULE, "{}"},
        {"enable=no|" RULE, "{}", "traefik.enable"},
        {"frontend.rule=Host:a", "shop_web__expose.0", "Traefik 3"},
        {RULE, "{'http':{'routers':{'shop_web__r':{'rule':'Host(`a`)','service':"
               "'shop_web__default'}},'services':{'shop_web__default':"},
        {RULE "HTTP.Routers.R.ENTRYPOINTS= a , b,", "'entryPoints':['a','b']"},
        {RULE R "priority=-3|" R "middlewares=", "'priority':-3,'service'"},
        {RULE R "tls=true", "'tls':{}"},
        {RULE R "tls=false", "'Host(`a`)','service'"},
        {RULE R "tls.certresolver=le|" R "tls=true|" R "tls.domains[7].sans=a,b",
         "'tls':{'certResolver':'le','domains':[{'sans':['a','b']}]}"},
        {RULE R "tls.domains[x].main=a", "{}", "with its router"},
        {RULE R "middleware=auth", "{}", "with its router"},
        {RULE R "priority=high", "{}", "a whole number"},
        {R "rule=a\xc2\x85", "{}", "control characters"},
        {R "tls=true", "{}", "no rule"},
        {"http.routers.a@b.rule=x", "expose.0", "have the form"},
        {"udp.routers.r.service=s", "expose.0", "have the form"},
        {S "server.port=80", "{}", "no router"},
        {RULE S "server.port=9090", "'shop_web__s':{'loadBalancer':{'servers':[{'url':"
                                    "'http://10.0.0.1:31001'"},
        {RULE S "server.port=admin|" S "server.scheme=H2C|" S "sticky.cookie=true",
         "{'sticky':{'cookie':{}},'servers':[{'url':'h2c://10.0.0.1:31001'"},
        {RULE S "server.port=81", "{}", "no such TCP port"},
        {RULE S "server.scheme=file", "{}", "scheme"},
        {RULE S "server.url=http://other", "http://10.0.0.1:31000", "does not pass"},
        {RULE S "healthcheck.interval=1m1.5s", "'healthCheck':{'interval':'1m1.5s'}"},
        {RULE S "healthcheck.interval=1d", "{'servers'", "a duration"},
        {RULE S "server.port=80|http.services.t.loadbalancer.server.port=80", "{}",
         "several"},
        {RULE R "service=api@internal", "{}", "no usable service"},
        {RULE R "service=other__default@http", "{}", "no usable service"},
        {RULE R "service=dashboard@file", "{}", "no usable service"},
        {RULE R "service=noop@internal", "'service':'noop@internal'"},
        {RULE R "middlewares=M@docker,sso@file|" M "compress=true",
         "{'shop_web__m':{'compress':{}}},'routers':{'shop_web__r':{'rule':'Host(`a`)',"
         "'middlewares':['shop_web__m','sso@file']"},
        {RULE R "middlewares=other__m", "{}", "no usable middleware"},
        {USES_M M "headers.customrequestheaders.X-Id=",
         "{'customRequestHeaders':{'X-Id':''}}"},
        {USES_M M "basicauth.users=a:b|" M "basicauth.usersfile=/f", "{}",
         "its middleware"},
        {USES_M M "basicauth.realm=r", "{}", "no users"},
        {USES_M M "ratelimit.average=-1", "{}", "from 0 on"},
        {USES_M M "compress=true|" M "retry.attempts=1", "{}", "one type"},
        {USES_M M "errors.service=api@internal", "{}", "no usable service"},
        {USES_M M "chain.middlewares=m", "{}", "contains a chain"},
        {"enable=true|tcp.routers.r.rule=HostSNI(`a`)|tcp.routers.r.tls.passthrough=1",
         "'tls':{'passthrough':true},'service':'shop_web__default'}},'services':{"
         "'shop_web__default':{'loadBalancer':{'servers':[{'address':'10.0.0.1:31000'}]}}"
         "}}}"},
    };
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        struct mu_strings problems = {0};
        mu_auto_free char *json = translate(rows[k][0], &problems);
        const char *problem = problems.count > 0 ? problems.v[0] : "";
        if (strstr(json, rows[k][1]) != json &&
            (strcmp(rows[k][1], "{}") == 0 || strstr(json, rows[k][1]) == NULL)) {
            fail_msg("%s: %s", rows[k][0], json);
        }
        if (rows[k][2] != NULL ? strstr(problem, rows[k][2]) == NULL
                               : problems.count > 0) {
            fail_msg("%s: the problem is '%s'", rows[k][0], problem);
        }
        mu_strings_release(&problems);
    }
}

static void the_slowest_recent_poller_counts(void **state)
{
    (void)state;
    mu_auto_free struct traefik_pollers *p = MU_NEW(struct traefik_pollers);
    assert_null(traefik_pollers_slowest(p, 0));
    traefik_pollers_note(p, "a", 1, 1000);
    traefik_pollers_note(p, "b", 2, 2000);
    traefik_pollers_note(p, "a", 0, 3000); /* an error */
    assert_int_equal(traefik_pollers_slowest(p, 3000)->answer, 1);
    traefik_pollers_note(p, "a", 3, 4000);
    assert_string_equal(traefik_pollers_slowest(p, 4000)->name, "b");
    assert_string_equal(traefik_pollers_slowest(p, 2000 + TRAEFIK_RECENT_MS)->name, "a");
    for (int k = 1; k < TRAEFIK_POLLERS_MAX; k++) {
        mu_auto_free char *name = mu_xasprintf("%d", k);
        traefik_pollers_note(p, name, 9, 5000);
    }
    assert_string_equal(traefik_pollers_slowest(p, 5000)->name, "a"); /* b made room */
    assert_null(traefik_pollers_slowest(p, 5000 + TRAEFIK_RECENT_MS));
    free(p->v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(labels_become_members_or_problems),
        cmocka_unit_test(the_slowest_recent_poller_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
