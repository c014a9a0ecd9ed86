/* See commands.h. */
#include "cli/logs/commands.h"

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/log_search.h"
#include "cli/commands/logs.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/task_ids.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/merged.h"
#include "cli/logs/writers.h"
#include "cli/session.h"
#include "system/clock.h"

static struct cli_log_wish wish_of_options(const struct cli_arguments *args)
{
    struct cli_log_wish wish = {.follows = cli_has(args, CLI_FOLLOW),
                                .shows_times = cli_has(args, CLI_TIMESTAMPS),
                                .has_tail = cli_has(args, CLI_TAIL),
                                .tail = cli_count(args, CLI_TAIL, 0)};
    uint64_t age_ms, now_ms = (uint64_t)rt_clock_wall_ms();
    if (cli_has(args, CLI_LOGS_SINCE) &&
        mu_duration_parse(cli_value(args, CLI_LOGS_SINCE), &age_ms, NULL) == 0) {
        wish.since_ms = age_ms < now_ms ? (int64_t)(now_ms - age_ms) : 1;
    }
    return wish;
}

static int search_apps_and_jobs(struct cli_session *s,
                                const char *path,
                                const json_t *apps,
                                const json_t *jobs)
{
    size_t i;
    const json_t *row;
    int status = CLI_DONE;
    json_array_foreach (apps, i, row) {
        if (status != CLI_USAGE && cli_row_is_service(row)) {
            int own = cli_search_logs(s, "app", cli_text(row, "id"));
            status = status != CLI_DONE ? status : own;
        }
    }
    json_array_foreach (jobs, i, row) {
        if (status != CLI_USAGE && cli_job_is_shown(row, path)) {
            int own = cli_search_logs(s, "job", cli_text(row, "id"));
            status = status != CLI_DONE ? status : own;
        }
    }
    return status;
}

int cli_logs_of_path(struct cli_session *s)
{
    struct cli_log_wish wish = wish_of_options(&s->args);
    bool searches = cli_has(&s->args, CLI_GREP) || cli_has(&s->args, CLI_CONTEXT);
    if (searches && wish.shows_times) {
        cli_error(s, "--timestamps does not work with --grep. Pipe it into grep.");
        return CLI_USAGE;
    }
    struct cli_reply one, group = {0};
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *app_path = mu_xasprintf("/muster/apps%s?limit=1", encoded);
    mu_auto_free char *group_path = mu_xasprintf("/muster/apps?group=%s", encoded);
    int status = cli_ask(s, "GET", app_path, NULL, &one);
    bool is_app = one.status == 200, is_other = one.status == 404 && !s->lacks_route;
    status = is_other ? cli_ask(s, "GET", group_path, NULL, &group) : status;
    json_auto_t *apps = json_incref(json_object_get(group.json, "apps"));
    json_auto_t *jobs = is_other && status == CLI_DONE ? cli_jobs_below(s, id) : NULL;
    cli_reply_release(&one);
    cli_reply_release(&group);
    if (status != CLI_DONE) {
        return status;
    }
    if (is_app ? !wish.shows_times : json_array_size(apps) + json_array_size(jobs) == 0) {
        return cli_app_logs(s);
    }
    if (searches) {
        return search_apps_and_jobs(s, id, apps, jobs);
    }
    wish.paths = (struct mu_strings){.v = &id, .count = 1};
    return cli_merged_logs(s, &wish);
}

int cli_logs_of_task(struct cli_session *s)
{
    struct cli_log_wish wish = wish_of_options(&s->args);
    mu_auto_free char *task = NULL;
    if (!wish.shows_times) {
        return cli_task_logs(s);
    }
    int status = cli_find_task(s, s->args.words.v[0], &task);
    status = status == CLI_DONE ? cli_find_master(s) : status;
    wish.task = task;
    wish.hides_names = true;
    return status == CLI_DONE ? cli_merged_logs(s, &wish) : status;
}
