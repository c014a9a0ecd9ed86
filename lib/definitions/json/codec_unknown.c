/* See codec_unknown.h. */
#include "definitions/json/codec_unknown.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <muster/task.h>
#include <muster/text.h>

#include "kit/alloc.h"
#include "kit/list.h"

struct mrt_look_up {
    const json_t *object;
    const char *key;
};

enum {
    /* A definition needs about 100 look-ups, and at most one more for every 4 bytes. So
     * one with more look-ups is too large to be stored, and its members do not matter. */
    LOOK_UPS_MAX = 512 * 1024,
    NAMES_MAX = 256, /* look-ups in one object */
    PATH_BYTES = 120,
};

void mrt_unknown_note(struct mrt_problems *p, const json_t *o, const char *key)
{
    if (json_object_size(o) > 0 && p->look_up_count < LOOK_UPS_MAX) {
        p->look_ups = plug_grow(p->look_ups, p->look_up_count, &p->look_up_cap,
                                sizeof(*p->look_ups));
        p->look_ups[p->look_up_count++] = (struct mrt_look_up){o, key};
    }
}

struct search {
    struct mrt_problems *problems;
    const struct mrt_subject *subject;
    const struct mrt_look_up *v; /* sorted by object */
    size_t count;
};

static int by_object(const void *a, const void *b)
{
    const struct mrt_look_up *x = a, *y = b;
    uintptr_t i = (uintptr_t)x->object, k = (uintptr_t)y->object;
    return (i > k) - (i < k);
}

/* Return the look-ups in o, which are adjacent. */
static const struct mrt_look_up *
look_ups_in(const struct search *s, const json_t *o, size_t *out_count)
{
    const struct mrt_look_up wanted = {.object = o};
    const struct mrt_look_up *first =
        bsearch(&wanted, s->v, s->count, sizeof(wanted), by_object);
    const struct mrt_look_up *end = first;
    while (first != NULL && first > s->v && first[-1].object == o) {
        first--;
    }
    while (end != NULL && end < s->v + s->count && end->object == o) {
        end++;
    }
    *out_count = first == NULL ? 0 : (size_t)(end - first);
    return first;
}

static bool has_key(const struct mrt_look_up *v, size_t count, const char *key)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(v[i].key, key) == 0) {
            return true;
        }
    }
    return false;
}

/* Return the name that the user probably meant, or NULL. */
static const char *suggest(const struct mrt_look_up *v, size_t count, const char *key)
{
    const char *names[NAMES_MAX];
    count = count < NAMES_MAX ? count : NAMES_MAX;
    for (size_t i = 0; i < count; i++) {
        names[i] = v[i].key;
    }
    /* The first of several similar names wins, so their order must be defined. */
    qsort(names, count, sizeof(*names), plug_compare_texts);
    const char *found = mu_text_nearest(key, names, count);
    /* People also shorten and lengthen names: `interval` for `intervalSeconds`, and
     * `environment` for `env`. */
    size_t key_len = strlen(key);
    for (size_t i = 0; i < count && found == NULL; i++) {
        size_t len = strlen(names[i]) < key_len ? strlen(names[i]) : key_len;
        found = len >= 3 && strncasecmp(names[i], key, len) == 0 ? names[i] : NULL;
    }
    return found;
}

/* Count the member. Returns its entry if the entry is new, and otherwise NULL. */
static struct mrt_unknown *add(const struct search *s, const char *path)
{
    struct mrt_problems *p = s->problems;
    /* A group can have thousands of apps with the same mistake. */
    for (size_t i = 0; i < p->unknown_count; i++) {
        struct mrt_unknown *u = &p->unknown[i];
        if (strcmp(u->path, path) == 0 && strcmp(u->kind, s->subject->kind) == 0) {
            u->count++;
            return NULL;
        }
    }
    if (p->unknown_count == MRT_UNKNOWN_MAX) {
        p->more_unknown++;
        return NULL;
    }
    struct mrt_unknown *u = &p->unknown[p->unknown_count++];
    *u = (struct mrt_unknown){.kind = s->subject->kind, .count = 1};
    mu_text_set(&u->path, path);
    mu_text_set(&u->id, s->subject->id);
    return u;
}

/* path has PATH_BYTES, and begins with the path of `value`. A longer path is cut, because
 * it is only shown. jansson limits the depth of the recursion. */
static void search_in(const struct search *s, json_t *value, char *path)
{
    size_t len = strlen(path);
    size_t i;
    json_t *inner;
    json_array_foreach (value, i, inner) {
        if (json_is_object(inner)) {
            (void)snprintf(path + len, PATH_BYTES - len, "[%zu]", i);
            search_in(s, inner, path);
        }
    }
    size_t count;
    const struct mrt_look_up *asked = look_ups_in(s, value, &count);
    const char *key;
    json_object_foreach (value, key, inner) {
        if (len == 0 && s->subject->app != NULL &&
            mu_app_get_field(s->subject->app, key) != NULL) {
            continue;
        }
        /* null means the same as an absent member. */
        bool is_unknown =
            count > 0 && !json_is_null(inner) && !has_key(asked, count, key);
        bool has_parts = json_is_object(inner) || json_is_array(inner);
        if (!is_unknown && (!has_parts || s->subject->is_flat)) {
            continue;
        }
        (void)snprintf(path + len, PATH_BYTES - len, "%s%s", len > 0 ? "." : "", key);
        if (is_unknown) {
            mrt_notes_add(&s->problems->notes, MRT_UNKNOWN, s->subject->id, path,
                          "is not a field that Muster or Marathon knows.");
        }
        struct mrt_unknown *u = is_unknown ? add(s, path) : NULL;
        if (u != NULL) {
            u->suggestion = suggest(asked, count, key);
        } else if (!is_unknown) {
            search_in(s, inner, path);
        }
    }
}

void mrt_unknown_find(struct mrt_problems *p,
                      const json_t *definition,
                      const struct mrt_subject *subject)
{
    size_t count = p->look_up_count - subject->first_look_up;
    if (count > 0 && p->look_up_count < LOOK_UPS_MAX) {
        struct mrt_look_up *v = p->look_ups + subject->first_look_up;
        char path[PATH_BYTES] = "";
        qsort(v, count, sizeof(*v), by_object);
        search_in(&(struct search){p, subject, v, count}, (json_t *)(uintptr_t)definition,
                  path);
    }
    p->look_up_count = subject->first_look_up;
}
