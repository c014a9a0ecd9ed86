/* See state_text.h.
 *
 * The state has four sections, and each section has up to three lists. The elements are
 * encoded one by one and collected in a rope for each list. Protobuf and RecordIO put the
 * length before the content, so their text can be sent only when it is complete.
 *
 * The answers with tasks in protobuf avoid this. A reader merges consecutive messages
 * into one and joins their lists. So a response without tasks is followed by more
 * responses ("parts"), each with only some tasks. */
#include "operator/master/state_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "kit/leadership.h"
#include "mesos/fields.h"
#include "mesos/json_write.h"
#include "mesos/operator/rows_write.h"
#include "mesos/operator/task_encoder.h"
#include "mesos/wire.h"
#include "operator/master/reads.h"

#define TEXT_MAX ((size_t)1024 * 1024 * 1024)
enum { CHUNK_BYTES = 60 * 1024, TASKS_AT_ONCE = 32, OTHERS_AT_ONCE = 8, LISTS = 3 };

/* A state within both limits is read in one turn of the loop, even on a busy machine. */
enum { SMALL_BYTES = 16 * 1024, SMALL_STEPS = 16 };

/* ---- ropes: long texts that are joined without copying ---- */

struct chunk {
    struct chunk *next;
    size_t len, cap;
    char data[];
};

struct rope {
    struct chunk *first, *last;
    size_t len;
};

/* Move the text of `more` to the end of r. */
static void rope_join(struct rope *r, struct rope *more)
{
    if (more->first != NULL) {
        *(r->first != NULL ? &r->last->next : &r->first) = more->first;
        r->last = more->last;
        r->len += more->len;
        *more = (struct rope){0};
    }
}

static void rope_append(struct rope *r, const char *data, size_t len)
{
    if (r->first == NULL || r->last->cap - r->last->len < len) {
        size_t cap = len > CHUNK_BYTES ? len : CHUNK_BYTES;
        struct chunk *c = mu_xrealloc(NULL, sizeof(*c) + cap);
        *c = (struct chunk){.cap = cap};
        rope_join(r, &(struct rope){c, c, 0});
    }
    memcpy(r->last->data + r->last->len, data, len);
    r->last->len += len;
    r->len += len;
}

static void rope_puts(struct rope *r, const char *text)
{
    rope_append(r, text, strlen(text));
}

static void rope_prepend(struct rope *r, const char *data, size_t len)
{
    struct rope all = {0};
    rope_append(&all, data, len);
    rope_join(&all, r);
    *r = all;
}

/* Remove the first chunk. Append it to out, unless out is NULL. */
static void rope_take(struct rope *r, struct mu_buf *out)
{
    struct chunk *c = r->first;
    if (out != NULL) {
        (void)mu_buf_append(out, c->data, c->len);
    }
    r->first = c->next;
    r->len -= c->len;
    free(c);
}

static void rope_release(struct rope *r)
{
    while (r->first != NULL) {
        rope_take(r, NULL);
    }
}

/* Turn the text into a field of protobuf with this number. */
static void rope_wrap(struct rope *r, unsigned number)
{
    char head[MESOS_WIRE_HEAD_MAX];
    rope_prepend(r, head, mesos_wire_head(head, number, MESOS_WIRE_BYTES, r->len));
}

/* ---- the sections ---- */

/* In the order of the message GetState, whose fields have the numbers 1 to 4. */
enum section { TASKS, EXECUTORS, FRAMEWORKS, AGENTS, SECTIONS };

static const struct {
    const char *call, *name;
    unsigned number; /* in the message Response */
    struct {
        const char *name; /* NULL: the section has fewer lists */
        unsigned number;
    } lists[LISTS];
} sections[SECTIONS] = {
    {"GET_TASKS",
     "get_tasks",
     13,
     {{"tasks", 2}, {"completed_tasks", 3}, {"unreachable_tasks", 5}}},
    {"GET_EXECUTORS", "get_executors", 12, {{"executors", 1}}},
    {"GET_FRAMEWORKS",
     "get_frameworks",
     11,
     {{"frameworks", 1}, {"completed_frameworks", 2}}},
    {"GET_AGENTS", "get_agents", 10, {{"agents", 1}, {"recovered_agents", 2}}},
};
enum { RESPONSE_STATE = 9, EVENT_SUBSCRIBED = 2, FRAMEWORK_OFFERS = 7 };

enum stage { STAGE_OPEN, STAGE_ROWS, STAGE_PARTS, STAGE_DONE };

/* An offer or an executor of the current framework, which a later step encodes. */
struct item {
    char *offer_id;
    const struct mu_executor_info *executor;
    char *agent_id, *role;
};

struct state_text {
    char *principal, *type;
    struct master_viewer viewer;
    struct plug_leadership leadership;
    bool is_protobuf, is_event, is_state, has_parts;
    enum stage stage;
    enum section section;
    struct mu_strings ids; /* of the agents or frameworks of this section */
    size_t at;             /* the next of the ids */
    struct plug_reader *tasks;
    struct mesos_task_encoder *encoder;
    struct plug_sums sums;
    MU_VEC(struct item) items;
    size_t items_done;
    struct mu_buf offers; /* of the current framework, as its field */
    struct mu_buf element;
    struct rope text, lists[LISTS];
    bool has_any[LISTS];
    size_t steps, bytes; /* so far; the bytes are those of the elements */
    bool is_too_long;
};

/* Move t->element to a list. */
static void add_element(struct state_text *t, size_t list)
{
    /* In JSON, the first list follows the text so far, and need not wait. */
    struct rope *to = list == 0 && !t->is_protobuf ? &t->text : &t->lists[list];
    if (t->is_protobuf) {
        char head[MESOS_WIRE_HEAD_MAX];
        unsigned number = sections[t->section].lists[list].number;
        rope_append(to, head,
                    mesos_wire_head(head, number, MESOS_WIRE_BYTES, t->element.len));
    } else if (t->has_any[list]) {
        rope_puts(to, ",");
    }
    t->has_any[list] = true;
    rope_append(to, mu_buf_str(&t->element), t->element.len);
    t->bytes += t->element.len;
    t->is_too_long |= t->element.overflow || to->len > TEXT_MAX;
    mu_buf_clear(&t->element);
}

static void encode(const struct state_text *t, void *message, struct mu_buf *out)
{
    if (t->is_protobuf) {
        (void)mesos_wire_write(out, message);
    } else {
        struct mu_jw w;
        mu_jw_init(&w, out);
        mesos_json_write(&w, message);
    }
    mesos_message_destroy(message);
}

/* Add the message to a list, and destroy it. */
static void add_message(struct state_text *t, size_t list, void *message)
{
    encode(t, message, &t->element);
    add_element(t, list);
}

static void on_task(void *arg, const void *data)
{
    struct state_text *t = arg;
    const struct mu_task_row *row = data;
    mesos_task_encode(t->encoder, row, &t->element);
    add_element(t, row->completed ? 1 : row->state == MU_TASK_UNREACHABLE ? 2 : 0);
}

static void note_executor(void *arg, const void *data)
{
    struct state_text *t = arg;
    const struct mu_executor_row *row = data;
    const struct item p = {NULL, mu_executor_info_ref(row->info),
                           mu_xstrdup(row->agent_id), mu_xstrdup(row->role)};
    MU_VEC_PUSH(&t->items, p);
}

static void note_offer(void *arg, const void *data)
{
    struct state_text *t = arg;
    const struct mu_offer_row *row = data;
    const struct item p = {mu_xstrdup(row->id), NULL, mu_xstrdup(row->agent_id),
                           mu_xstrdup(row->role)};
    MU_VEC_PUSH(&t->items, p);
}

static void release_item(struct item *p)
{
    if (p->executor != NULL) {
        mu_executor_info_unref(p->executor);
    }
    free(p->offer_id);
    free(p->agent_id);
    free(p->role);
}

static void add_offer(struct state_text *t, const struct item *p)
{
    const struct mu_offer_row row = {.id = p->offer_id,
                                     .agent_id = p->agent_id,
                                     .framework_id = t->ids.v[t->at],
                                     .role = p->role};
    Mesos__V1__Offer *m = master_offer_message(&t->viewer, &row);
    if (m == NULL) {
        return;
    }
    if (t->is_protobuf) {
        char head[MESOS_WIRE_HEAD_MAX];
        size_t len = protobuf_c_message_get_packed_size(&m->base);
        (void)mu_buf_append(
            &t->offers, head,
            mesos_wire_head(head, FRAMEWORK_OFFERS, MESOS_WIRE_BYTES, len));
    } else {
        (void)mu_buf_puts(&t->offers, t->offers.len == 0 ? ",\"offers\":[" : ",");
    }
    encode(t, m, &t->offers);
}

static void on_framework(void *arg, const void *data)
{
    struct state_text *t = arg;
    const struct mu_framework_row *row = data;
    struct mu_buf *out = &t->element;
    ProtobufCMessage *m = &master_framework_message(row, &t->sums)->base;
    mesos_fields_encode(m, 1, FRAMEWORK_OFFERS - 1, t->is_protobuf, out);
    if (!row->completed && t->offers.len > 0) {
        (void)mu_buf_append(out, t->offers.data, t->offers.len);
        (void)mu_buf_puts(out, t->is_protobuf ? "" : "]");
        out->overflow |= t->offers.overflow;
    }
    mesos_fields_encode(m, FRAMEWORK_OFFERS + 1, m->descriptor->n_fields, t->is_protobuf,
                        out);
    mesos_message_destroy(m);
    if (!t->is_protobuf && mu_buf_putc(out, '}') == 0) {
        out->data[0] = '{'; /* instead of the first comma */
    }
    add_element(t, row->completed);
}

/* Encode some executors or offers of the current framework. After the last one, go on to
 * the next framework. */
static void read_framework(struct state_text *t)
{
    const struct plug_viewer *v = &t->viewer.see;
    const char *id = t->ids.v[t->at];
    bool has_offers = t->section == FRAMEWORKS;
    if (t->items.count == 0) {
        (void)plug_view(v, has_offers ? MU_Q_OFFERS : MU_Q_EXECUTORS, id,
                        has_offers ? note_offer : note_executor, t);
    }
    for (int i = 0; i < OTHERS_AT_ONCE && t->items_done < t->items.count; i++) {
        struct item *p = &t->items.v[t->items_done++];
        if (has_offers) {
            add_offer(t, p);
        } else {
            const struct mu_executor_row row = {
                .info = p->executor, .agent_id = p->agent_id, .role = p->role};
            add_message(t, 0, master_executor_message(&row));
        }
        release_item(p);
    }
    if (t->items_done < t->items.count) {
        return;
    }
    if (has_offers) {
        (void)plug_view(v, MU_Q_FRAMEWORKS, id, on_framework, t);
        mu_buf_clear(&t->offers);
    }
    t->items.count = t->items_done = 0;
    t->at++;
}

static void on_agent(void *arg, const void *data)
{
    struct state_text *t = arg;
    const struct mu_agent_row *row = data;
    /* Mesos has a separate list for agents that have not registered again since the
     * master's failover. */
    if (row->registered_ms == 0) {
        add_message(t, 1, mesos_agent_info_row_create(row));
    } else {
        add_message(t, 0, master_agent_message(&t->viewer.see, row));
    }
}

static void note_framework(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_framework_row *)row)->id);
}

static void note_agent(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_agent_row *)row)->id);
}

static void open_section(struct state_text *t)
{
    const struct plug_viewer *v = &t->viewer.see;
    mu_strings_release(&t->ids);
    t->ids = (struct mu_strings){0};
    t->at = 0;
    memset(t->has_any, 0, sizeof(t->has_any));
    if (t->section == AGENTS) {
        (void)plug_view(v, MU_Q_AGENTS, NULL, note_agent, &t->ids);
    } else if (t->section != TASKS || !t->has_parts || t->stage == STAGE_PARTS) {
        (void)plug_view(v, MU_Q_FRAMEWORKS, NULL, note_framework, &t->ids);
    }
    if (t->section == FRAMEWORKS) {
        plug_sums_begin(&t->sums, v, PLUG_SUM_FRAMEWORKS);
    }
    if (!t->is_protobuf) {
        char head[64];
        (void)snprintf(head, sizeof(head), "%s\"%s\":{\"%s\":[",
                       t->is_state && t->section != TASKS ? "," : "",
                       sections[t->section].name, sections[t->section].lists[0].name);
        rope_puts(&t->text, head);
    }
}

static int read_tasks(struct state_text *t)
{
    if (t->tasks == NULL) {
        t->tasks = plug_read_begin(&t->viewer.see, MU_Q_TASKS, t->ids.v[t->at]);
    }
    int rc = plug_read_next(t->tasks, TASKS_AT_ONCE, on_task, t);
    if (rc == 0) {
        plug_read_end(t->tasks);
        t->tasks = NULL;
        t->at++;
    }
    return rc < 0 ? rc : 0;
}

static int read_rows(struct state_text *t)
{
    const struct plug_viewer *v = &t->viewer.see;
    if (t->section == TASKS) {
        return read_tasks(t);
    }
    if (t->section == AGENTS) {
        for (int i = 0; i < OTHERS_AT_ONCE && t->at < t->ids.count; i++) {
            (void)plug_view(v, MU_Q_AGENTS, t->ids.v[t->at++], on_agent, t);
        }
    } else if (t->section == EXECUTORS || !plug_sums_next(&t->sums)) {
        read_framework(t);
    }
    return 0;
}

static void close_section(struct state_text *t)
{
    for (size_t i = 1; i < LISTS && sections[t->section].lists[i].name != NULL; i++) {
        if (!t->is_protobuf) {
            rope_puts(&t->lists[0], "],\"");
            rope_puts(&t->lists[0], sections[t->section].lists[i].name);
            rope_puts(&t->lists[0], "\":[");
        }
        rope_join(&t->lists[0], &t->lists[i]);
    }
    if (t->is_protobuf) {
        rope_wrap(&t->lists[0],
                  t->is_state ? (unsigned)t->section + 1 : sections[t->section].number);
    } else {
        rope_puts(&t->lists[0], "]}");
    }
    rope_join(&t->text, &t->lists[0]);
}

/* ---- the message around the sections ---- */

static void open_json(struct state_text *t)
{
    rope_puts(&t->text, "{\"type\":\"");
    rope_puts(&t->text, t->type);
    rope_puts(&t->text, t->is_event ? "\",\"subscribed\":{" : "\",");
    rope_puts(&t->text, t->is_state ? "\"get_state\":{" : "");
}

static void close_json(struct state_text *t)
{
    rope_puts(&t->text, t->is_state ? "}" : "");
    if (t->is_event) {
        char end[64];
        (void)snprintf(end, sizeof(end), ",\"heartbeat_interval_seconds\":%u.0}",
                       STATE_HEARTBEAT_MS / 1000);
        rope_puts(&t->text, end);
    }
    rope_puts(&t->text, "}");
}

static void close_protobuf(struct state_text *t)
{
    if (t->is_state) {
        rope_wrap(&t->text, t->is_event ? 1 : RESPONSE_STATE);
    }
    if (t->is_event) {
        mesos_wire_write_double(&t->element, 2, STATE_HEARTBEAT_MS / 1000.0);
        rope_append(&t->text, t->element.data, t->element.len);
        rope_wrap(&t->text, EVENT_SUBSCRIBED);
    }
    const ProtobufCEnumValue *type = protobuf_c_enum_descriptor_get_value_by_name(
        t->is_event ? &mesos__v1__master__event__type__descriptor
                    : &mesos__v1__master__response__type__descriptor,
        t->type);
    char head[MESOS_WIRE_HEAD_MAX];
    rope_prepend(&t->text, head,
                 mesos_wire_head(head, 1, MESOS_WIRE_VARINT, (uint64_t)type->value));
}

static void close_message(struct state_text *t)
{
    if (t->is_protobuf) {
        close_protobuf(t);
    } else {
        close_json(t);
    }
    if (t->is_event) {
        char length[32];
        int len = snprintf(length, sizeof(length), "%zu\n", t->text.len);
        rope_prepend(&t->text, length, (size_t)len);
    }
    t->stage = t->has_parts ? STAGE_PARTS : STAGE_DONE;
    if (t->has_parts) {
        t->section = TASKS;
        open_section(t);
    }
}

/* ---- steps ---- */

static int write_part(struct state_text *t)
{
    if (t->at == t->ids.count) {
        t->stage = STAGE_DONE;
        return 0;
    }
    int rc = read_tasks(t);
    close_section(t); /* the earlier text has been sent */
    if (t->is_state) {
        rope_wrap(&t->text, RESPONSE_STATE);
    }
    return rc;
}

static int step(struct state_text *t)
{
    if (t->stage == STAGE_PARTS) {
        return write_part(t);
    }
    if (t->stage == STAGE_OPEN) {
        open_section(t);
        t->stage = STAGE_ROWS;
    }
    int rc = t->at < t->ids.count ? read_rows(t) : 0;
    if (rc < 0 || t->at < t->ids.count) {
        return rc;
    }
    close_section(t);
    if (t->is_state && t->section != AGENTS) {
        t->section++;
        t->stage = STAGE_OPEN;
    } else {
        close_message(t);
    }
    return 0;
}

static bool can_send(const struct state_text *t)
{
    return t->text.first != NULL &&
           (t->stage >= STAGE_PARTS || (!t->is_protobuf && !t->is_event));
}

int state_text_next(struct state_text *t, struct mu_buf *out)
{
    if (!can_send(t) && t->stage != STAGE_DONE) {
        int rc = plug_leadership_check(&t->leadership, t->viewer.see.core);
        rc = rc < 0 ? rc : step(t);
        while (rc == 0 && t->is_event && t->stage != STAGE_DONE &&
               t->bytes < SMALL_BYTES && ++t->steps < SMALL_STEPS) {
            rc = step(t);
        }
        if (rc < 0 || t->is_too_long) {
            return rc < 0 ? rc : MU_E_LIMIT;
        }
    }
    for (size_t end = out->len + CHUNK_BYTES / 2; can_send(t) && out->len < end;) {
        rope_take(&t->text, out);
    }
    return t->stage != STAGE_DONE || t->text.first != NULL;
}

struct state_text *state_text_create(const struct mu_master *master,
                                     const char *principal,
                                     const char *type,
                                     bool is_protobuf)
{
    struct state_text *t = MU_NEW(struct state_text);
    t->principal = mu_xstrdup(principal);
    t->type = mu_xstrdup(type);
    t->is_protobuf = is_protobuf;
    t->is_event = strcmp(type, "SUBSCRIBED") == 0;
    t->is_state = true;
    for (int i = 0; i < SECTIONS; i++) {
        if (strcmp(type, sections[i].call) == 0) {
            t->section = (enum section)i;
            t->is_state = false;
        }
    }
    t->has_parts = is_protobuf && !t->is_event && t->section == TASKS;
    t->encoder = t->section == TASKS ? mesos_task_encoder_create(is_protobuf) : NULL;
    mu_buf_init(&t->element, TEXT_MAX);
    mu_buf_init(&t->offers, TEXT_MAX);
    master_viewer_init(&t->viewer, master, t->principal);
    plug_leadership_note(&t->leadership, t->viewer.see.core);
    if (!is_protobuf) {
        open_json(t);
    }
    return t;
}

void state_text_destroy(struct state_text *t)
{
    if (t == NULL) {
        return;
    }
    plug_read_end(t->tasks);
    mesos_task_encoder_destroy(t->encoder);
    plug_sums_release(&t->sums);
    mu_strings_release(&t->ids);
    for (size_t i = t->items_done; i < t->items.count; i++) {
        release_item(&t->items.v[i]);
    }
    MU_VEC_RELEASE(&t->items);
    mu_buf_release(&t->offers);
    mu_buf_release(&t->element);
    rope_release(&t->text);
    for (size_t i = 0; i < LISTS; i++) {
        rope_release(&t->lists[i]);
    }
    free(t->principal);
    free(t->type);
    free(t);
}
