/* See watches.h. */
#include "watches.h"

#include "common/alloc.h"

/* The kinds of watches, in the order in which a SET_WATCHES request lists them. */
enum kind { DATA, EXISTENCE, CHILDREN, KINDS };

struct zks_watch {
    struct zks_watch *next;
    int kind;
    char path[]; /* with its 0 */
};

static struct zks_watch **find(struct zks *s, int kind, const char *path)
{
    struct zks_watch **at = &s->watches;
    while (*at != NULL && ((*at)->kind != kind || strcmp((*at)->path, path) != 0)) {
        at = &(*at)->next;
    }
    return at;
}

void zks_watch_add(struct zks *s, int32_t code, int rc, const char *path)
{
    if (rc != ZOK && (code != ZKP_EXISTS || rc != ZNONODE)) {
        /* The server has not set the watch. For a missing node, it sets a watch only if
         * the request was EXISTS. */
        return;
    }
    int kind = code == ZKP_CHILDREN ? CHILDREN : rc == ZNONODE ? EXISTENCE : DATA;
    struct zks_watch **at = find(s, kind, path);
    if (*at == NULL) {
        size_t size = strlen(path) + 1;
        struct zks_watch *w = plug_alloc(sizeof(*w) + size);
        w->kind = kind;
        memcpy(w->path, path, size);
        *at = w;
    }
}

/* Remove the watch. Return false if there is none. */
static bool remove_watch(struct zks *s, int kind, const char *path)
{
    struct zks_watch **at = find(s, kind, path);
    struct zks_watch *w = *at;
    if (w == NULL) {
        return false;
    }
    *at = w->next;
    free(w);
    return true;
}

/* A watch fires once, so an event also ends its watch. When a node is deleted, the
 * watches on its data and on its children both end. */
bool zks_watch_remove_fired(struct zks *s, int32_t change, const char *path)
{
    bool was_asked = false;
    if (change != ZOO_CHILD_EVENT) {
        was_asked |= remove_watch(s, DATA, path);
        was_asked |= remove_watch(s, EXISTENCE, path);
    }
    if (change == ZOO_CHILD_EVENT || change == ZOO_DELETED_EVENT) {
        was_asked |= remove_watch(s, CHILDREN, path);
    }
    return was_asked;
}

/* The request contains the number of the newest change that this client has seen. The
 * server at once fires the watches for all later changes, so the client misses no
 * change. */
void zks_watch_again(struct zks *s)
{
    if (s->watches == NULL) {
        return;
    }
    struct mu_buf frame;
    mu_buf_init(&frame, SIZE_MAX / 2);
    zkp_begin(&frame, ZKP_NUMBER_WATCHES, ZKP_SET_WATCHES);
    zkp_put_long(&frame, zkl_last_change(s->link));
    for (int kind = 0; kind < KINDS; kind++) {
        int32_t count = 0;
        for (const struct zks_watch *w = s->watches; w != NULL; w = w->next) {
            count += w->kind == kind;
        }
        zkp_put_int(&frame, count);
        for (const struct zks_watch *w = s->watches; w != NULL; w = w->next) {
            if (w->kind == kind) {
                zkp_put_text(&frame, w->path);
            }
        }
    }
    zkp_end(&frame);
    zkl_send(s->link, &frame);
    mu_buf_release(&frame);
}

void zks_watch_forget_all(struct zks *s)
{
    while (s->watches != NULL) {
        struct zks_watch *w = s->watches;
        s->watches = w->next;
        free(w);
    }
}
