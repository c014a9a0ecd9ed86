/* See mail.h. */
#include "mail.h"

#include <time.h>

#include "smtp.h"

enum { OWED_MAX = 200 }; /* alerts, for all addresses together */

struct round {
    struct transfer *transfer;
    struct smtp_mail mail; /* the news, without recipients */
    size_t addresses;
    int64_t ends_ms;
    json_t *refused, *owed;
    struct outcome *out;
};

static int64_t now_ms(void)
{
    struct timespec now;
    /* NOLINT(banned): this program has no host */
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* `earlier` may be NULL. The oldest alerts give way. */
static json_t *joined(const json_t *earlier, const json_t *message, size_t max)
{
    json_t *alerts = json_array();
    (void)json_array_extend(alerts, json_object_get(earlier, "alerts"));
    (void)json_array_extend(alerts, json_object_get(message, "alerts"));
    json_int_t dropped =
        plug_number(earlier, "dropped") + plug_number(message, "dropped");
    for (; json_array_size(alerts) > max; dropped++) {
        (void)json_array_remove(alerts, 0);
    }
    return json_pack("{s:s,s:o,s:I}", "cluster", plug_text(message, "cluster"), "alerts",
                     alerts, "dropped", dropped);
}

static void note_verdict(struct round *r,
                         const json_t *message,
                         const struct smtp_recipient *to,
                         const struct outcome *o)
{
    (void)json_object_del(r->refused, to->address);
    (void)json_object_del(r->owed, to->address);
    if (o->is_taken && to->status == 0) {
        return;
    }
    const char *reason = to->reason != NULL ? to->reason : o->reason;
    (void)json_object_set_new(r->refused, to->address,
                              json_string(reason != NULL ? reason : o->failure));
    /* RFC 5321, section 4.2.1: a 5xx is final. But 552 for a recipient means 452 (section
     * 4.5.3.1.10). Of a refused text, only the number of its alerts is tried again. */
    if (to->status < 500 || to->status == 552) {
        size_t max = o->is_refused ? 0 : OWED_MAX / r->addresses;
        (void)json_object_set_new(r->owed, to->address, joined(NULL, message, max));
    }
}

static void send_one(struct round *r, const struct smtp_mail *m)
{
    struct outcome o = {0};
    if (m->limit_ms >= 0) {
        smtp_send(r->transfer, m, &o);
    } else {
        o.failure = mu_xstrdup("no response within --alerts_timeout");
    }
    for (size_t i = 0; i < m->count; i++) {
        note_verdict(r, m->message, &m->to[i], &o);
        free(m->to[i].reason);
    }
    r->out->is_taken = r->out->is_taken || o.is_taken;
    r->out->is_refused = r->out->is_refused || o.is_refused;
    if (r->out->failure == NULL) {
        r->out->failure = mu_steal(&o.failure);
        r->out->reason = mu_steal(&o.reason);
    }
    free(o.failure);
    free(o.reason);
}

/* A server may hang up after it has refused an address, as with 421 (RFC 5321, section
 * 3.8). The other addresses then get a mail without that one. */
static void send_to_all(struct round *r, struct smtp_mail m)
{
    for (size_t tried = 0;
         m.count > 0 && m.count != tried && !r->out->is_taken && !r->out->is_refused;) {
        send_one(r, &m);
        tried = m.count;
        m.count = 0;
        for (size_t i = 0; i < tried; i++) {
            if (m.to[i].status == 0) {
                m.to[m.count++] = (struct smtp_recipient){.address = m.to[i].address};
            }
        }
    }
}

/* These mails end before the master's time does, or the others would get theirs again. */
static void catch_up(struct round *r, json_t *owed)
{
    const char *address;
    json_t *earlier;
    struct smtp_mail m = r->mail;
    json_object_foreach (owed, address, earlier) {
        json_auto_t *message = joined(earlier, r->mail.message, SIZE_MAX);
        struct smtp_recipient to = {.address = address};
        int64_t left_ms = r->ends_ms - now_ms();
        m.message = message;
        m.to = &to;
        m.count = 1;
        m.limit_ms = left_ms > 0 ? (long)left_ms : -1;
        m.wall_ms++; /* for a Message-ID of its own */
        send_one(r, &m);
    }
}

static void name_refused(struct round *r)
{
    struct mu_buf all = {.max = 2048};
    const char *address;
    json_t *reason;
    free(mu_steal(&r->out->failure));
    free(mu_steal(&r->out->reason));
    json_object_foreach (r->refused, address, reason) {
        if (all.len < 1000) {
            (void)mu_buf_printf(&all, "%s%.256s: %s", all.len > 0 ? "; " : "", address,
                                json_string_value(reason));
        }
    }
    if (all.len > 0) {
        r->out->failure = mu_xasprintf("the mail server refuses %zu of %zu addresses",
                                       json_object_size(r->refused), r->addresses);
        r->out->reason = mu_buf_take(&all);
    }
}

void mail_send(struct transfer *t, const json_t *order, struct outcome *out)
{
    json_t *before = json_object_get(order, "memory"),
           *owed = json_object_get(before, "owed");
    json_auto_t *memory = before != NULL ? json_deep_copy(before)
                                         : json_pack("{s:{},s:{}}", "refused", "owed");
    struct round r = {.transfer = t,
                      .mail = {.receiver = json_object_get(order, "receiver"),
                               .message = json_object_get(order, "message"),
                               .wall_ms = plug_number(order, "now")},
                      .ends_ms = now_ms() + plug_number(order, "limit_ms") / 2,
                      .refused = json_object_get(memory, "refused"),
                      .owed = json_object_get(memory, "owed"),
                      .out = out};
    bool has_news = json_array_size(json_object_get(r.mail.message, "alerts")) > 0 ||
                    plug_number(r.mail.message, "dropped") > 0;
    mu_auto_free char *list = mu_xstrdup(plug_text(r.mail.receiver, "to"));
    struct smtp_mail m = r.mail;
    m.to = mu_xcalloc(strlen(list) + 1, sizeof(*m.to));
    for (char *rest = list, *address; (address = strsep(&rest, ",")) != NULL;
         r.addresses++) {
        if (has_news && json_object_get(owed, address) == NULL) {
            m.to[m.count++].address = address;
        }
    }
    send_to_all(&r, m);
    free(m.to);
    catch_up(&r, owed);
    /* News that nobody has taken stays in the master's queue, so nobody is owed it here.
     */
    out->is_taken = out->is_taken || !has_news;
    if (out->is_taken) {
        out->memory = json_incref(memory);
        name_refused(&r);
    }
}
