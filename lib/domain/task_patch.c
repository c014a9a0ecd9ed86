/* See task_patch.h.
 *
 * A "part" is a member of a description that a patch can change, such as the agent id or
 * the value of an environment variable (see enum part_kind). Each part has a number and
 * is treated as an array of bytes. A patch has one edit for each part that differs. An
 * edit consists of four numbers and the new bytes:
 *
 *   1. twice (the part's number + 1)
 *   2. how many bytes at the start of the part stay the same
 *   3. how many bytes at the end of the part stay the same
 *   4. how many new bytes follow. They replace the middle of the part
 *
 * If the part becomes the task's id, the first number is one higher, and nothing follows
 * it. A 0 in place of the first number ends the patch. */
#include "domain/task_patch.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/task.h"
#include "domain/texts.h"

/* If you add a member to struct mu_task_info, compare it in is_similar() or make it a
 * part. The members that exist only in a launch never leave the agent. */
_Static_assert(offsetof(struct mu_task_info, subpaths) + sizeof(struct mu_pairs) ==
                   sizeof(struct mu_task_info),
               "task_patch.c does not know the last member of struct mu_task_info");

#define USUAL_BYTES 200u /* of a patch */

/* ---- the members that must be equal ---- */

static bool similar_resources(const struct mu_resources *a, const struct mu_resources *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        const struct mu_resource *x = &a->v[i], *y = &b->v[i];
        const struct mu_strings x_items = {.v = x->items, .count = x->item_count};
        const struct mu_strings y_items = {.v = y->items, .count = y->item_count};
        same = texts_equal(x->name, y->name) && texts_equal(x->role, y->role) &&
               x->type == y->type && x->scalar_milli == y->scalar_milli &&
               mu_strings_equal(&x_items, &y_items);
    }
    return same;
}

static bool similar_commands(const struct mu_command *a, const struct mu_command *b)
{
    return a->has_value == b->has_value && a->shell == b->shell &&
           texts_equal(a->value, b->value) && texts_equal(a->user, b->user) &&
           mu_strings_equal(&a->args, &b->args) && a->env.count == b->env.count &&
           mu_uris_equal(&a->uris, &b->uris);
}

static bool similar_containers(const struct mu_container_info *a,
                               const struct mu_container_info *b)
{
    return a->type == b->type && texts_equal(a->image, b->image) &&
           a->network == b->network && texts_equal(a->network_name, b->network_name) &&
           texts_equal(a->hostname, b->hostname) && a->privileged == b->privileged &&
           a->force_pull == b->force_pull &&
           texts_pairs_same_order(&a->parameters, &b->parameters) &&
           mu_volumes_equal(&a->volumes, &b->volumes);
}

static bool similar_checks(const struct mu_checks *a, const struct mu_checks *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        struct mu_check x = a->v[i], y = b->v[i];
        y.port = x.port;
        same = mu_checks_equal(&(struct mu_checks){.v = &x, .count = 1},
                               &(struct mu_checks){.v = &y, .count = 1});
    }
    return same;
}

/* mu_external_volumes_equal() ignores the order of options, but clients see this order,
 * so a patch must preserve it. */
static bool same_externals(const struct mu_external_volumes *a,
                           const struct mu_external_volumes *b)
{
    bool same = mu_external_volumes_equal(a, b);
    for (size_t i = 0; same && i < a->count; i++) {
        same = texts_pairs_same_order(&a->v[i].options, &b->v[i].options);
    }
    return same;
}

/* Return true if a and b differ only in their task ids and in the members that a patch
 * can change (enum part_kind). The member `wire` holds the task as the framework sent it,
 * including the task id. A patch cannot change these bytes, so a task that has `wire` is
 * never similar to another task. */
static bool is_similar(const struct mu_task_info *a, const struct mu_task_info *b)
{
    return a->executor == b->executor && a->wire == NULL && b->wire == NULL &&
           strcmp(a->group.s, b->group.s) == 0 &&
           strcmp(a->framework_id.s, b->framework_id.s) == 0 &&
           texts_equal(a->name, b->name) && texts_equal(a->role, b->role) &&
           texts_equal(a->warnings, b->warnings) &&
           a->has_kill_grace == b->has_kill_grace &&
           a->kill_grace_ms == b->kill_grace_ms &&
           a->max_completion_ms == b->max_completion_ms &&
           a->has_terminal == b->has_terminal && a->terminal_rows == b->terminal_rows &&
           a->terminal_columns == b->terminal_columns &&
           a->limits.cpus_milli == b->limits.cpus_milli &&
           a->limits.mem_milli == b->limits.mem_milli &&
           similar_resources(&a->resources, &b->resources) &&
           similar_commands(&a->command, &b->command) &&
           similar_containers(&a->container, &b->container) &&
           similar_checks(&a->checks, &b->checks) &&
           texts_pairs_same_order(&a->labels, &b->labels) &&
           texts_pairs_same_order(&a->secret_env, &b->secret_env) &&
           task_files_equal(&a->files, &b->files) &&
           mu_pairs_equal(&a->secret_versions, &b->secret_versions) &&
           mu_pairs_equal(&a->borrowed_volumes, &b->borrowed_volumes) &&
           same_externals(&a->externals, &b->externals);
}

/* ---- the parts ---- */

/* The kinds of parts, in the order of their numbers. */
enum part_kind {
    PART_AGENT,
    PART_DISCOVERY,
    PART_MAPPINGS,
    PART_RANGES,     /* one for each resource */
    PART_CHECK_PORT, /* one for each check */
    PART_ENV         /* two for each variable: its name and its value */
};

struct bytes {
    const char *data; /* NULL: the member is NULL */
    size_t len;
};

static size_t part_count(const struct mu_task_info *t)
{
    return PART_RANGES + t->resources.count + t->checks.count + 2 * t->command.env.count;
}

/* Return the kind of the part with this number. *out_index is the part's index among the
 * parts of this kind. */
static enum part_kind
kind_of(const struct mu_task_info *t, size_t number, size_t *out_index)
{
    *out_index = 0;
    if (number < PART_RANGES) {
        return (enum part_kind)number;
    }
    *out_index = number - PART_RANGES;
    if (*out_index < t->resources.count) {
        return PART_RANGES;
    }
    *out_index -= t->resources.count;
    if (*out_index < t->checks.count) {
        return PART_CHECK_PORT;
    }
    *out_index -= t->checks.count;
    return PART_ENV;
}

static char **env_text(const struct mu_pairs *env, size_t index)
{
    return index % 2 == 0 ? &env->v[index / 2].key : &env->v[index / 2].value;
}

static struct bytes text_bytes(const char *text)
{
    return (struct bytes){text, text != NULL ? strlen(text) + 1 : 0};
}

static struct bytes part_get(const struct mu_task_info *t, size_t number)
{
    size_t i;
    switch (kind_of(t, number, &i)) {
    case PART_AGENT:
        return text_bytes(t->agent_id.s);
    case PART_DISCOVERY:
        return text_bytes(t->discovery_json);
    case PART_MAPPINGS:
        return (struct bytes){(const char *)t->container.ports.v,
                              t->container.ports.count * sizeof(struct mu_port_mapping)};
    case PART_RANGES:
        return (struct bytes){(const char *)t->resources.v[i].ranges,
                              t->resources.v[i].range_count * sizeof(struct mu_range)};
    case PART_CHECK_PORT:
        return (struct bytes){(const char *)&t->checks.v[i].port, sizeof(uint16_t)};
    case PART_ENV:
        break;
    }
    return text_bytes(*env_text(&t->command.env, i));
}

/* t must not share its arrays of resources, checks and variables with its base, because
 * this function writes to them. data must stay valid as long as t exists. */
static void part_set(struct mu_task_info *t, size_t number, void *data, size_t len)
{
    size_t i;
    switch (kind_of(t, number, &i)) {
    case PART_AGENT:
        memcpy(t->agent_id.s, data, len);
        break;
    case PART_DISCOVERY:
        t->discovery_json = data;
        break;
    case PART_MAPPINGS:
        len /= sizeof(struct mu_port_mapping);
        t->container.ports = (struct mu_port_mappings){data, len, len};
        break;
    case PART_RANGES:
        t->resources.v[i].ranges = data;
        t->resources.v[i].range_count = len / sizeof(struct mu_range);
        break;
    case PART_CHECK_PORT:
        memcpy(&t->checks.v[i].port, data, len);
        break;
    case PART_ENV:
        *env_text(&t->command.env, i) = data;
        break;
    }
}

/* ---- edits ---- */

struct edit {
    size_t part, head, tail;
    struct bytes middle;
};

/* Write n with seven bits in each byte, the lowest bits first. The highest bit of a byte
 * is set if more bytes follow. Returns the end. */
static char *put_number(char *at, size_t n)
{
    for (; n >= 0x80; n >>= 7) {
        *at++ = (char)(n | 0x80);
    }
    *at++ = (char)n;
    return at;
}

static size_t take_number(const unsigned char **at)
{
    size_t n = 0;
    for (unsigned shift = 0;; shift += 7) {
        unsigned char byte = *(*at)++;
        n |= (size_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return n;
        }
    }
}

static void put_edit(
    struct mu_buf *out, size_t part, struct bytes from, struct bytes to, const char *id)
{
    size_t most = from.len < to.len ? from.len : to.len;
    size_t head = 0, tail = 0;
    while (head + 8 <= most && memcmp(from.data + head, to.data + head, 8) == 0) {
        head += 8;
    }
    while (head < most && from.data[head] == to.data[head]) {
        head++;
    }
    while (head + tail + 8 <= most &&
           memcmp(from.data + from.len - 8 - tail, to.data + to.len - 8 - tail, 8) == 0) {
        tail += 8;
    }
    while (head + tail < most &&
           from.data[from.len - 1 - tail] == to.data[to.len - 1 - tail]) {
        tail++;
    }
    bool is_id = to.len > 0 && to.data[0] == id[0] && to.len == strlen(id) + 1 &&
                 memcmp(to.data, id, to.len) == 0;
    char numbers[4 * 10];
    char *end = put_number(numbers, 2 * (part + 1) + is_id);
    if (!is_id) {
        end = put_number(put_number(put_number(end, head), tail), to.len - head - tail);
    }
    /* task_patch_make() checks for an overflow. */
    (void)mu_buf_append(out, numbers, (size_t)(end - numbers));
    (void)mu_buf_append(out, to.data + head, is_id ? 0 : to.len - head - tail);
}

/* Returns false at the end of the patch. */
static bool take_edit(const unsigned char **at, struct bytes id, struct edit *out)
{
    size_t part = take_number(at);
    if (part == 0) {
        return false;
    }
    *out = (struct edit){.part = part / 2 - 1, .middle = id};
    if (part % 2 == 1) {
        return true;
    }
    out->head = take_number(at);
    out->tail = take_number(at);
    out->middle.len = take_number(at);
    out->middle.data = (const char *)*at;
    *at += out->middle.len;
    return true;
}

bool task_patch_make(const struct mu_task_info *base,
                     const struct mu_task_info *t,
                     struct mu_buf *out)
{
    if (!is_similar(base, t)) {
        return false;
    }
    size_t count = part_count(base), first_variable = count - 2 * base->command.env.count;
    (void)mu_buf_reserve(out, out->max < USUAL_BYTES ? 0 : USUAL_BYTES);
    for (size_t n = 0; n < count; n++) {
        /* Most parts are equal variables, so spare them the calls of strlen(). */
        if (n >= first_variable) {
            const char *x = *env_text(&base->command.env, n - first_variable);
            const char *y = *env_text(&t->command.env, n - first_variable);
            if (x == y || (x != NULL && y != NULL && strcmp(x, y) == 0)) {
                continue;
            }
        }
        struct bytes from = part_get(base, n), to = part_get(t, n);
        if (from.data == NULL || to.data == NULL) {
            /* An edit can neither create a member nor remove it. */
            if (from.len != to.len) {
                return false;
            }
        } else if (from.len != to.len || memcmp(from.data, to.data, to.len) != 0) {
            put_edit(out, n, from, to, t->id.s);
        }
    }
    (void)mu_buf_putc(out, '\0');
    return mu_buf_ok(out);
}

bool task_patch_find(const struct mu_task_info *base,
                     const struct mu_task_info *t,
                     struct mu_buf *out)
{
    size_t len;
    const char *known = task_info_get_patch(t, base, &len);
    return known != NULL ? mu_buf_append(out, known, len) == 0
                         : task_patch_make(base, t, out);
}

/* ---- the whole description ---- */

/* Each piece of memory begins at a multiple of 8, because it may hold numbers. */
static size_t aligned(size_t size)
{
    return (size + 7) / 8 * 8;
}

static void *take_room(char **room, size_t size)
{
    void *p = *room;
    *room += aligned(size);
    return p;
}

static void *copy_array(char **room, const void *v, size_t size)
{
    return size > 0 ? memcpy(take_room(room, size), v, size) : NULL;
}

/* Write the edited part into the room, and return it. */
static void *edit_part(char **room, struct bytes old, const struct edit *e)
{
    MU_ASSERT(old.data != NULL); /* task_patch_make() never edits a NULL part */
    char *data = take_room(room, e->head + e->middle.len + e->tail);
    memcpy(data, old.data, e->head);
    memcpy(data + e->head, e->middle.data, e->middle.len);
    memcpy(data + e->head + e->middle.len, old.data + old.len - e->tail, e->tail);
    return data;
}

const struct mu_task_info *
task_patch_apply(const struct mu_task_info *base, const char *id, const void *patch)
{
    size_t resources_size = base->resources.count * sizeof(struct mu_resource);
    size_t checks_size = base->checks.count * sizeof(struct mu_check);
    size_t env_size = base->command.env.count * sizeof(struct mu_pair);
    size_t size = aligned(resources_size) + aligned(checks_size) + aligned(env_size);
    const struct bytes id_bytes = {id, strlen(id) + 1};
    struct edit e;
    const unsigned char *end = patch;
    while (take_edit(&end, id_bytes, &e)) {
        size += aligned(e.head + e.middle.len + e.tail);
    }
    size_t patch_len = (size_t)(end - (const unsigned char *)patch);
    char *room;
    struct mu_task_info *t = task_info_derive(base, aligned(patch_len) + size, &room);
    (void)copy_array(&room, patch, patch_len);
    task_info_keep_patch(t, patch_len);
    MU_PRE(id_bytes.len <= sizeof(t->id.s));
    memcpy(t->id.s, id, id_bytes.len);
    t->resources.v = copy_array(&room, base->resources.v, resources_size);
    t->checks.v = copy_array(&room, base->checks.v, checks_size);
    t->command.env.v = copy_array(&room, base->command.env.v, env_size);
    for (const unsigned char *at = patch; take_edit(&at, id_bytes, &e);) {
        part_set(t, e.part, edit_part(&room, part_get(base, e.part), &e),
                 e.head + e.middle.len + e.tail);
    }
    return t;
}

struct mu_resources
task_patch_resources(const struct mu_task_info *base, const char *id, const void *patch)
{
    size_t count = base->resources.count, size = count * sizeof(struct mu_resource);
    size_t all = aligned(size);
    const struct bytes id_bytes = {id, strlen(id) + 1};
    struct edit e;
    /* The edits are in the order of their parts. */
    const unsigned char *at = patch;
    while (at != NULL && take_edit(&at, id_bytes, &e) && e.part < PART_RANGES + count) {
        all += e.part >= PART_RANGES ? aligned(e.head + e.middle.len + e.tail) : 0;
    }
    if (count == 0) {
        return (struct mu_resources){0};
    }
    char *room = mu_xalloc(all);
    struct mu_resource *v = copy_array(&room, base->resources.v, size);
    at = patch;
    while (at != NULL && take_edit(&at, id_bytes, &e) && e.part < PART_RANGES + count) {
        if (e.part >= PART_RANGES) {
            struct mu_resource *r = &v[e.part - PART_RANGES];
            r->ranges = edit_part(&room, part_get(base, e.part), &e);
            r->range_count = (e.head + e.middle.len + e.tail) / sizeof(struct mu_range);
        }
    }
    return (struct mu_resources){.v = v, .count = count, .cap = count};
}
