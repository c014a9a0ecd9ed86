/* See history.h. */
#include "master/machine/tasks/history.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/task.h"
#include "master/machine/counts.h"
#include "master/machine/structs.h"

/* The longest history of a task. It needs a limit, because an agent that loses its
 * network again and again adds two notes each time. */
#define NOTES_MAX 32

/* Copy at most size - 1 bytes of src. */
static void put_text(char *dst, size_t size, const char *src)
{
    size_t len = strnlen(src, size - 1);
    memcpy(dst, src, len);
    dst[len] = '\0';
}

/* Replace the notes of t with `kept` of them, from `first` on, and one new note. All
 * notes and their texts share one allocation, in the same order. */
static void append_note(struct master_task *t,
                        size_t first,
                        size_t kept,
                        struct master_note note,
                        const char *const texts[4])
{
    size_t old_size = 0, size = 0;
    if (kept > 0) {
        const char *ip = master_note_ip(&t->notes[first + kept - 1]);
        old_size = (size_t)(ip - t->notes[first].texts) + strlen(ip) + 1;
    }
    for (size_t i = 0; i < 4; i++) {
        size += strlen(texts[i]) + 1;
    }
    struct master_note *notes = mu_xalloc((kept + 1) * sizeof(note) + old_size + size);
    char *at = (char *)&notes[kept + 1];
    for (size_t i = 0; i < kept; i++) {
        notes[i] = t->notes[first + i];
        notes[i].texts = at + (notes[i].texts - t->notes[first].texts);
    }
    note.texts = at = kept > 0 ? mempcpy(at, t->notes[first].texts, old_size) : at;
    for (size_t i = 0; i < 4; i++) {
        at = mempcpy(at, texts[i], strlen(texts[i]) + 1);
    }
    notes[kept] = note;
    free(t->notes);
    t->notes = notes;
    t->note_count = (uint8_t)(kept + 1);
}

static const char *address_of(const struct master_task *t, const struct mu_task_status *s)
{
    return task_status_address(s, t->model->info,
                               t->agent != NULL ? t->agent->info.ip : NULL);
}

void master_status_locate(const struct master_task *t, struct mu_task_status *s)
{
    const char *ip = address_of(t, s);
    if (ip != s->ip) {
        put_text(s->ip, sizeof(s->ip), ip);
    }
}

void master_note_add(struct master *m,
                     struct master_task *t,
                     const struct mu_task_status *s)
{
    if (t->is_written_off) {
        return;
    }
    /* The agent repeats the update until the framework has acknowledged it, but the task
     * ends only once. */
    bool is_end = mu_task_state_is_terminal(s->state);
    if (is_end && !t->has_end) {
        master_count_end(m, s);
    }
    t->has_end = is_end;
    /* The history outlives the agent, so it has to contain the address of the host. */
    const char *const texts[] = {s->reason, s->message, s->container_id.s,
                                 address_of(t, s)};
    bool is_signal = (s->wait_status & 0xff) != 0;
    struct master_note note = {.state = (uint8_t)s->state,
                               .code = (uint8_t)(s->wait_status >> (is_signal ? 0 : 8)),
                               .is_signal = is_signal,
                               .source = s->source & 3u,
                               .end = s->end & 3u,
                               .has_healthy = s->has_healthy,
                               .healthy = s->healthy,
                               .wall_ms = s->wall_ms,
                               .uuid = s->uuid};
    /* Keep only the latest status of a state. A task with health checks reports RUNNING
     * again and again. */
    size_t count = t->note_count;
    count -= count > 0 && t->notes[count - 1].state == note.state;
    size_t first = count == NOTES_MAX;
    append_note(t, first, count - first, note, texts);
}

void master_note_expand(const struct mu_task_info *info,
                        const struct master_note *n,
                        struct mu_task_status *out)
{
    /* Do not zero *out first, because a status is large and a query expands many of
     * them. */
    out->task_id = info->id;
    out->framework_id = info->framework_id;
    out->agent_id = info->agent_id;
    out->uuid = n->uuid;
    out->state = n->state;
    out->source = n->source;
    out->end = n->end;
    out->wait_status = master_note_wait_status(n);
    out->wall_ms = n->wall_ms;
    out->has_healthy = n->has_healthy;
    out->healthy = n->healthy;
    /* The order is that of master_note_add(). */
    const char *text = n->texts;
    put_text(out->reason, sizeof(out->reason), text);
    text += strlen(text) + 1;
    put_text(out->message, sizeof(out->message), text);
    text += strlen(text) + 1;
    put_text(out->container_id.s, sizeof(out->container_id.s), text);
    put_text(out->ip, sizeof(out->ip), text + strlen(text) + 1);
}

uint16_t master_note_wait_status(const struct master_note *n)
{
    return (uint16_t)(n->code << (n->is_signal ? 0 : 8));
}

const char *master_note_ip(const struct master_note *n)
{
    const char *text = n->texts;
    for (int skipped = 0; skipped < 3; skipped++) {
        text += strlen(text) + 1;
    }
    return text;
}

void master_task_take_context(struct master_task *t, const struct mu_container_context *c)
{
    t->pid = c->pid != 0 ? c->pid : t->pid;
    if (!MU_ID_EMPTY(c->parent)) {
        mu_text_set(&master_task_edit_rare(t)->parent, c->parent.s);
    }
}

struct mu_container_context master_task_context(const struct master_task *t)
{
    struct mu_container_context c = {.pid = t->pid};
    const char *parent = master_task_rare(t)->parent;
    put_text(c.parent.s, sizeof(c.parent.s), parent != NULL ? parent : "");
    return c;
}

void master_notes_release(struct master_task *t)
{
    if (t->rare != NULL) {
        mu_text_set(&t->rare->parent, NULL);
    }
    free(t->notes);
    t->notes = NULL;
    t->note_count = 0;
}
