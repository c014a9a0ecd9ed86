/* See logs.h. */
#include "cli/compose/logs.h"

#include <string.h>
#include <time.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/commands/progress.h"
#include "cli/compose/exits.h"
#include "cli/compose/instances.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/merged.h"
#include "cli/translate/values.h"
#include "system/clock.h"

/* A date or time without a zone is local, as for Docker. */
static bool parse_local_time(const char *text, int64_t *out_ms)
{
    static const char *const forms[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M",
                                        "%Y-%m-%d"};
    for (size_t i = 0; i < MU_COUNT_OF(forms); i++) {
        struct tm parts = {.tm_isdst = -1};
        const char *rest = strptime(text, forms[i], &parts);
        if (rest != NULL && *rest == '\0') {
            *out_ms = (int64_t)mktime(&parts) * 1000;
            return true;
        }
    }
    return false;
}

static bool read_time_flag(struct verb *v, enum cli_option option, int64_t *out_ms)
{
    const char *text = cli_value(&v->s->args, option);
    int64_t ms = 0;
    double seconds;
    if (text == NULL) {
        return true;
    }
    if (mu_parse_double(text, &seconds, NULL) == 0 && seconds >= 0 && seconds < 1e12) {
        ms = (int64_t)(seconds * 1000);
    } else if (cmp_parse_duration(text, &ms)) {
        ms = rt_clock_wall_ms() - ms;
    } else if (!parse_local_time(text, &ms) && mu_time_parse(text, &ms, NULL) < 0) {
        cli_error(v->s, "--%s: '%s' is not a time such as 1h30m or 2026-01-05T03:00:00Z.",
                  cli_option_row(option)->name, text);
        return false;
    }
    *out_ms = ms > 0 ? ms : 1;
    return true;
}

int verb_fill_log_wish(struct verb *v, struct cli_log_wish *wish)
{
    wish->shows_times = verb_has(v, CLI_TIMESTAMPS);
    wish->hides_names = verb_has(v, VERB_NO_PREFIX);
    wish->is_one_stream = true;
    wish->shows_exits = true;
    for (size_t i = 0; wish->task == NULL && i < v->wishes.service_count; i++) {
        const char *id;
        int status = verb_service_id(v, v->wishes.services[i], &id);
        if (status != CLI_DONE) {
            return status;
        }
        mu_strings_add(&wish->paths, id);
    }
    if (v->wishes.service_count == 0) {
        mu_strings_add(&wish->paths, v->group);
    }
    return CLI_DONE;
}

struct follower {
    struct verb *v;
    const struct mu_strings *paths;
};

static int look_while_following(void *arg)
{
    const struct follower *f = arg;
    return verb_activity_of(f->v, f->paths) == VERB_EXITED ? CLI_DONE : CLI_LOOK_AGAIN;
}

int verb_logs(struct verb *v)
{
    struct cli_session *s = v->s;
    const char *tail = cli_value(&s->args, VERB_TAIL);
    struct cli_log_wish wish = {.follows = verb_has(v, VERB_FOLLOW),
                                .has_tail = tail != NULL && strcmp(tail, "all") != 0};
    if (wish.has_tail && mu_parse_u64(tail, &wish.tail, NULL) < 0) {
        cli_error(s, "--tail: '%s' is neither a whole number nor 'all'.", tail);
        return CLI_USAGE;
    }
    if (!read_time_flag(v, VERB_SINCE, &wish.since_ms) ||
        !read_time_flag(v, VERB_UNTIL, &wish.until_ms)) {
        return CLI_USAGE;
    }
    bool has_index = cli_count(&s->args, VERB_INDEX, 0) > 0;
    if (has_index && v->wishes.service_count != 1) {
        cli_error(s, "--index needs the name of one service.");
        return CLI_USAGE;
    }
    json_auto_t *tasks = NULL;
    int status =
        has_index ? verb_running_tasks(v, v->wishes.services[0], &tasks) : CLI_DONE;
    wish.task = has_index ? cli_text(json_array_get(tasks, 0), "id") : NULL;
    /* The logs of a single instance end with it. */
    struct follower follower = {v, &wish.paths};
    wish.look = has_index ? NULL : look_while_following;
    wish.arg = &follower;
    status = status != CLI_DONE ? status : verb_fill_log_wish(v, &wish);
    status = status != CLI_DONE ? status : cli_merged_logs(s, &wish);
    mu_strings_release(&wish.paths);
    return status;
}
