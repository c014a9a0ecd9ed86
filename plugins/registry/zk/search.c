/* See search.h. The search lists one bucket after the other. After a lost answer, it goes
 * on when its session is ready again. */
#include "search.h"

#include <errno.h>
#include <stdio.h>

#include "kit/alloc.h"
#include "layout.h"
#include "zk/flags.h"
#include "zk/session.h"

#define SESSION_TIMEOUT_MS 10000u

struct search {
    struct mu_registry_search what; /* without its strings */
    struct zks_url url;
    struct zks *session;
    char *root;
    unsigned listed; /* buckets */
    bool is_asking, is_over;
    int status;
    const char *text;
};

static void on_closed(void *arg)
{
    struct search *s = arg;
    const struct search ended = *s;
    zks_url_release(&s->url);
    free(s->root);
    free(s);
    ended.what.done(ended.what.arg, ended.status, ended.text);
}

static void on_end_turn(void *arg)
{
    struct search *s = arg;
    zks_close(s->session, on_closed, s);
}

static void end(struct search *s, int status, const char *text)
{
    if (!s->is_over) {
        s->is_over = true;
        s->status = status;
        s->text = text;
        /* The caller may be a callback of the session. */
        (void)s->what.host->timer_start(s->what.host, 0, on_end_turn, s);
    }
}

static void on_children(void *arg, const struct zks_answer *a);

static void list_next(struct search *s)
{
    char *path = plug_format("%s/b%02x", s->root, s->listed);
    s->is_asking = true;
    zks_children(s->session, path, false, on_children, s);
    free(path);
}

static void on_children(void *arg, const struct zks_answer *a)
{
    struct search *s = arg;
    s->is_asking = false;
    if (s->is_over) {
        return;
    }
    /* A writer creates all buckets before the first entry. */
    if (a->rc == ZNONODE) {
        end(s, 0, NULL);
        return;
    }
    if (a->rc != ZOK && !zks_is_unknown(a->rc) && zks_is_ready(s->session)) {
        end(s, -EIO, zks_error_text(a->rc));
        return;
    }
    for (size_t i = 0; a->rc == ZOK && i < a->child_count; i++) {
        char key[MU_REGISTRY_KEY_MAX + 1];
        if (zkr_key_parse(a->children[i], key)) {
            s->what.on_key(s->what.arg, key);
        }
    }
    s->listed += a->rc == ZOK;
    if (s->listed == ZKR_BUCKETS) {
        end(s, 0, NULL);
    } else if (zks_is_ready(s->session)) {
        list_next(s);
    }
}

static void on_ready(void *arg, bool fresh)
{
    struct search *s = arg;
    (void)fresh;
    if (!s->is_over && !s->is_asking) {
        list_next(s);
    }
}

static void on_suspended(void *arg)
{
    (void)arg;
}

static void on_expired(void *arg, const char *why)
{
    (void)arg;
    (void)why;
}

static void on_changed(void *arg, int type, const char *path)
{
    (void)arg; /* the search sets no watch */
    (void)type;
    (void)path;
}

static const struct zks_events events = {on_ready, on_suspended, on_expired, on_changed};

int zkr_search(const struct mu_registry_search *what,
               void **out_search,
               struct mu_error *err)
{
    if (what->zk_url == NULL) {
        return 0;
    }
    struct zks_url url;
    int rc = zks_url_parse(what->zk_url, &url, err);
    rc = rc < 0 ? rc : zks_flags_secure(&url, what->zk_tls, what->zk_sasl, err);
    if (rc < 0) {
        zks_url_release(&url);
        return rc;
    }
    struct search *s = PLUG_NEW(struct search);
    s->what = *what;
    s->url = url;
    s->root = plug_format("%s/registry/%s", url.path, what->store);
    s->session = zks_open(what->host, &s->url, SESSION_TIMEOUT_MS, &events, s);
    /* Without the base path, the session would never be ready. */
    zks_make_path(s->session);
    *out_search = s;
    return 1;
}

void zkr_search_cancel(void *search)
{
    end(search, -ECANCELED, "the search was cancelled");
}
