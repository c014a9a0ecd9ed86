/* See tree.h. */
#include "cli/translate/tree.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/utf8.h"

enum { MESSAGE_MAX = 1024, MESSAGES_MAX = 200 };

static MU_PRINTF(3, 0) void add_message(json_t *to,
                                        const struct cmp_node *at,
                                        const char *fmt,
                                        va_list args)
{
    char text[MESSAGE_MAX];
    if (json_object_size(to) >= MESSAGES_MAX) {
        (void)json_object_set_new(to, "There are more such messages.", json_null());
        return;
    }
    (void)vsnprintf(text, sizeof(text), fmt, args); /* a long value may be cut */
    text[mu_utf8_whole(text, strlen(text))] = '\0';
    mu_auto_free char *line =
        at != NULL && at->place.file != NULL
            ? mu_xasprintf(CLI_PLACE ": %s", CLI_PLACE_OF(at->place), text)
            : mu_xstrdup(text);
    (void)json_object_set_new_nocheck(
        to, line, json_integer((json_int_t)(strlen(line) - strlen(text))));
}

void cmp_error(struct cmp_run *r, const struct cmp_node *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_message(r->errors, at, fmt, args);
    va_end(args);
}

void cmp_warn(struct cmp_run *r, const struct cmp_node *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_message(r->warnings, at, fmt, args);
    va_end(args);
}

void cmp_needless(struct cmp_run *r, const char *what)
{
    if (json_object_size(r->needless) < MESSAGES_MAX) {
        (void)json_object_set_new(r->needless, what, json_null());
    }
}

bool cmp_has_failed(const struct cmp_run *r)
{
    return json_object_size(r->errors) > 0;
}

bool cmp_is_full(struct cmp_run *r)
{
    if (r->arena.total + r->counted_bytes <= CMP_MEMORY_MAX) {
        return false;
    }
    cmp_error(r, NULL,
              "The project needs more than 32 MiB with its files, aliases and "
              "variables. Split it.");
    return true;
}

/* ---- files ---- */

int cmp_read(struct cmp_run *r, const char *path, struct mu_buf *out, bool *out_is_folder)
{
    *out_is_folder = false;
    if (cmp_is_full(r)) {
        return MU_E_LIMIT;
    }
    int status = r->world->read(r->world->arg, path, out, out_is_folder);
    /* Empty files count too, so that their number has a limit. */
    r->counted_bytes += out->len + 4096;
    return status;
}

bool cmp_read_file(struct cmp_run *r,
                   const struct cmp_node *at,
                   const char *path,
                   struct mu_buf *out)
{
    bool is_folder;
    int status = cmp_read(r, path, out, &is_folder);
    if (r->read_files == NULL) {
        r->read_files = cmp_new(r, CLI_NODE_MAP, NULL);
    }
    cmp_put_text(r, r->read_files, cmp_absolute(r, path), "");
    if (is_folder) {
        cmp_error(r, at, "'%s' is a directory. Name a file.", path);
    } else if (status == -EFBIG) {
        cmp_error(r, at, "'%s' is larger than %zu KiB.", path, out->max / 1024);
    } else if (status < 0 && status != MU_E_LIMIT) {
        cmp_error(r, at, "'%s' cannot be read: %s.", path, mu_strerror(status));
    }
    return status == 0 && !is_folder;
}

const char *cmp_path(struct cmp_run *r, const char *folder, const char *path)
{
    if (path[0] == '~' && (path[1] == '/' || path[1] == '\0')) {
        for (const char *const *e = r->world->environment; *e != NULL; e++) {
            if (cmp_begins(*e, "HOME=")) {
                return mu_arena_printf(&r->arena, "%s%s", *e + 5, path + 1);
            }
        }
    }
    while (cmp_begins(path, "./") && path[2] != '/' && path[2] != '\0') {
        path += 2;
    }
    return path[0] == '/' || folder[0] == '\0'
               ? path
               : mu_arena_printf(&r->arena, "%s/%s", folder, path);
}

const char *cmp_absolute(struct cmp_run *r, const char *path)
{
    const char *from = cmp_path(r, r->world->folder, path);
    char *clean = mu_arena_calloc(&r->arena, strlen(from) + 2, 1);
    for (size_t used = 0, len; *(from += strspn(from, "/")) != '\0'; from += len) {
        len = strcspn(from, "/");
        if (len == 2 && cmp_begins(from, "..")) {
            while (used > 0 && clean[--used] != '/') {
            }
        } else if (len > 1 || from[0] != '.') {
            clean[used++] = '/';
            memcpy(clean + used, from, len);
            used += len;
        }
        clean[used] = '\0';
    }
    return clean[0] != '\0' ? clean : "/";
}

/* ---- changing ---- */

struct cmp_node *
cmp_new(struct cmp_run *r, enum cli_node_kind kind, const struct cmp_node *like)
{
    struct cmp_node *n = MU_ARENA_NEW(&r->arena, struct cmp_node);
    *n = (struct cmp_node){.kind = kind, .text = "", .folder = "", .is_quoted = true};
    if (like != NULL) {
        n->place = like->place;
        n->folder = like->folder;
        n->uses = like->uses;
    }
    return n;
}

struct cmp_node *cmp_copy(struct cmp_run *r, const struct cmp_node *n)
{
    struct cmp_node *copy = MU_ARENA_NEW(&r->arena, struct cmp_node);
    *copy = *n;
    r->counted_bytes += strlen(n->text);
    copy->first = copy->last = copy->next = NULL;
    copy->count = 0;
    CMP_EACH(child, n)
    {
        cmp_append(copy, cmp_copy(r, child));
    }
    return copy;
}

void cmp_append(struct cmp_node *parent, struct cmp_node *child)
{
    child->next = NULL;
    *(parent->last != NULL ? &parent->last->next : &parent->first) = child;
    parent->last = child;
    parent->count++;
}

void cmp_put(struct cmp_node *map, const char *key, struct cmp_node *value)
{
    cmp_remove(map, cmp_member(map, key));
    value->key = key;
    cmp_append(map, value);
}

struct cmp_node *
cmp_put_text(struct cmp_run *r, struct cmp_node *map, const char *key, const char *text)
{
    struct cmp_node *n = cmp_new(r, CLI_NODE_SCALAR, map);
    n->text = text;
    cmp_put(map, key, n);
    return n;
}

/* The child keeps its `next`, so a loop may remove its current node. */
struct cmp_node *cmp_map_at(struct cmp_run *r, struct cmp_node *map, const char *key)
{
    const struct cmp_node *n = cmp_member(map, key);
    if (n == NULL || n->kind == CLI_NODE_NULL) {
        cmp_put(map, key, cmp_new(r, CLI_NODE_MAP, map));
    }
    return cmp_member(map, key);
}

void cmp_remove(struct cmp_node *parent, const struct cmp_node *child)
{
    struct cmp_node *before = NULL;
    if (child == NULL) {
        return;
    }
    for (struct cmp_node *n = parent->first; n != child; n = n->next) {
        before = n;
    }
    *(before != NULL ? &before->next : &parent->first) = child->next;
    parent->last = parent->last == child ? before : parent->last;
    parent->count--;
}

void cmp_become(struct cmp_node *n, const struct cmp_node *other)
{
    n->kind = other->kind;
    n->text = other->text;
    n->is_quoted = other->is_quoted;
    n->first = other->first;
    n->last = other->last;
    n->count = other->count;
}

struct sorted_node {
    const char *by;
    size_t index;
    struct cmp_node *node;
};

static int compare_sorted_nodes(const void *left, const void *right)
{
    const struct sorted_node *a = left, *b = right;
    int order = strcmp(a->by, b->by);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

void cmp_sort(struct cmp_node *n, const char *by)
{
    if (n == NULL || n->count == 0) {
        return;
    }
    mu_auto_free struct sorted_node *all = mu_xcalloc(n->count, sizeof(*all));
    size_t count = 0;
    CMP_EACH(child, n)
    {
        all[count] = (struct sorted_node){
            n->kind == CLI_NODE_MAP ? child->key : cmp_text(child, by, child->text),
            count, child};
        count++;
    }
    qsort(all, count, sizeof(*all), compare_sorted_nodes);
    n->first = n->last = NULL;
    n->count = 0;
    for (size_t i = 0; i < count; i++) {
        cmp_append(n, all[i].node);
    }
}

/* ---- looking ---- */

struct cmp_node *cmp_first(const struct cmp_node *n)
{
    return n != NULL ? n->first : NULL;
}

static struct cmp_node *
find_member(const struct cmp_node *map, const char *key, size_t len)
{
    CMP_EACH(n, map != NULL && map->kind == CLI_NODE_MAP ? map : NULL)
    {
        if (strncmp(n->key, key, len) == 0 && n->key[len] == '\0') {
            return n;
        }
    }
    return NULL;
}

struct cmp_node *cmp_member(const struct cmp_node *map, const char *key)
{
    return find_member(map, key, strlen(key));
}

struct cmp_node *cmp_get(const struct cmp_node *map, const char *path)
{
    size_t len = strcspn(path, ".");
    struct cmp_node *n = find_member(map, path, len);
    if (n == NULL || n->kind == CLI_NODE_NULL) {
        return NULL;
    }
    return path[len] == '\0' ? n : cmp_get(n, path + len + 1);
}

const char *cmp_text(const struct cmp_node *map, const char *path, const char *if_absent)
{
    const struct cmp_node *n = cmp_get(map, path);
    return n != NULL && n->kind == CLI_NODE_SCALAR ? n->text : if_absent;
}

bool cmp_is(const struct cmp_node *map, const char *path, const char *text)
{
    const char *found = cmp_text(map, path, NULL);
    return found != NULL && strcmp(found, text) == 0;
}

bool cmp_begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}
