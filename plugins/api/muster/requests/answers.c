/* See answers.h. */
#include "requests/answers.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include <muster/time.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "peers/refusal.h"

/* Limit for the body of an answer. Endpoints that can have longer lists are paged. */
#define BODY_MAX ((size_t)256 * 1024 * 1024)

static void reply(struct mst *m,
                  struct mu_http_exchange *x,
                  int status,
                  const char *code,
                  const struct mu_buf *body)
{
    /* An answer describes this moment, so it must not be cached. Browsers must not guess
     * another type, because ids and messages in the answer come from users. */
    const struct mu_http_header headers[] = {
        {"Content-Type", "application/json"},
        {"Cache-Control", "no-store"},
        {"X-Content-Type-Options", "nosniff"},
        {code != NULL ? PLUG_REFUSAL : "Retry-After", code != NULL ? code : "1"},
    };
    /* Retry-After tells the client of a 503 to try again. */
    size_t count = PLUG_COUNT_OF(headers) - (status == 503 || code != NULL ? 0 : 1);
    m->host->http_reply(x, status, headers, count, mu_buf_str(body), body->len);
}

void mst_object_begin(struct mst_object *o)
{
    mu_buf_init(&o->body, BODY_MAX);
    mu_jw_init(&o->w, &o->body);
    mu_jw_object_begin(&o->w);
}

void mst_object_reply(struct mst_object *o, struct mst *m, struct mu_http_exchange *x)
{
    mst_object_reply_with(o, m, x, 200);
}

void mst_object_reply_with(struct mst_object *o,
                           struct mst *m,
                           struct mu_http_exchange *x,
                           int status)
{
    mu_jw_object_end(&o->w);
    if (mu_buf_ok(&o->body)) {
        reply(m, x, status, NULL, &o->body);
    } else {
        mst_refuse(m, x, 500, MST_TOO_LONG);
    }
    mu_buf_release(&o->body);
}

void mst_object_drop(struct mst_object *o)
{
    mu_buf_release(&o->body);
}

void mst_array_begin(struct mst_array *a)
{
    mu_buf_init(&a->text, BODY_MAX);
    mu_jw_init(&a->w, &a->text);
    mu_jw_array_begin(&a->w);
}

void mst_array_write(struct mst_array *a, struct mu_jw *w, const char *key)
{
    mu_jw_array_end(&a->w);
    mu_jw_key(w, key);
    mu_jw_raw(w, a->text.data, a->text.len);
    /* An array with a gap must not look complete. */
    w->out->overflow |= a->text.overflow;
}

void mst_array_drop(struct mst_array *a)
{
    mu_buf_release(&a->text);
}

void mst_refuse_as(struct mst *m,
                   struct mu_http_exchange *x,
                   int status,
                   const char *code,
                   const char *fmt,
                   ...)
{
    char text[2048];
    struct mst_object o;
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap); /* truncates a longer text */
    va_end(ap);
    mst_object_begin(&o);
    mu_jw_kv_string(&o.w, "message", text);
    mu_jw_object_end(&o.w);
    reply(m, x, status, code, &o.body);
    mu_buf_release(&o.body);
}

static void take_waiting(void *arg, const void *row)
{
    const struct mu_scheduler_row *s = row;
    if (s->waiting_for != NULL) {
        (void)mu_buf_puts(arg, s->waiting_for);
    }
}

void mst_refuse_code(struct mst *m, struct mu_http_exchange *x, int code)
{
    struct mu_buf why;
    mu_buf_init(&why, 1024);
    switch (code) {
    case MU_E_NOT_LEADER:
        mst_refuse(m, x, 503, "This master does not lead.");
        break;
    case MU_E_UNAVAILABLE:
        (void)m->core->query(m->core, MU_Q_SCHEDULER, NULL, take_waiting, &why);
        mst_refuse(m, x, 503, "The leading master is not ready yet. It waits for %s.",
                   why.len > 0 ? mu_buf_str(&why) : "its state");
        break;
    case MU_E_UNSUPPORTED:
    case MU_E_INVALID: /* the core does not know this query type */
        if ((m->roles & (MU_ROLE_MASTER | MU_ROLE_SCHEDULER)) == MU_ROLE_MASTER &&
            code == MU_E_UNSUPPORTED) {
            mst_refuse(m, x, 501,
                       "This master has no app scheduler. Start it with apps in "
                       "--frameworks, or ask the address of 'muster scheduler'.");
        } else {
            mst_refuse(m, x, 501, "This master or agent does not support this request.");
        }
        break;
    case -E2BIG:
        mst_refuse(m, x, 500, MST_TOO_LONG);
        break;
    default:
        mst_refuse(m, x, 500, "The request failed: %s.", mu_strerror(code));
        break;
    }
    mu_buf_release(&why);
}

void mst_write_time(struct mu_jw *w, const char *key, int64_t wall_ms)
{
    char text[MU_TIME_TEXT];
    /* Zero means that the time is not known. */
    if (wall_ms != 0) {
        mu_time_format(wall_ms, text);
        mu_jw_kv_string(w, key, text);
    }
}

void mst_write_bytes(struct mu_jw *w, const char *key, int64_t mib_milli)
{
    const int64_t mib = 1024 * 1024;
    int64_t bytes;
    /* Users may ask for any number. If the number of bytes does not fit into 64 bits,
     * write the nearest value that fits. */
    if (__builtin_mul_overflow(mib_milli / 1000, mib, &bytes) ||
        __builtin_add_overflow(bytes, mib_milli % 1000 * mib / 1000, &bytes)) {
        bytes = mib_milli < 0 ? INT64_MIN : INT64_MAX;
    }
    mu_jw_kv_int(w, key, bytes);
}

void mst_write_resources(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    plug_kv_object(w, key);
    mu_jw_kv_milli(w, "cpus", mu_resources_scalar(r, "cpus"));
    mst_write_bytes(w, "mem", mu_resources_scalar(r, "mem"));
    mst_write_bytes(w, "disk", mu_resources_scalar(r, "disk"));
    mu_jw_kv_milli(w, "gpus", mu_resources_scalar(r, "gpus"));
    mu_jw_object_end(w);
}

void mst_write_limits(struct mu_jw *w, const struct mu_task_info *info)
{
    const struct mu_limits *l = &info->limits;
    plug_kv_object(w, "limits");
    /* A task without a limit of its own is limited to the resources that it has
     * reserved. */
    if (l->cpus_milli != MU_UNLIMITED) {
        mu_jw_kv_milli(w, "cpus",
                       l->cpus_milli != 0
                           ? l->cpus_milli
                           : mu_resources_scalar(&info->resources, "cpus"));
    }
    if (l->mem_milli != MU_UNLIMITED) {
        mst_write_bytes(w, "mem",
                        l->mem_milli != 0 ? l->mem_milli
                                          : mu_resources_scalar(&info->resources, "mem"));
    }
    mu_jw_object_end(w);
}
