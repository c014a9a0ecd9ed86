/* See ends.h. */
#include "cli/volumes/ends.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/proxy.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/volumes/titles.h"
#include "system/clock.h"

/* An agent must carry out one request within a minute, and each file waits for its disk.
 */
enum { ORDERS_MAX = 256, BUSY_TRIES = 300, BUSY_PAUSE_MS = 200 };
/* A master knows a new volume a moment before the agent has made it. */
enum { MISSING_TRIES = 25 };
/* The rest of a request is for the head and the paths of its last order. */
enum { BATCH_BYTES = CLI_PROXY_BODY_MAX - 16 * 1024 };

void cli_end_release(struct cli_end *e)
{
    mu_buf_release(&e->orders);
    mu_buf_release(&e->answer);
    mu_arena_release(&e->arena);
}

static char *route_of_end(const struct cli_end *e)
{
    if (e->download != NULL) {
        return mu_xasprintf("%s/files", e->download);
    }
    mu_auto_free char *id =
        cli_encode(e->task != NULL ? e->task : cli_text(e->volume, "id"));
    if (e->task != NULL) {
        mu_auto_free char *folder = cli_encode(e->folder);
        return mu_xasprintf("/muster/tasks/%s/copy?folder=%s", id, folder);
    }
    if (e->shelved != NULL) {
        return mu_xasprintf("/muster/volumes/%s/files?%s", id, e->shelved);
    }
    return mu_xasprintf("/muster/volumes/%s/files?idle=%d", id, e->must_be_idle);
}

static int post_orders(struct cli_end *e)
{
    mu_auto_free char *path = route_of_end(e);
    struct cli_reply r = {0};
    int status = CLI_DONE;
    for (int i = 0; i < BUSY_TRIES && status == CLI_DONE &&
                    (i == 0 || r.status == 429 || (r.status == 424 && i < MISSING_TRIES));
         i++) {
        cli_reply_release(&r);
        if (i > 0) {
            (void)poll(NULL, 0, BUSY_PAUSE_MS);
        }
        status = e->permit.check != NULL ? e->permit.check(e->permit.arg) : CLI_DONE;
        status = status != CLI_DONE
                     ? status
                     : cli_exchange_bytes(e->s, path, &e->orders, &r, &e->answer);
    }
    if (status == CLI_DONE && r.status == 423 && e->only_warns) {
        cli_hint(e->s, "Warning: %s The copy of a running database may be unusable.",
                 cli_text(r.json, "message"));
        e->must_be_idle = e->only_warns = false;
        status = post_orders(e);
    } else if (status == CLI_DONE && e->volume == NULL && r.status != 200) {
        status = cli_reply_explain(e->s, &r);
    } else if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(e->s, "The master or the agent on %s lacks 'muster' in --api.",
                  cli_text(e->volume, "host"));
        status = CLI_FAILED;
    } else if (status == CLI_DONE && r.status == 403 && e->is_optional) {
        e->is_forbidden = true;
        status = CLI_FAILED;
    } else if (status == CLI_DONE && r.status != 200) {
        e->is_in_use = r.status == 423;
        mu_auto_free char *title = cli_volume_title(e->volume);
        cli_error(e->s, "%s on %s: %s", title, cli_text(e->volume, "host"),
                  cli_text(r.json, "message"));
        status = e->is_in_use ? CLI_CONFLICT : CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}

int cli_end_collect(struct cli_end *e, struct cli_entries *out)
{
    mu_buf_release(&e->answer);
    e->answer = (struct mu_buf){.max = VF_ANSWER_MAX};
    if (e->status != CLI_DONE || e->order_count == 0) {
        return e->status;
    }
    if (e->folder == NULL || e->task != NULL) {
        e->status = post_orders(e);
    } else if (vf_run(e->folder, mu_buf_str(&e->orders), e->orders.len, NULL, &e->answer,
                      &e->err) < 0) {
        e->status = CLI_FAILED;
        if (e->s != NULL) {
            cli_error(e->s, "In %s, %s.", e->folder, e->err.text);
        }
    }
    mu_buf_release(&e->orders);
    e->order_count = 0;
    const char *at = mu_buf_str(&e->answer), *end = at + e->answer.len;
    for (struct vf_entry one; e->status == CLI_DONE && vf_decode(&at, end, &one);) {
        e->has_lost_owners |= one.kind == VF_OWNER_LOST;
        if (out != NULL && one.kind != VF_OWNER_LOST) {
            one.path = mu_arena_strdup(&e->arena, one.path);
            one.target = mu_arena_strdup(&e->arena, one.target);
            MU_VEC_PUSH(out, one);
        }
    }
    return e->status;
}

int cli_end_flush(struct cli_end *e)
{
    return cli_end_collect(e, NULL);
}

void cli_end_queue(struct cli_end *e, const struct vf_entry *order)
{
    e->orders.max = SIZE_MAX / 2;
    vf_encode(order, &e->orders);
    e->order_count++;
}

int cli_end_order(struct cli_end *e, const struct vf_entry *order)
{
    cli_end_queue(e, order);
    return e->orders.len >= BATCH_BYTES || e->order_count >= ORDERS_MAX ? cli_end_flush(e)
                                                                        : e->status;
}

int cli_end_ask(struct cli_end *e, const struct vf_entry *order, struct cli_entries *out)
{
    size_t count = out->count;
    cli_end_queue(e, order);
    if (cli_end_collect(e, out) == CLI_DONE && order->kind != VF_LIST &&
        out->count == count) {
        cli_error(e->s, "The agent's response is incomplete.");
        e->status = CLI_FAILED;
    }
    return e->status;
}

const char *cli_end_join(struct cli_end *e, const char *a, const char *b)
{
    return mu_arena_printf(&e->arena, "%s%s%s", a,
                           a[0] != '\0' && b[0] != '\0' ? "/" : "", b);
}

static bool is_part_name(const char *name)
{
    return strncmp(name, VF_PART, strlen(VF_PART)) == 0;
}

int cli_end_list(struct cli_end *e, const char *path, struct cli_entries *out)
{
    struct cli_entries all = {0};
    (void)cli_end_ask(e, &(struct vf_entry){.kind = VF_LIST, .path = path}, &all);
    for (struct vf_entry *one = all.v; one != NULL && one < all.v + all.count; one++) {
        one->path = cli_end_join(e, path, one->path);
        if (!is_part_name(one->path) && strcmp(one->path, CLI_SENT) != 0 &&
            strcmp(one->hash, VF_ABSENT) != 0) {
            MU_VEC_PUSH(out, *one);
        }
    }
    MU_VEC_RELEASE(&all);
    return e->status;
}

int cli_end_tidy(struct cli_end *e)
{
    struct cli_entries all = {0};
    (void)cli_end_ask(e, &(struct vf_entry){.kind = VF_LIST}, &all);
    for (size_t i = 0; i < all.count; i++) {
        if (is_part_name(all.v[i].path)) {
            (void)cli_end_order(
                e, &(struct vf_entry){.kind = VF_REMOVE, .path = all.v[i].path});
        }
    }
    MU_VEC_RELEASE(&all);
    return e->status;
}

const char *cli_end_part(struct cli_end *e)
{
    return mu_arena_printf(&e->arena, VF_PART "%d-%zu-%lld", (int)getpid(),
                           e->part_count++, (long long)rt_clock_wall_ms());
}

/* Append to the part file that `piece` names, and advance piece->offset. The data is
 * split where a request is full. */
static void
append_to_part(struct cli_end *e, struct vf_entry *piece, const char *data, size_t len)
{
    size_t done = 0;
    do {
        size_t space = e->orders.len < BATCH_BYTES ? BATCH_BYTES - e->orders.len : 1;
        piece->data = data + done;
        piece->len = len - done < space ? len - done : space;
        (void)cli_end_order(e, piece); /* e->status keeps a failure */
        piece->offset += (int64_t)piece->len;
        done += piece->len;
    } while (done < len && e->status == CLI_DONE);
}

int cli_end_append(struct cli_end *e, struct vf_entry *piece, const struct mu_buf *bytes)
{
    append_to_part(e, piece, mu_buf_str(bytes), bytes->len);
    return e->status;
}

int cli_end_write(struct cli_end *e, struct vf_entry file, const struct mu_buf *bytes)
{
    struct vf_entry piece = {.kind = VF_PIECE, .path = cli_end_part(e)};
    append_to_part(e, &piece, mu_buf_str(bytes), bytes->len);
    file.target = piece.path;
    file.size = piece.offset;
    return cli_end_order(e, &file);
}

int cli_end_copy(struct cli_end *from,
                 const char *path,
                 struct cli_end *to,
                 struct vf_entry entry)
{
    if (entry.kind != VF_FILE) {
        return cli_end_order(to, &entry);
    }
    struct vf_entry piece = {.kind = VF_PIECE, .path = cli_end_part(to)};
    struct cli_entries got = {0};
    do {
        const struct vf_entry read = {
            .kind = VF_READ, .path = path, .offset = piece.offset};
        got.count = 0;
        if (cli_end_ask(from, &read, &got) != CLI_DONE) {
            break;
        }
        /* A container's log file grows all the time. */
        bool has_grown = from->task != NULL && got.v->size > entry.size;
        if ((!has_grown &&
             (got.v->size != entry.size || got.v->time_s != entry.time_s)) ||
            (got.v->len == 0 && entry.size > 0)) {
            cli_error(to->s, "'%s' has changed during the copy.", path);
            from->status = CLI_CONFLICT;
            break;
        }
        append_to_part(to, &piece, got.v->data, got.v->len);
    } while (piece.offset < entry.size && to->status == CLI_DONE);
    MU_VEC_RELEASE(&got);
    entry.target = piece.path;
    entry.size = from->task != NULL ? piece.offset : entry.size;
    /* Servers compare times to find a changed file, so `apply` gives it the present. */
    entry.time_s = strcmp(entry.was, VF_ANY) == 0 ? entry.time_s : 0;
    return from->status != CLI_DONE ? from->status : cli_end_order(to, &entry);
}

static int by_entry_path(const void *a, const void *b)
{
    return strcmp(((const struct vf_entry *)a)->path, ((const struct vf_entry *)b)->path);
}

void cli_entries_sort(struct cli_entries *all)
{
    if (all->count > 0) {
        qsort(all->v, all->count, sizeof(*all->v), by_entry_path);
    }
}

struct vf_entry *cli_entries_find(const struct cli_entries *sorted, const char *path)
{
    return sorted->count == 0 ? NULL
                              : bsearch(&(struct vf_entry){.path = path}, sorted->v,
                                        sorted->count, sizeof(*sorted->v), by_entry_path);
}

bool cli_is_volume(const json_t *row, const char *app, const char *name)
{
    static const char *const states[] = {"used", "waiting", "idle", "held", "dropped"};
    bool exists = false;
    for (size_t i = 0; i < MU_COUNT_OF(states); i++) {
        exists = exists || cli_is(row, "state", states[i]);
    }
    return exists && cli_is(row, "app", app) && cli_is(row, "path", name);
}
