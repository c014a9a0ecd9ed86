/* See expiry.h. */
#include "previews/expiry.h"

#include "apps/applying/previews.h"
#include "kit/texts.h"

enum { PENDING_GRACE_MS = 3600 * 1000, FAILOVER_GRACE_MS = 600 * 1000 };

struct preview_members {
    size_t all, labelled;
};

static void count_preview_member(const struct prj_project *j,
                                 const struct mu_pairs *labels,
                                 struct preview_members *count)
{
    count->all++;
    count->labelled += plug_same_text(mu_pairs_get(labels, PLUG_LABEL_PREVIEW), j->id);
}

static struct preview_members count_preview_members(const struct prj_project *j)
{
    struct preview_members count = {0};
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        count_preview_member(j, &j->survey.apps.v[i].now->labels, &count);
    }
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        const struct job *job = j->survey.jobs.v[i].now;
        /* A one-off run owns no data. */
        if (!job->is_once) {
            count_preview_member(j, &job->task->labels, &count);
        }
    }
    return count;
}

bool prj_has_permanent_member(const struct prj_project *j)
{
    const struct preview_members count = count_preview_members(j);
    return count.labelled < count.all;
}

bool prj_expiry_may_renew(const struct prj_project *j)
{
    return prj_is_preview(&j->book) || count_preview_members(j).all == 0;
}

void prj_expiry_renew(struct prj_project *j,
                      int64_t lifetime_ms,
                      const char *author,
                      struct prj_clocks now)
{
    MU_PRE(prj_expiry_may_renew(j) && lifetime_ms > 0);
    struct prj_preview *preview = &j->book.preview;
    preview->is_pending = !prj_is_preview(&j->book);
    preview->lifetime_ms = lifetime_ms;
    preview->expires_ms = now.wall_ms + lifetime_ms;
    mu_text_set(&preview->author, author);
    j->reaping.not_before_ms = now.monotonic_ms + (uint64_t)lifetime_ms;
    j->reaping.obstacle = NULL;
}

static int64_t later_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

void prj_expiry_settle(struct prj_project *j, int64_t restored_ms, struct prj_clocks now)
{
    struct prj_preview *preview = &j->book.preview;
    if (preview->expires_ms == 0) {
        return;
    }
    const struct preview_members count = count_preview_members(j);
    preview->is_pending &=
        count.all == 0 && now.wall_ms < preview->expires_ms + PENDING_GRACE_MS;
    if (count.labelled == 0 && !preview->is_pending) {
        prj_preview_release(preview);
        j->reaping.obstacle = NULL;
        return;
    }
    if (restored_ms != 0) {
        preview->expires_ms =
            later_of(preview->expires_ms, restored_ms + preview->lifetime_ms);
    }
    /* This leader sees the preview for the first time. */
    if (j->reaping.not_before_ms == 0) {
        int64_t grace_ms = preview->lifetime_ms < FAILOVER_GRACE_MS ? preview->lifetime_ms
                                                                    : FAILOVER_GRACE_MS;
        j->reaping.not_before_ms =
            now.monotonic_ms +
            (uint64_t)later_of(preview->expires_ms - now.wall_ms, grace_ms);
    }
}

uint64_t prj_expiry_remaining_ms(const struct prj_project *j, struct prj_clocks now)
{
    int64_t by_wall = j->book.preview.expires_ms - now.wall_ms;
    int64_t by_monotonic = (int64_t)j->reaping.not_before_ms - (int64_t)now.monotonic_ms;
    return (uint64_t)later_of(later_of(by_wall, by_monotonic), 0);
}
