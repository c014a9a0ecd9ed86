/* See effects.h. */
#include "master/machine/effects.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/log_fields.h"
#include "base/vec.h"
#include "master/machine/counts.h"
#include "master/machine/master.h"
#include "master/machine/structs.h"

void master_news_destroy(struct master_news *n)
{
    if (n != NULL) {
        mu_task_info_unref(n->task);
        free(n);
    }
}

void master_effects_clear(struct master_effects *fx)
{
    for (size_t i = 0; i < fx->count; i++) {
        free(fx->v[i].text);
        mu_msg_release(&fx->v[i].msg);
        master_record_release(&fx->v[i].record);
        master_news_destroy(fx->v[i].news);
    }
    MU_VEC_CLEAR(fx);
}

void master_effects_release(struct master_effects *fx)
{
    master_effects_clear(fx);
    MU_VEC_RELEASE(fx);
}

struct master_effect *master_effect(struct master *m, enum master_effect_type type)
{
    MU_VEC_PUSH_ZERO(m->out);
    /* The next effect may move the array. So callers fill in the returned effect at once,
     * and do not keep the pointer. */
    struct master_effect *fx = &m->out->v[m->out->count - 1];
    fx->type = type;
    return fx;
}

void master_send(struct master *m, uint64_t link, struct mu_msg *msg)
{
    /* The peer is not connected. The callers need not check that. */
    if (link == 0) {
        mu_msg_release(msg);
        return;
    }
    master_count_event(m, link, msg->type);
    struct master_effect *fx = master_effect(m, MASTER_FX_SEND);
    fx->link = link;
    mu_msg_move(&fx->msg, msg);
}

void master_close(struct master *m, uint64_t link)
{
    if (link != 0) {
        master_effect(m, MASTER_FX_CLOSE)->link = link;
    }
}

void master_log(struct master *m, int level, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *text = log_line_format(fmt, args);
    va_end(args);
    struct master_effect *fx = master_effect(m, MASTER_FX_LOG);
    fx->level = level;
    fx->text = text;
}
