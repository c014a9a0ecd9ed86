/* The notifications ("news") that the web page receives over a WebSocket when apps
 * change. The test acts as the browsers and as the app scheduler. */
#include <string.h>

#include "base/alloc.h"
#include "news.h"
#include "unit/common/relay_kit.h"
#include "unit/common/team_rules.h"

struct rig {
    struct relay_kit kit;
    struct mu_core core;
    struct news *news;
    struct mu_http_exchange pages[2];
    mu_event_cb on_event;
    void *arg;
    uint32_t silence; /* of the only agent */
};

static struct mu_watch *watch(const struct mu_core *c, mu_event_cb cb, void *arg)
{
    struct rig *r = c->impl;
    r->on_event = cb;
    r->arg = arg;
    return (struct mu_watch *)r;
}

static void unwatch(struct mu_watch *w)
{
    ((struct rig *)w)->on_event = NULL;
}

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct rig *r = c->impl;
    (void)key;
    assert_int_equal(type, MU_Q_AGENTS);
    cb(arg, &(struct mu_agent_row){.id = "S0", .connected = true, .silence = r->silence});
    return 1;
}

static void open_page(struct rig *r, size_t i, const char *principal)
{
    static const struct mu_http_header headers[] = {
        {"Upgrade", "websocket"},
        {"Connection", "Upgrade"},
        {"Sec-WebSocket-Version", "13"},
        {"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="},
    };
    char text[1024];
    relay_kit_ask(&r->pages[i], "GET", "/ui/socket", headers, 4, "");
    char *name = mu_xstrdup(principal);
    r->pages[i].request.principal = name;
    news_on_request(r->news, &r->pages[i], &r->pages[i].request);
    /* The request has ended, so its strings are invalid. Overwrite the name, to check
     * that the plugin has copied it. */
    memset(name, '?', strlen(name));
    free(name);
    assert_true(relay_kit_hear(&r->pages[i].client, text, sizeof(text)) > 0);
}

/* Report that an app has changed, and advance the clock until the plugin has notified the
 * pages. */
static void change(struct rig *r, const char *app_id)
{
    const struct mu_event ev = {.type = MU_EV_APP_TERMINATED, .app_id = app_id};
    r->on_event(r->arg, &ev);
    relay_kit_advance(&r->kit, 10000);
}

static const char *hear(struct rig *r, size_t page)
{
    static char text[1024];
    size_t len = relay_kit_hear(&r->pages[page].client, text, sizeof(text) - 1);
    text[len] = '\0';
    /* Skip the two bytes of the WebSocket frame's header. */
    return len > 2 ? text + 2 : "";
}

static void a_page_is_notified_only_about_apps_that_its_user_may_see(void **state)
{
    (void)state;
    struct rig r = {0};
    relay_kit_open(&r.kit);
    r.core = (struct mu_core){.struct_size = sizeof(r.core),
                              .impl = &r,
                              .query = query,
                              .watch = watch,
                              .unwatch = unwatch};
    r.news = news_create(&r.kit.host);
    news_attach(r.news, &r.core);
    open_page(&r, 0, "ops");
    open_page(&r, 1, "ann");
    change(&r, "/team-b/web");
    assert_non_null(strstr(hear(&r, 0), "/team-b/web"));
    assert_string_equal(hear(&r, 1), "");
    const struct mu_event ev = {.type = MU_EV_APP_TERMINATED, .app_id = "/team-b/web"};
    r.on_event(r.arg, &ev);
    change(&r, "/team-a/web");
    assert_non_null(strstr(hear(&r, 0), "/team-b/web"));
    assert_string_equal(
        hear(&r, 1), "{\"changed\":{\"apps\":[\"/team-a/web\"],\"deployments\":false}}");
    /* A silent host makes every page read again, and names no app. */
    r.silence = MU_SILENCE_NO_ANSWER;
    relay_kit_advance(&r.kit, 2000);
    relay_kit_advance(&r.kit, 200);
    assert_string_equal(hear(&r, 1), "{\"changed\":{\"deployments\":true}}");
    news_stop(r.news);
    news_destroy(r.news);
    for (size_t i = 0; i < 2; i++) {
        relay_kit_end_exchange(&r.pages[i]);
    }
    relay_kit_close(&r.kit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_is_notified_only_about_apps_that_its_user_may_see),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
