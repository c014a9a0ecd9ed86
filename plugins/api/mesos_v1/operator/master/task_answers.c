/* See task_answers.h.
 *
 * The code first encodes a response without any tasks. This response is called the frame.
 * Then the code adds the tasks, in a way that depends on the format:
 *
 * - In JSON, the frame has an empty list for each kind of task. Live tasks are written
 *   directly into the first list. Completed and unreachable tasks are collected in
 *   buffers, because their lists come later.
 * - In protobuf, a reader merges consecutive messages into one and joins their lists. So
 *   the frame is followed by more responses ("parts"), each with only some tasks. */
#include "operator/master/task_answers.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "common/leadership.h"
#include "mesos/fields.h"
#include "mesos/http/request.h"
#include "mesos/json_write.h"
#include "mesos/wire.h"
#include "operator/master/reads.h"

#define ANSWER_MAX ((size_t)1024 * 1024 * 1024)
#define TASKS_AT_ONCE 32u

/* The kinds of tasks, in the order of their lists in the frame. */
enum kind { LIVE, COMPLETED, UNREACHABLE, KINDS };

struct answer {
    struct plug_pieces pieces;
    struct master_viewer viewer;
    struct plug_leadership leadership;
    bool wants_protobuf;
    bool is_state; /* GET_STATE, which contains the answer to GET_TASKS */
    struct mu_strings frameworks;
    size_t next; /* index of the next framework to read */
    struct plug_reader *tasks;
    Mesos__V1__Master__Response__GetTasks *part; /* protobuf: the tasks of this part */
    /* JSON */
    struct mu_buf frame;
    size_t at; /* bytes of the frame that are already in the output */
    struct mu_buf lists[KINDS];
    bool has_any[KINDS];
};

static void destroy(struct plug_pieces *p)
{
    struct answer *a = (struct answer *)p;
    plug_read_end(a->tasks);
    mu_strings_release(&a->frameworks);
    mu_buf_release(&a->frame);
    for (int i = 0; i < KINDS; i++) {
        mu_buf_release(&a->lists[i]);
    }
    plug_pieces_release(p);
    free(a);
}

/* ---- JSON ---- */

/* Write the frame up to the opening bracket of the list with this name. If list is NULL,
 * write the rest of the frame. */
static void write_frame(struct answer *a, const char *list)
{
    const char *begin = mu_buf_str(&a->frame) + a->at;
    const char *end = begin + (a->frame.len - a->at);
    if (list != NULL) {
        /* The search cannot match inside a JSON string, where quotes are escaped. */
        mu_auto_free char *mark = mu_xasprintf("\"%s\":[", list);
        const char *found = strstr(begin, mark);
        end = found != NULL ? found + strlen(mark) : end;
    }
    (void)mu_buf_append(&a->pieces.out, begin, (size_t)(end - begin));
    a->at += (size_t)(end - begin);
}

static void write_json(struct answer *a, enum kind kind, const ProtobufCMessage *task)
{
    struct mu_buf *list = kind == LIVE ? &a->pieces.out : &a->lists[kind];
    struct mu_jw w;
    if (a->has_any[kind]) {
        (void)mu_buf_putc(list, ',');
    }
    a->has_any[kind] = true;
    mu_jw_init(&w, list);
    mesos_json_write(&w, task);
}

static void write_other_lists(struct answer *a)
{
    static const char *const names[KINDS] = {
        [COMPLETED] = "completed_tasks", [UNREACHABLE] = "unreachable_tasks"};
    for (int i = COMPLETED; i < KINDS; i++) {
        write_frame(a, names[i]);
        (void)mu_buf_append(&a->pieces.out, mu_buf_str(&a->lists[i]), a->lists[i].len);
        a->pieces.out.overflow |= a->lists[i].overflow;
    }
    write_frame(a, NULL);
}

/* ---- protobuf ---- */

static void write_part(struct answer *a)
{
    Mesos__V1__Master__Response *r =
        mesos_message_create(&mesos__v1__master__response__descriptor);
    if (a->is_state) {
        r->get_state =
            mesos_message_create(&mesos__v1__master__response__get_state__descriptor);
        r->get_state->get_tasks = mu_steal(&a->part);
    } else {
        r->get_tasks = mu_steal(&a->part);
    }
    (void)mesos_wire_write(&a->pieces.out, &r->base);
    mesos_message_destroy(&r->base);
}

/* ---- tasks ---- */

static void on_task(void *arg, const void *data)
{
    struct answer *a = arg;
    const struct mu_task_row *row = data;
    enum kind kind = row->completed                      ? COMPLETED
                     : row->state == MU_TASK_UNREACHABLE ? UNREACHABLE
                                                         : LIVE;
    Mesos__V1__Task *task = master_task_message(row);
    if (a->wants_protobuf) {
        master_task_add(a->part, row, task);
    } else {
        write_json(a, kind, &task->base);
        mesos_message_destroy(&task->base);
    }
}

static int write_some(struct plug_pieces *p)
{
    struct answer *a = (struct answer *)p;
    int rc = plug_leadership_check(&a->leadership, a->viewer.see.core);
    if (rc < 0) {
        return rc;
    }
    if (a->tasks == NULL && a->next < a->frameworks.count) {
        a->tasks =
            plug_read_begin(&a->viewer.see, MU_Q_TASKS, a->frameworks.v[a->next++]);
    }
    if (a->tasks == NULL) {
        if (!a->wants_protobuf) {
            write_other_lists(a);
        }
        return 0;
    }
    if (a->wants_protobuf) {
        a->part =
            mesos_message_create(&mesos__v1__master__response__get_tasks__descriptor);
    }
    rc = plug_read_next(a->tasks, TASKS_AT_ONCE, on_task, a);
    if (a->wants_protobuf) {
        write_part(a);
    }
    if (rc == 0) {
        plug_read_end(a->tasks);
        a->tasks = NULL;
    }
    return rc < 0 ? rc : 1;
}

/* ---- the calls ---- */

static void note_framework(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_framework_row *)row)->id);
}

/* Write the part of the answer that precedes the tasks. */
static void begin(struct answer *a, ProtobufCMessage *frame)
{
    if (a->wants_protobuf) {
        (void)mesos_wire_write(&a->pieces.out, frame);
    } else {
        struct mu_jw w;
        mu_jw_init(&w, &a->frame);
        mesos_json_write(&w, frame);
        write_frame(a, "tasks");
    }
    mesos_message_destroy(frame);
}

static void send(struct answer *a, struct plug_pieces **running)
{
    struct plug_pieces *p = &a->pieces;
    const struct mu_http_header type = {
        "Content-Type", a->wants_protobuf ? MESOS_PROTOBUF_TYPE : MESOS_JSON_TYPE};
    int rc = plug_pieces_fill(p);
    if (rc == 1) {
        plug_pieces_send(p, running, &type, 1);
        return;
    }
    if (rc == 0) {
        p->host->http_reply(p->x, 200, &type, 1, mu_buf_str(&p->out), p->out.len);
    } else {
        static const char text[] = "The answer is too large";
        p->host->http_reply(p->x, 500, NULL, 0, text, strlen(text));
    }
    destroy(p);
}

static void answer(const struct mu_master *master,
                   struct plug_pieces **running,
                   struct operator_call *c,
                   bool is_state)
{
    struct answer *a = MU_NEW(struct answer);
    a->wants_protobuf = c->wants_protobuf;
    a->is_state = is_state;
    const struct mu_host *host = c->host;
    const char *type = c->type;
    struct mu_http_exchange *x = operator_call_take(c);
    plug_pieces_init(&a->pieces, host, x, ANSWER_MAX);
    a->pieces.write = write_some;
    a->pieces.destroy = destroy;
    mu_buf_init(&a->frame, ANSWER_MAX);
    for (int i = 0; i < KINDS; i++) {
        mu_buf_init(&a->lists[i], ANSWER_MAX);
    }
    master_viewer_init(&a->viewer, master, host->http_request_of(x)->principal);
    plug_leadership_note(&a->leadership, a->viewer.see.core);
    (void)plug_view(&a->viewer.see, MU_Q_FRAMEWORKS, NULL, note_framework,
                    &a->frameworks);
    void *part =
        is_state
            ? (void *)master_state_create(&a->viewer, false)
            : mesos_message_create(&mesos__v1__master__response__get_tasks__descriptor);
    begin(a,
          operator_response_create(&mesos__v1__master__response__descriptor, type, part));
    send(a, running);
}

void master_answer_tasks(const struct mu_master *master,
                         struct plug_pieces **running,
                         struct operator_call *c)
{
    if (c->exchange != NULL) {
        answer(master, running, c, false);
    } else {
        master_read_tasks(master, c);
    }
}

void master_answer_state(const struct mu_master *master,
                         struct plug_pieces **running,
                         struct operator_call *c)
{
    if (c->exchange != NULL) {
        answer(master, running, c, true);
    } else {
        master_read_state(master, c);
    }
}
