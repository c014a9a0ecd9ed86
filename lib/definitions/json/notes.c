/* See notes.h. */
#include "definitions/json/notes.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/list.h"

/* A few for each of the 5,000 apps that a request may have. */
enum { NOTES_MAX = 20000 };

void mrt_notes_add(struct mrt_notes *n,
                   enum mrt_note_kind kind,
                   const char *id,
                   const char *member,
                   const char *why)
{
    /* Other notes must not crowd out one that refuses the request. A definition has only
     * a few members of that kind, and mrt_problems_spend() limits the definitions. */
    if (n->count >= NOTES_MAX && kind != MRT_UNENFORCED) {
        n->more += kind != MRT_UNKNOWN; /* codec_unknown.c counts these */
        return;
    }
    n->v = plug_grow(n->v, n->count, &n->cap, sizeof(*n->v));
    struct mrt_note *note = &n->v[n->count++];
    *note = (struct mrt_note){.kind = kind, .why = why};
    mu_text_set(&note->id, id);
    mu_text_set(&note->member, member);
}

/* Convert "/volumes(0)/hostPath" to "volumes[0].hostPath". The caller frees the result.
 */
static char *member_of_path(const char *path)
{
    char *member = plug_strdup(path + strspn(path, "/"));
    for (char *p = member; (p = strpbrk(p, "/()")) != NULL; p++) {
        *p = (char)(*p == '/' ? '.' : *p == '(' ? '[' : ']');
    }
    return member;
}

void mrt_notes_assign(struct mrt_notes *n,
                      size_t first,
                      const char *path,
                      const struct mu_app *app)
{
    for (size_t i = first; i < n->count; i++) {
        struct mrt_note *note = &n->v[i];
        char *whole = note->member;
        /* In deeply nested groups, `whole` may have been cut within `path`. */
        note->member = member_of_path(whole + strnlen(whole, strlen(path)));
        mu_text_set(&note->id, app->id);
        if (note->kind == MRT_UNENFORCED) {
            note->path = whole;
            note->app = mu_app_ref(app);
        } else {
            free(whole);
        }
    }
}

void mrt_notes_release(struct mrt_notes *n)
{
    for (size_t i = 0; i < n->count; i++) {
        free(n->v[i].id);
        free(n->v[i].member);
        free(n->v[i].path);
        mu_app_unref(n->v[i].app);
    }
    free(n->v);
    *n = (struct mrt_notes){0};
}
