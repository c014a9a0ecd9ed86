/* See lists.h. */
#include "cli/compose/lists.h"

#include <ctype.h>
#include <signal.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/compose/exits.h"
#include "cli/compose/instances.h"
#include "cli/compose/job_status.h"
#include "cli/compose/maintenance.h"
#include "cli/compose/port.h"
#include "cli/compose/removal.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/writers.h"
#include "cli/output/amounts.h"
#include "cli/output/plain_text.h"
#include "cli/projects/previews.h"
#include "cli/projects/requests.h"
#include "containers/compose_labels.h"
#include "containers/images/pins.h"
#include "system/clock.h"

/* ---- formats ---- */

static void append_title(struct mu_buf *out, const char *member, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        (void)mu_buf_putc(out, (char)toupper((unsigned char)member[i]));
    }
}

/* Of Go's templates, this knows only {{.Member}}. A NULL row gives the titles. */
static bool fill_template(const char *text, const json_t *row, struct mu_buf *out)
{
    while (*text != '\0') {
        if (text[0] == '\\' && (text[1] == 't' || text[1] == 'n')) {
            (void)mu_buf_putc(out, text[1] == 't' ? '\t' : '\n');
            text += 2;
        } else if (text[0] != '{' || text[1] != '{') {
            (void)mu_buf_putc(out, *text++);
        } else {
            text += 2 + strspn(text + 2, " ");
            size_t len = strcspn(text, " }");
            const char *end = text + len + strspn(text + len, " ");
            const json_t *value =
                *text == '.' ? json_object_getn(row, text + 1, len - 1) : NULL;
            if (*text != '.' || !cmp_begins(end, "}}") ||
                (row != NULL && (value == NULL || json_is_array(value)))) {
                return false;
            }
            if (row == NULL) {
                append_title(out, text + 1, len - 1);
            } else if (json_is_integer(value)) {
                (void)mu_buf_printf(out, "%" JSON_INTEGER_FORMAT,
                                    json_integer_value(value));
            } else if (json_is_string(value)) {
                cli_plain_append(out, json_string_value(value));
            }
            text = end + 2;
        }
    }
    return mu_buf_putc(out, '\n') == 0;
}

static int
print_by_template(struct cli_session *s, const json_t *rows, const char *format)
{
    MU_AUTO_BUF(out, SIZE_MAX / 2);
    bool has_titles = cmp_begins(format, "table ");
    const char *text = format + (has_titles ? strlen("table ") : 0);
    bool is_good = strstr(text, "{{") != NULL && fill_template(text, NULL, &out);
    if (!has_titles) {
        mu_buf_clear(&out);
    }
    for (size_t i = 0; is_good && i < json_array_size(rows); i++) {
        is_good = fill_template(text, json_array_get(rows, i), &out);
    }
    if (!is_good) {
        cli_error(s,
                  "--format cannot be '%s'. Give table, json, or a template of JSON "
                  "fields such as {{.Name}}.",
                  format);
        return CLI_USAGE;
    }
    cli_write(s, mu_buf_str(&out), out.len);
    return CLI_DONE;
}

struct list_form {
    const struct cli_column *columns;
    const char *const *members;
    size_t count;
    const char *quiet; /* the template of --quiet */
    bool has_json_lines;
};

static void
print_as_table(struct verb *v, const json_t *rows, const struct list_form *form)
{
    struct cli_session *s = v->s;
    struct cli_table t;
    cli_table_init(&t, form->columns, form->count);
    for (size_t i = 0; i < json_array_size(rows) * form->count; i++) {
        const char *field = form->members[i % form->count];
        const char *text = cli_text(json_array_get(rows, i / form->count), field);
        bool hides_digest = strcmp(field, "Image") == 0 && !verb_has(v, VERB_NO_TRUNC);
        /* The user has never written the address of the cluster's own registry. */
        if (hides_digest && plug_image_is_pushed(text)) {
            text += strlen(PLUG_PUSHED_HOST "/");
        }
        cli_table_addf(&t, CLI_PLAIN, "%.*s", (int)strcspn(text, hides_digest ? "@" : ""),
                       text);
    }
    s->out.width = verb_has(v, VERB_NO_TRUNC) ? 0 : s->out.width;
    cli_print_table(s, &t);
}

static int print_rows(struct verb *v, json_t *rows, const struct list_form *form)
{
    struct cli_session *s = v->s;
    const char *format =
        verb_has(v, VERB_NAMES) ? form->quiet : cli_value(&s->args, VERB_FORMAT);
    bool is_json = format != NULL &&
                   (strcmp(format, "json") == 0 || strcmp(format, "{{json .}}") == 0);
    if (s->wants_json || (is_json && !form->has_json_lines)) {
        cli_print_json(s, json_incref(rows));
    } else if (is_json) {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            mu_auto_free char *line =
                json_dumps(json_array_get(rows, i), JSON_COMPACT | JSON_ENSURE_ASCII);
            cli_write(s, line, strlen(line));
            cli_write(s, "\n", 1);
        }
    } else if (format != NULL && strcmp(format, "table") != 0) {
        return print_by_template(s, rows, format);
    } else if (json_array_size(rows) == 0) {
        /* A table leaves out its empty columns. */
        for (size_t i = 0; i < form->count; i++) {
            const char *gap = i + 1 < form->count ? "  " : "\n";
            cli_write(s, form->columns[i].title, strlen(form->columns[i].title));
            cli_write(s, gap, strlen(gap));
        }
    } else {
        print_as_table(v, rows, form);
    }
    return CLI_DONE;
}

/* Return the value of --filter, "" without one, or NULL after an error. */
static const char *read_filter(struct verb *v, const char *start)
{
    const char *filter = cli_value(&v->s->args, VERB_FILTER);
    if (filter != NULL &&
        (!cmp_begins(filter, start) || verb_value_at(v, VERB_FILTER, 1) != NULL)) {
        cli_error(v->s, "Give one --filter, which begins with '%s'.", start);
        return NULL;
    }
    return filter != NULL ? filter + strlen(start) : "";
}

/* ---- ls ---- */

static json_t *row_of_project(const json_t *project)
{
    MU_AUTO_BUF(status, 256);
    int active = (int)cli_integer(project, "active"),
        idle = (int)(cli_integer(project, "services") - cli_integer(project, "retired")) -
               active;
    int number = (int)cli_integer(json_object_get(project, "release"), "number");
    if (cli_is(project, "state", "down") || cli_is(project, "state", "removing")) {
        (void)mu_buf_puts(&status, cli_text(project, "state"));
    } else if (idle > 0 || active == 0) {
        (void)mu_buf_printf(&status, "exited(%d)", idle);
    }
    if (active > 0) {
        (void)mu_buf_printf(&status, "%srunning(%d)", status.len > 0 ? ", " : "", active);
    }
    if (json_object_get(project, "maintenance") != NULL) {
        (void)mu_buf_puts(&status, ", maintenance");
    }
    const char *id = cli_text(project, "id");
    mu_auto_free char *expiry = cli_preview_expiry(json_object_get(project, "preview"));
    return json_pack("{sssssoss}", "Name", id + (id[0] == '/'), "Status",
                     mu_buf_str(&status), "Release",
                     number > 0 ? json_sprintf("%d", number) : json_string(""), "Expires",
                     expiry);
}

int verb_ls(struct verb *v)
{
    static const struct cli_column columns[] = {{.title = "NAME"},
                                                {.title = "STATUS"},
                                                {.title = "RELEASE"},
                                                {.title = "EXPIRES"}};
    static const char *const members[] = {"Name", "Status", "Release", "Expires"};
    static const struct list_form form = {columns, members, MU_COUNT_OF(members),
                                          "{{.Name}}", false};
    size_t i;
    const json_t *project;
    const char *name = read_filter(v, "name=");
    if (name == NULL) {
        return CLI_USAGE;
    }
    json_auto_t *answer = NULL, *rows = json_array();
    int status = cli_project_list(v->s, &answer);
    json_array_foreach (json_object_get(answer, "projects"), i, project) {
        if (strstr(cli_text(project, "id"), name) != NULL &&
            !json_is_true(json_object_get(project, "previewParent")) &&
            (verb_has(v, VERB_ALL) || cli_is(project, "state", "running"))) {
            (void)json_array_append_new(rows, row_of_project(project));
        }
    }
    return status != CLI_DONE ? status : print_rows(v, rows, &form);
}

/* ---- ps ---- */

static void add_ports_to_row(const json_t *definition, json_t *row)
{
    size_t i;
    const json_t *entry;
    json_auto_t *texts = json_array();
    json_t *publishers = json_array();
    json_array_foreach (json_object_get(definition, "expose"), i, entry) {
        const struct verb_exposure e = verb_exposure_of(definition, entry);
        const char *host = cli_text(entry, "host");
        if (e.outer > 0) {
            (void)json_array_append_new(
                texts,
                json_sprintf("%s:%d->%d/%s", e.address, e.outer, e.inner, e.protocol));
        } else {
            (void)json_array_append_new(texts, json_sprintf("%s%s%d/%s", host,
                                                            host[0] != '\0' ? "->" : "",
                                                            e.inner, e.protocol));
        }
        (void)json_array_append_new(
            publishers,
            json_pack("{sssisiss}", "URL", e.outer > 0 ? e.address : "", "TargetPort",
                      e.inner, "PublishedPort", e.outer, "Protocol", e.protocol));
    }
    mu_auto_free char *joined = cli_joined(texts);
    (void)json_object_set_new(row, "Ports", json_string(joined));
    (void)json_object_set_new(row, "Publishers", publishers);
}

struct listed {
    const char *id, *state, *status;
    const json_t *definition, *task; /* may be NULL */
    int exit_code;                   /* 0 before the exit; may be CLI_NO_EXIT_CODE */
};

static const char *health_of_task(const json_t *definition, const json_t *task)
{
    const json_t *healthy = json_object_get(task, "healthy");
    /* A closed port also makes a service without a health check unhealthy. */
    bool has_check = json_array_size(json_object_get(definition, "healthChecks")) > 0;
    if (!cli_is(task, "state", "running") || (!has_check && !json_is_false(healthy))) {
        return "";
    }
    return healthy == NULL ? "starting" : json_is_true(healthy) ? "healthy" : "unhealthy";
}

static bool is_state_wanted(const struct verb *v, const char *state)
{
    const char *wanted;
    for (size_t i = 0; (wanted = verb_value_at(v, VERB_STATUS, i)) != NULL; i++) {
        if (strcmp(wanted, state) == 0) {
            return true;
        }
    }
    return !verb_has(v, VERB_STATUS) &&
           (verb_has(v, VERB_ALL) ||
            (strcmp(state, "exited") != 0 && strcmp(state, "removing") != 0));
}

static void add_listed(const struct verb *v, const struct listed *l, json_t *rows)
{
    if (!is_state_wanted(v, l->state)) {
        return;
    }
    const char *service = verb_service_name(v, l->id),
               *health = health_of_task(l->definition, l->task);
    json_t *row = json_pack(
        "{ss ss ss ss ss ss ss ss so}", "ID",
        l->task != NULL ? cli_text(l->task, "id") : l->id, "Name",
        l->task != NULL ? cli_text(l->task, "name") : service, "Project", v->group + 1,
        "Service", service, "Image",
        cli_text(json_object_get(json_object_get(l->definition, "container"), "docker"),
                 "image"),
        "Host", cli_text(l->task, "host"), "State", l->state, "Health", health, "Status",
        health[0] != '\0' ? json_sprintf("%s (%s)", l->status, health)
                          : json_string(l->status));
    (void)json_object_set_new(
        row, "ExitCode",
        l->exit_code != CLI_NO_EXIT_CODE ? json_integer(l->exit_code) : json_null());
    add_ports_to_row(l->task != NULL ? l->definition : NULL, row);
    (void)json_array_append_new(rows, row);
}

static const char *state_of_idle_app(const json_t *app)
{
    if (verb_app_stays_idle(app)) {
        return "exited";
    }
    return cli_is(app, "status", "failing") ? "restarting" : "created";
}

static bool needs_exit_code(const struct verb *v, const char *state)
{
    return strcmp(state, "exited") == 0 && is_state_wanted(v, state);
}

static int add_idle_app_row(struct verb *v, const json_t *app, json_t *rows)
{
    struct listed l = {
        .id = cli_text(app, "id"),
        .state = state_of_idle_app(app),
        .status = cli_is(app, "status", "suspended") ? "Exited" : cli_text(app, "why"),
        .definition = json_object_get(app, "definition")};
    int status = CLI_DONE;
    if (needs_exit_code(v, l.state)) {
        status = verb_exit_code(v, l.id, app, &l.exit_code);
        if (l.exit_code != CLI_NO_EXIT_CODE) {
            l.status = mu_arena_printf(&v->texts.arena, "Exited (%d)", l.exit_code);
        }
    }
    add_listed(v, &l, rows);
    return status;
}

static int add_app_rows(struct verb *v, const json_t *app, json_t *rows)
{
    size_t i;
    struct listed l = {.id = cli_text(app, "id"),
                       .definition = json_object_get(app, "definition")};
    json_auto_t *tasks = verb_sorted_tasks(app);
    json_array_foreach (tasks, i, l.task) {
        char age[CLI_AMOUNT_TEXT];
        bool runs = cli_is(l.task, "state", "running");
        bool begins =
            cli_is(l.task, "state", "staging") || cli_is(l.task, "state", "starting");
        mu_auto_free char *up =
            mu_xasprintf("Up %s", cli_format_age(cli_text(l.task, "started"),
                                                 rt_clock_wall_ms(), age));
        l.state = runs                                 ? "running"
                  : begins                             ? "created"
                  : cli_is(l.task, "state", "killing") ? "removing"
                                                       : "unknown";
        l.status =
            runs ? up
                 : cli_text(l.task,
                            json_object_get(l.task, "why") != NULL ? "why" : "state");
        add_listed(v, &l, rows);
    }
    return i == 0 ? add_idle_app_row(v, app, rows) : CLI_DONE;
}

static int add_job_row(struct verb *v, const json_t *job, json_t *rows)
{
    const struct verb_job_status status = verb_job_status(job, rt_clock_wall_ms());
    struct listed l = {
        .id = cli_text(job, "path"), .state = status.state, .status = status.text};
    int result = CLI_DONE;
    if (status.state != NULL &&
        (verb_has(v, VERB_ALL) || !json_is_true(json_object_get(job, "once")))) {
        if (needs_exit_code(v, l.state) &&
            !cli_is(json_object_get(job, "lastRun"), "status", "SUCCESS")) {
            result = verb_exit_code(v, l.id, NULL, &l.exit_code);
        }
        add_listed(v, &l, rows);
    }
    free(status.text);
    return result;
}

static int gather_rows(struct verb *v, json_t *rows)
{
    size_t i;
    const json_t *row;
    json_auto_t *project = NULL, *apps = NULL, *named = json_object();
    int status = cli_project_get(v->s, v->group, false, &project);
    verb_remind_of_maintenance(v->s, project);
    status = status != CLI_DONE ? status : verb_read_apps(v, &apps);
    for (i = 0; status == CLI_DONE && i < v->wishes.service_count; i++) {
        const char *id = "";
        status = verb_service_id(v, v->wishes.services[i], &id);
        (void)json_object_set_new(named, id, json_true());
    }
    bool is_down = cli_is(project, "state", "down"),
         is_whole = v->wishes.service_count == 0;
    json_array_foreach (apps, i, row) {
        if (status != CLI_DONE || !cli_row_is_service(row) ||
            (is_down && cli_is(row, "status", "suspended")) ||
            (!is_whole && json_object_get(named, cli_text(row, "id")) == NULL)) {
            continue;
        }
        json_auto_t *app = NULL;
        status = cli_view_app(v->s, cli_text(row, "id"), &app);
        status = status != CLI_DONE ? status : add_app_rows(v, app, rows);
    }
    json_auto_t *jobs =
        status == CLI_DONE && !is_down ? cli_jobs_below(v->s, v->group) : NULL;
    json_array_foreach (jobs, i, row) {
        if (status == CLI_DONE &&
            (is_whole || json_object_get(named, cli_text(row, "path")) != NULL)) {
            status = add_job_row(v, row, rows);
        }
    }
    return status;
}

int verb_ps(struct verb *v)
{
    static const struct cli_column columns[] = {
        {.title = "NAME"}, {.title = "IMAGE", .can_shrink = true},  {.title = "SERVICE"},
        {.title = "HOST"}, {.title = "STATUS", .can_shrink = true}, {.title = "PORTS"}};
    static const char *const members[] = {"Name", "Image",  "Service",
                                          "Host", "Status", "Ports"};
    static const struct list_form form = {columns, members, MU_COUNT_OF(members),
                                          "{{.ID}}", true};
    const char *state = read_filter(v, "status=");
    if (state != NULL && state[0] != '\0') {
        verb_pass(v, VERB_STATUS, state);
    }
    if (state == NULL ||
        !verb_allows(
            v, VERB_STATUS,
            "running, created, restarting, removing, exited, paused, dead, unknown")) {
        return CLI_USAGE;
    }
    json_auto_t *rows = json_array();
    int status = gather_rows(v, rows);
    if (status != CLI_DONE || !verb_has(v, VERB_SERVICES)) {
        return status != CLI_DONE ? status : print_rows(v, rows, &form);
    }
    size_t i;
    const json_t *row;
    json_array_foreach (rows, i, row) {
        if (cli_find(rows, "Service", cli_text(row, "Service")) == row) {
            cli_say(v->s, "%s", cli_text(row, "Service"));
        }
    }
    return CLI_DONE;
}

/* ---- images ---- */

/* `instance` is a row of gather_rows(), and `pushed` the list of GET /muster/images. */
static json_t *row_of_image(const json_t *instance,
                            const struct cli_image_table *table,
                            const json_t *pushed,
                            const char *app)
{
    const char *image = cli_text(instance, "Image"), *at = strchr(image, '@');
    const json_t *built = cli_find(pushed, "name", image);
    const char *id =
        at != NULL ? at + 1 : cli_text(cli_image_table_user(table, image, app), "digest");
    const char *known = cli_text(json_object_get(built, "build"), "tag");
    mu_auto_free char *name =
        known[0] != '\0' ? mu_xstrdup(known) : mu_xstrndup(image, strcspn(image, "@"));
    const char *tag = at != NULL && known[0] == '\0' ? "" : "latest";
    if (plug_image_has_tag(name)) {
        char *colon = strrchr(name, ':');
        *colon = '\0';
        tag = colon + 1;
    }
    id = built != NULL ? cli_text(built, "image_id") : id;
    return json_pack("{ss ss ss ss sO?}", "ID", id, "ContainerName",
                     cli_text(instance, "Name"), "Repository", name, "Tag", tag, "Size",
                     json_object_get(built, "size"));
}

/* An image that was built or loaded on the host has no digest, but its deploy may have
 * recorded its ID. */
static int add_local_image_id(struct verb *v, const char *app_id, json_t *row)
{
    json_auto_t *app = NULL;
    int status = cli_view_app(v->s, app_id, &app);
    const json_t *labels = json_object_get(json_object_get(app, "definition"), "labels");
    (void)json_object_set_new(row, "ID",
                              json_string(cli_text(labels, PLUG_LABEL_IMAGE_ID)));
    return status;
}

static void print_image_ids(struct cli_session *s, const json_t *rows)
{
    size_t i;
    const json_t *row;
    json_array_foreach (rows, i, row) {
        const char *id = cli_text(row, "ID"), *colon = strchr(id, ':');
        if (colon == NULL) {
            cli_hint(s, "Warning: The ID of the image of %s is not known.",
                     cli_text(row, "ContainerName"));
        } else if (cli_find(rows, "ID", id) == row) {
            cli_say(s, "%s", colon + 1);
        }
    }
}

int verb_images(struct verb *v)
{
    static const struct cli_column columns[] = {
        {.title = "CONTAINER"},
        {.title = "REPOSITORY"},
        {.title = "TAG"},
        {.title = "IMAGE ID", .can_shrink = true}};
    static const char *const members[] = {"ContainerName", "Repository", "Tag", "ID"};
    static const struct list_form form = {columns, members, MU_COUNT_OF(members), NULL,
                                          false};
    size_t i;
    const json_t *instance;
    struct cli_image_table table = {0};
    json_auto_t *instances = json_array(), *rows = json_array();
    verb_pass(v, VERB_ALL, NULL);
    int status = gather_rows(v, instances);
    status = status != CLI_DONE ? status : cli_project_images(v->s, v->group, &table);
    /* The masters may keep no images. */
    json_auto_t *listing = cli_peek_json(v->s, "/muster/images");
    json_array_foreach (instances, i, instance) {
        const char *app =
            cli_text(json_object_get(v->outline, "ids"), cli_text(instance, "Service"));
        app = app[0] != '\0' ? app
                             : mu_arena_printf(&v->texts.arena, "%s/%s", v->group,
                                               cli_text(instance, "Service"));
        if (cli_text(instance, "Image")[0] == '\0') {
            continue;
        }
        json_t *row =
            row_of_image(instance, &table, json_object_get(listing, "images"), app);
        if (status == CLI_DONE && cli_text(row, "ID")[0] == '\0') {
            status = add_local_image_id(v, app, row);
        }
        (void)json_array_append_new(rows, row);
    }
    cli_image_table_release(&table);
    if (status == CLI_DONE && verb_has(v, VERB_NAMES)) {
        print_image_ids(v->s, rows);
        return CLI_DONE;
    }
    return status != CLI_DONE ? status : print_rows(v, rows, &form);
}

/* ---- stats ---- */

enum { STATS_EVERY_MS = 2000 };

static json_t *percent_text(bool is_known, double share)
{
    return is_known ? json_sprintf("%.2f%%", share * 100) : json_string("--");
}

/* As for Docker, "--" stands for a missing measurement. */
static json_t *row_of_usage(struct verb *v, const json_t *instance)
{
    char used[CLI_AMOUNT_TEXT], limit[CLI_AMOUNT_TEXT];
    mu_auto_free char *task = cli_encode(cli_text(instance, "ID"));
    mu_auto_free char *path = mu_xasprintf("/muster/tasks/%s/usage", task);
    json_auto_t *usage =
        cli_is(instance, "State", "running") ? cli_peek_json(v->s, path) : NULL;
    const json_t *samples = json_object_get(usage, "samples");
    const json_t *last = json_array_get(samples, json_array_size(samples) - 1);
    const json_t *count = json_object_get(last, "processes");
    double bytes = cli_number(last, "mem"),
           most = cli_number(json_object_get(usage, "limits"), "mem");
    return json_pack(
        "{ss ss so so so so}", "ID", cli_text(instance, "ID"), "Name",
        cli_text(instance, "Name"), "CPUPerc",
        percent_text(last != NULL, cli_number(last, "cpus")), "MemUsage",
        json_sprintf("%s / %s", last != NULL ? cli_format_bytes(bytes, used) : "--",
                     most > 0 ? cli_format_bytes(most, limit) : "--"),
        "MemPerc", percent_text(last != NULL && most > 0, most > 0 ? bytes / most : 0),
        "PIDs",
        count != NULL ? json_sprintf("%d", (int)json_integer_value(count))
                      : json_string("--"));
}

static int print_usage_once(struct verb *v)
{
    static const struct cli_column columns[] = {{.title = "NAME"},
                                                {.title = "CPU %"},
                                                {.title = "MEM USAGE / LIMIT"},
                                                {.title = "MEM %"},
                                                {.title = "PIDS"}};
    static const char *const members[] = {"Name", "CPUPerc", "MemUsage", "MemPerc",
                                          "PIDs"};
    static const struct list_form form = {columns, members, MU_COUNT_OF(members), NULL,
                                          true};
    size_t i;
    const json_t *instance;
    json_auto_t *instances = json_array(), *rows = json_array();
    int status = gather_rows(v, instances);
    json_array_foreach (instances, i, instance) {
        (void)json_array_append_new(rows, row_of_usage(v, instance));
    }
    return status != CLI_DONE ? status : print_rows(v, rows, &form);
}

int verb_stats(struct verb *v)
{
    static const int signals[] = {SIGINT, SIGTERM, 0};
    struct cli_session *s = v->s;
    int status = print_usage_once(v);
    while (status == CLI_DONE && !verb_has(v, VERB_NO_STREAM) && !s->is_output_lost) {
        cli_interrupt_open(&s->interrupt, signals);
        bool is_interrupted = cli_interrupt_wait(&s->interrupt, STATS_EVERY_MS);
        cli_interrupt_close(&s->interrupt);
        status = is_interrupted ? CLI_INTERRUPTED : print_usage_once(v);
    }
    return status;
}

/* ---- volumes ---- */

static bool is_volume_wanted(const struct verb *v, const json_t *volume)
{
    size_t i;
    const char *name;
    const json_t *service, *entry;
    /* Bind mounts and anonymous volumes are known by a path. */
    if (strchr("./", cli_text(volume, "name")[0]) != NULL) {
        return false;
    }
    bool is_wanted = v->wishes.service_count == 0;
    json_auto_t *services = verb_chosen_services(v, false);
    json_object_foreach (services, name, service) {
        json_array_foreach (json_object_get(service, "volumes"), i, entry) {
            is_wanted |= cli_is(entry, "source", cli_text(volume, "name"));
        }
    }
    return is_wanted;
}

int verb_volumes(struct verb *v)
{
    static const struct cli_column columns[] = {
        {.title = "DRIVER"}, {.title = "VOLUME NAME"}, {.title = "HOST"}};
    static const char *const members[] = {"Driver", "Name", "Host"};
    static const struct list_form form = {columns, members, MU_COUNT_OF(members),
                                          "{{.Name}}", true};
    json_auto_t *project = NULL, *group = NULL, *rows = json_array();
    /* The file says which service mounts which volume. */
    int status = v->outline == NULL && v->wishes.service_count > 0
                     ? verb_find_project(v, true, false)
                     : CLI_DONE;
    status =
        status != CLI_DONE ? status : cli_project_get(v->s, v->group, false, &project);
    if (status == CLI_DONE && json_array_size(json_object_get(project, "volumes")) > 0) {
        status = verb_read_definitions(v, &group);
    }
    size_t i;
    const json_t *volume;
    json_array_foreach (json_object_get(project, "volumes"), i, volume) {
        const char *name = verb_volume_name(v, group, volume);
        /* Replicas with a volume each share its name. */
        bool is_repeated =
            verb_has(v, VERB_NAMES) && cli_find(rows, "Name", name) != NULL;
        if (is_volume_wanted(v, volume) && !is_repeated) {
            (void)json_array_append_new(rows, json_pack("{ssssss}", "Driver", "local",
                                                        "Name", name, "Host",
                                                        cli_text(volume, "host")));
        }
    }
    /* A backup script would archive the empty volume that Docker creates for an unknown
     * name. */
    if (status == CLI_DONE && json_array_size(rows) > 0) {
        cli_hint(v->s, "Note: 'docker run -v' cannot mount these volumes. Use 'muster "
                       "compose cp' or 'backup'.");
    }
    return status != CLI_DONE ? status : print_rows(v, rows, &form);
}
