/* See written.h. */
#include "cli/volumes/written.h"

#include <fnmatch.h>
#include <string.h>

#include "cli/exit_status.h"
#include "cli/translate/stores.h"

/* The agent must hash the files of one request within a minute. */
enum { HASHED_FILES_MAX = 256 };

static int
read_sent_files(struct cli_end *e, struct mu_buf *bytes, struct cli_entries *out)
{
    struct vf_entry order = {.kind = VF_STAT, .path = CLI_SENT, .size = 1};
    bool has_more = cli_end_ask(e, &order, out) == CLI_DONE && out->v->kind == VF_FILE;
    for (order.kind = VF_READ; has_more; order.offset += VF_PIECE_BYTES) {
        out->count = 0;
        has_more = cli_end_ask(e, &order, out) == CLI_DONE && out->v->len > 0 &&
                   mu_buf_append(bytes, out->v->data, out->v->len) == 0;
    }
    out->count = 0;
    const char *at = mu_buf_str(bytes);
    for (struct vf_entry one; vf_decode(&at, mu_buf_str(bytes) + bytes->len, &one);) {
        MU_VEC_PUSH(out, one);
    }
    cli_entries_sort(out);
    return e->status;
}

/* The entry of `top` in which the path lies, or NULL. A `top` that is a file is its own
 * entry. The end owns the result. */
static const char *name_in(struct cli_end *e, const char *top, const char *path)
{
    if (strcmp(path, top) == 0) {
        return top;
    }
    if (top[0] != '\0' && !cmp_lies_in(path, top)) {
        return NULL;
    }
    const char *name = path + strlen(top) + (top[0] != '\0');
    return mu_arena_memdup(&e->arena, name, strcspn(name, "/"));
}

/* Programs leave these beside the code that they run, and can do without them. */
static bool is_dispensable(const struct vf_entry *e)
{
    static const char *const caches[] = {"__pycache__", "node_modules", ".cache"};
    const char *slash = strrchr(e->path, '/'),
               *name = slash != NULL ? slash + 1 : e->path;
    bool is = e->kind == VF_FILE && fnmatch("*[!0-9].log", name, 0) == 0;
    for (size_t i = 0; e->kind == VF_DIRECTORY && i < MU_COUNT_OF(caches); i++) {
        is |= strcmp(name, caches[i]) == 0;
    }
    return is;
}

static bool is_of_service(const struct vf_entry *sent)
{
    return sent->is_seed || (sent->is_extra && !sent->is_listed);
}

static void add_name(struct cli_end *e, const char *top, const char *path, json_t *names)
{
    const char *name = name_in(e, top, path);
    bool is_directory = strlen(path) > strlen(top) + (top[0] != '\0') + strlen(name);
    (void)json_object_set_new_nocheck(names, name, json_boolean(is_directory));
}

static void add_changed(struct cli_end *e,
                        const char *top,
                        const struct cli_entries *sent,
                        json_t *names)
{
    struct cli_entries hashed = {0};
    (void)cli_end_collect(e, &hashed);
    for (size_t i = 0; i < hashed.count; i++) {
        const struct vf_entry *known = cli_entries_find(sent, hashed.v[i].path);
        if (known == NULL || strcmp(known->hash, hashed.v[i].hash) != 0) {
            add_name(e, top, hashed.v[i].path, names);
        }
    }
    MU_VEC_RELEASE(&hashed);
}

int cli_written_find(struct cli_end *e, struct cli_written_search search, json_t *names)
{
    const char *top = search.top;
    MU_AUTO_BUF(record, VF_ANSWER_MAX);
    struct cli_entries sent = {0}, all = {0}, doubtful = {0};
    (void)read_sent_files(e, &record, &sent); /* e->status keeps a failure */
    (void)cli_end_list(e, "", &all);
    for (size_t i = 0; i < all.count; i++) {
        const struct vf_entry one = all.v[i];
        const char *name = name_in(e, top, one.path);
        if (json_object_get(search.skipped, one.path) != NULL ||
            (search.skips_caches && is_dispensable(&one)) ||
            (name != NULL ? json_object_get(names, name) != NULL
                          : !cmp_lies_in(top, one.path))) {
            continue;
        }
        const struct vf_entry *known = cli_entries_find(&sent, one.path);
        bool is_sent = known != NULL && !(search.counts_seeds && is_of_service(known));
        if (one.kind == VF_DIRECTORY) {
            (void)cli_end_list(e, one.path, &all);
        } else if (name != NULL && one.size > 0 && !is_sent) {
            add_name(e, top, one.path, names);
        } else if (name != NULL && one.size > 0) {
            MU_VEC_PUSH(&doubtful, one);
        }
    }
    for (size_t i = 0; i < doubtful.count; i++) {
        const char *path = doubtful.v[i].path;
        if (json_object_get(names, name_in(e, top, path)) == NULL) {
            cli_end_queue(e, &(struct vf_entry){.kind = VF_STAT, .path = path});
        }
        if (e->order_count == HASHED_FILES_MAX || i + 1 == doubtful.count) {
            add_changed(e, top, &sent, names);
        }
    }
    MU_VEC_RELEASE(&sent);
    MU_VEC_RELEASE(&all);
    MU_VEC_RELEASE(&doubtful);
    return e->status;
}
