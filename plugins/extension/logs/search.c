/* See search.h. */
#include "search.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "apps/app_of_task.h"
#include "containers/output_limit.h"
#include "containers/sandboxes.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "marks.h"

struct host_search {
    const char *work_dir;
    const json_t *order;
    const atomic_bool *stop;
    int64_t since_ms;
    struct mu_buf *out;
    json_t *found; /* the tasks with a sandbox, as keys */
    MU_VEC(struct lg_file) files;
    struct lg_lines lines;
    struct lg_output output;
    struct lg_hits hits;
};

static int descending(int64_t a, int64_t b)
{
    return (a < b) - (a > b);
}

static int compare_lines(const void *left, const void *right)
{
    const struct lg_line *a = left, *b = right;
    int order = a->at_ms != b->at_ms ? descending(a->at_ms, b->at_ms)
                                     : strcmp(a->source, b->source);
    return order != 0 ? order : descending(a->offset, b->offset);
}

static int compare_files(const void *left, const void *right)
{
    const struct lg_file *a = left, *b = right;
    return descending(a->changed_ms, b->changed_ms);
}

void lg_lines_trim(struct lg_lines *l, size_t keep)
{
    if (l->all.count > 1) {
        qsort(l->all.v, l->all.count, sizeof(*l->all.v), compare_lines);
    }
    for (; l->all.count > keep; l->all.count--) {
        free(l->all.v[l->all.count - 1].source);
        free(l->all.v[l->all.count - 1].json);
        l->is_cut = true;
    }
    if (keep == 0) {
        MU_VEC_RELEASE(&l->all);
    }
}

void lg_lines_add(struct lg_lines *l, const json_t *line)
{
    struct lg_line added = {
        plug_number(line, "before_ms"), plug_number(line, "offset"),
        mu_xasprintf("%s %s", plug_text(line, "task"), plug_text(line, "stream")),
        json_dumps(line, JSON_COMPACT)};
    MU_VEC_PUSH(&l->all, added);
    if (l->all.count > 2 * l->limit) {
        lg_lines_trim(l, l->limit);
    }
}

static void put_object(struct host_search *s, json_t *object)
{
    mu_auto_free char *text = json_dumps(object, JSON_COMPACT);
    (void)mu_buf_printf(s->out, "%s\n", text != NULL ? text : "");
    json_decref(object);
}

static void put_gap(struct host_search *s,
                    const char *kind,
                    const char *task,
                    const char *stream,
                    const char *reason)
{
    put_object(s, json_pack("{s:s,s:s,s:s*,s:o}", "kind", kind, "task", task, "stream",
                            stream, "reason", plug_string(reason)));
}

static void on_sandbox(void *arg, const char *task, const char *run, const char *sandbox)
{
    struct host_search *s = arg;
    struct plug_task_name name;
    const char *wanted = plug_text(s->order, "task"),
               *only = plug_text(s->order, "stream");
    (void)run;
    if (json_object_get(s->found, task) != NULL ||
        (!json_is_true(json_object_get(s->order, "all")) &&
         json_object_get(json_object_get(s->order, "tasks"), task) == NULL)) {
        return;
    }
    (void)json_object_set_new(s->found, task, json_true());
    if (strcmp(wanted, task) == 0 || strcmp(wanted, plug_task_name(task, &name)) == 0) {
        put_object(s, json_pack("{s:s}", "id", task));
    }
    for (int i = 0; i < 2 && wanted[0] == '\0'; i++) {
        if (only[0] == '\0' || strcmp(only, LG_STREAM(i)) == 0) {
            struct lg_file f = {mu_xstrdup(task), mu_xstrdup(sandbox), LG_STREAM(i), 0};
            f.changed_ms = lg_changed_ms(&f);
            MU_VEC_PUSH(&s->files, f);
        }
    }
}

static void search_file(struct host_search *s, const struct lg_file *f)
{
    struct lg_output *o = &s->output;
    struct mu_error err;
    if (lg_output_open(s->work_dir, f, o) < 0) {
        put_gap(s, "failed", f->task, f->stream,
                "it is not a readable file in the sandbox");
        return;
    }
    int64_t start = lg_output_start(o, s->since_ms), oldest = plug_output_oldest(o->fd);
    if (oldest > 0 && oldest > start) {
        start = oldest;
        put_gap(
            s, "halved", f->task, f->stream,
            "its older lines are gone (a low disk, max-size or --max_sandbox_log_size)");
    }
    (void)lseek(o->fd, start, SEEK_SET); /* the file is regular */
    if (lg_grep(o->fd, plug_text(s->order, "grep"), (int)plug_number(s->order, "context"),
                s->stop, &s->hits, &err) < 0) {
        put_gap(s, "failed", f->task, f->stream, err.text);
    }
    plug_close(o->fd);
    /* One line more than the limit marks the result as cut. */
    for (size_t i = 0; i < s->hits.count && i <= s->lines.limit; i++) {
        const struct lg_hit *h = &s->hits.ring[(s->hits.count - 1 - i) % LG_RING];
        const char *at = h->text;
        int64_t offset = start + (int64_t)plug_scan_u64(&at);
        size_t len = *at != '\0' ? h->len - (size_t)(at + 1 - h->text) : 0;
        json_auto_t *line = json_pack(
            "{s:s,s:s,s:I,s:I,s:o,s:b,s:b,s:b}", "task", f->task, "stream", f->stream,
            "offset", (json_int_t)offset, "before_ms",
            (json_int_t)lg_output_time(o, offset), "text",
            plug_stringn(at + 1, len < LG_LINE_BYTES ? len : LG_LINE_BYTES), "match",
            *at == ':', "cut", len > LG_LINE_BYTES, "new_group", h->follows_gap);
        if (line != NULL) {
            lg_lines_add(&s->lines, line);
        }
    }
    lg_lines_trim(&s->lines, s->lines.limit);
}

/* The newest files come first, so that each limit drops the oldest output. */
static void search_files(struct host_search *s)
{
    if (s->files.count > 1) {
        qsort(s->files.v, s->files.count, sizeof(*s->files.v), compare_files);
    }
    for (size_t i = 0; i < s->files.count; i++) {
        const struct lg_file *f = &s->files.v[i];
        if (f->changed_ms >= s->since_ms && !atomic_load(s->stop) &&
            (!s->lines.is_cut || s->lines.all.count == 0 ||
             f->changed_ms >= s->lines.all.v[s->lines.all.count - 1].at_ms)) {
            search_file(s, f);
        }
        free(f->task);
        free(f->sandbox);
    }
    MU_VEC_RELEASE(&s->files);
    for (size_t i = 0; i < s->lines.all.count; i++) {
        (void)mu_buf_printf(s->out, "%s\n", s->lines.all.v[i].json);
    }
}

void lg_search(const char *work_dir,
               const json_t *order,
               int64_t now_ms,
               const atomic_bool *stop,
               struct mu_buf *out)
{
    mu_auto_free struct host_search *s = MU_NEW(struct host_search);
    json_auto_t *found = s->found = json_object();
    struct mu_error err = {0};
    int64_t age_ms = plug_number(order, "age_ms"), limit = plug_number(order, "limit");
    const char *app = plug_text(order, "app"), *pattern = plug_text(order, "grep"), *task;
    s->work_dir = work_dir;
    s->order = order;
    s->stop = stop;
    s->out = out;
    s->since_ms = age_ms > 0 && age_ms < now_ms ? now_ms - age_ms : 1;
    s->lines.limit = limit > 0 && limit < LG_LINES_MAX ? (size_t)limit : LG_LINES_MAX;
    /* Without input, only the pattern can make grep fail. */
    int empty = open("/dev/null", O_RDONLY | O_CLOEXEC);
    int rc = pattern[0] != '\0' ? lg_grep(empty, pattern, 0, stop, &s->hits, &err) : 0;
    plug_close(empty);
    if (rc == 0) {
        json_t *sandbox;
        json_object_foreach (json_object_get(order, "sandboxes"), task, sandbox) {
            if (access(json_string_value(sandbox), F_OK) == 0) {
                on_sandbox(s, task, NULL, json_string_value(sandbox));
            }
        }
        plug_sandboxes_each(work_dir, plug_text(order, "framework"),
                            app[0] != '\0' ? app : NULL, on_sandbox, s);
        search_files(s);
        json_t *has_ended;
        json_object_foreach (json_object_get(order, "tasks"), task, has_ended) {
            if (json_is_true(has_ended) && json_object_get(found, task) == NULL) {
                put_gap(s, "gone", task, NULL, "its sandbox is gone");
            }
        }
    }
    if (atomic_load(stop)) {
        rc = mu_fail(&err, -ETIMEDOUT,
                     "the search took too long and was stopped: try a simpler pattern or "
                     "a shorter time");
    }
    put_object(s,
               json_pack("{s:b,s:o,s:b,s:b,s:i}", "ok", rc == 0, "reason",
                         plug_string(err.text), "bad_pattern", rc == MU_E_INVALID, "cut",
                         s->lines.is_cut, "searched", (int)json_object_size(found)));
    lg_lines_trim(&s->lines, 0);
}
