/* See codec_schedule.h. */
#include "definitions/jobs/codec_schedule.h"

#include <string.h>

#include "cron/cron.h"
#include "definitions/codec_body.h"
#include "definitions/jobs/codec_strict.h"

enum { SCHEDULE_ID_MAX = 63, CRON_TEXT_MAX = 1024, DEFAULT_DEADLINE_S = 900 };

/* In the order of enum job_overlap. */
static const char *const overlap_names[] = {"ALLOW", "FORBID", "REPLACE", NULL};

bool mrt_is_job_name(const char *text, size_t len)
{
    return len > 0 && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") >= len &&
           text[0] != '-' && text[len - 1] != '-';
}

static void read_cron(const struct mrt_at *at, const json_t *o, struct job_schedule *s)
{
    struct cron_line *line = NULL;
    struct mu_error err;
    if (!mrt_require_member(at, o, "cron") || !mrt_read_word(at, o, "cron", &s->cron)) {
        return;
    }
    if (strlen(s->cron) > CRON_TEXT_MAX) {
        mrt_refuse(at, "cron", "must not be longer than 1024 characters");
    } else if (cron_parse(s->cron, &line, &err) < 0) {
        mrt_refuse(at, "cron", err.text);
    } else {
        cron_line_destroy(line);
    }
}

static void read_schedule(const struct mrt_at *at,
                          const json_t *o,
                          struct cron_zones *zones,
                          struct job_schedule *s)
{
    const struct cron_zone *zone;
    struct mu_error err;
    int64_t deadline_s = DEFAULT_DEADLINE_S;
    mu_text_set(&s->id, "default");
    if (mrt_read_word(at, o, "id", &s->id) &&
        (strlen(s->id) > SCHEDULE_ID_MAX || !mrt_is_job_name(s->id, strlen(s->id)))) {
        mrt_refuse(at, "id",
                   "must have 1 to 63 lower-case letters, digits and inner dashes");
    }
    read_cron(at, o, s);
    mu_text_set(&s->timezone, "UTC");
    if (mrt_read_word(at, o, "timezone", &s->timezone) && zones != NULL &&
        cron_zone_get(zones, s->timezone, &zone, &err) < 0) {
        mrt_refuse(at, "timezone", err.text);
    }
    (void)mrt_read_int(at, o, "startingDeadlineSeconds", 1, INT32_MAX, &deadline_s);
    s->starting_deadline_ms = (uint64_t)deadline_s * 1000;
    int overlap = mrt_read_enum(at, o, "concurrencyPolicy", overlap_names);
    s->overlap = JOB_ALLOW + (overlap > 0 ? (uint32_t)overlap : 0);
    s->is_enabled = true;
    (void)mrt_read_bool(at, o, "enabled", &s->is_enabled);
    MRT_ALLOW(at, o, "nextRunAt"); /* clients send back what they have received */
}

void mrt_schedules_decode(const struct mrt_at *at,
                          const json_t *body,
                          struct cron_zones *zones,
                          struct job *job)
{
    char path[MRT_PATH_MAX];
    const json_t *list = mrt_read_array(at, body, "schedules");
    const struct mrt_at in = {at->problems, path};
    mrt_path_index(at, "schedules", 0, path);
    if (json_array_size(list) > 1) {
        mrt_refuse(at, "schedules",
                   "may have only one schedule. Make a second job for the other one.");
    }
    if (json_array_size(list) > 0 && mrt_require_object(&in, json_array_get(list, 0))) {
        read_schedule(&in, json_array_get(list, 0), zones, &job->schedule);
    }
}

void mrt_request_schedule(const struct mrt_body *b,
                          const char *id,
                          struct cron_zones *zones,
                          struct job_schedule *out,
                          struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    size_t first_look_up = problems->look_up_count;
    if (!mrt_require_object(&at, b->root)) {
        return;
    }
    read_schedule(&at, b->root, zones, out);
    if (id != NULL) {
        mu_text_set(&out->id, id);
    } else {
        (void)mrt_require_member(&at, b->root, "id");
    }
    mrt_refuse_unknown(&at, b->root, first_look_up);
}

void mrt_schedule_write(struct mu_jw *w, const struct job_schedule *s)
{
    mu_jw_kv_string(w, "id", s->id);
    mu_jw_kv_string(w, "cron", s->cron);
    mu_jw_kv_string(w, "timezone", s->timezone);
    mu_jw_kv_int(w, "startingDeadlineSeconds", (int64_t)(s->starting_deadline_ms / 1000));
    mu_jw_kv_string(w, "concurrencyPolicy", overlap_names[s->overlap - JOB_ALLOW]);
    mu_jw_kv_bool(w, "enabled", s->is_enabled);
}
