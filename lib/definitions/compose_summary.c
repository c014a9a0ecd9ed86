/* See compose_summary.h. */
#include "definitions/compose_summary.h"

#include "apps/compose/volumes.h"
#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"
#include "definitions/json/members.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

static void take_line(struct mu_strings *lines, char *line)
{
    mu_strings_add(lines, line);
    free(line);
}

static void list_entrypoint(const struct mu_app *app, struct mu_strings *lines)
{
    const char *program = mu_pairs_get(&app->parameters, "entrypoint");
    if (program != NULL && program[0] != '\0') {
        mu_strings_add(lines, program);
    }
}

static void list_limits(const struct mu_app *app, struct mu_strings *lines)
{
    if (app->limits.cpus_milli > 0) {
        take_line(lines, plug_format("%g CPU", (double)app->limits.cpus_milli / 1000));
    }
    if (app->limits.mem_milli > 0) {
        take_line(lines,
                  plug_format("%.0f MB of memory", (double)app->limits.mem_milli / 1000));
    }
}

static void list_ports(const struct mu_app *app, struct mu_strings *lines)
{
    for (size_t i = 0; i < app->mapping_count; i++) {
        take_line(lines,
                  plug_format("%u in the container", app->mappings[i].container_port));
    }
}

/* The translation adds TCP checks to databases. */
static void list_health_checks(const struct mu_app *app, struct mu_strings *lines)
{
    for (size_t i = 0; i < app->checks.count; i++) {
        const struct mu_check *c = &app->checks.v[i];
        const char *test = c->command != NULL ? c->command : c->path;
        if (c->purpose == MU_CHECK_HEALTH && test != NULL) {
            mu_strings_add(lines, test);
            take_line(lines, plug_format("every %g s, timeout %g s",
                                         (double)c->interval_ms / 1000,
                                         (double)c->timeout_ms / 1000));
        }
    }
}

void mrt_compose_list_mount(const struct plug_mount *m, struct mu_strings *lines)
{
    const char *source = m->project_path[0] != '\0' ? m->project_path : m->source;
    /* The file does not name an anonymous volume. */
    if (m->origin == PLUG_ORIGIN_HOST_PATH &&
        plug_volume_meaning(NULL, source).kind == MU_COMPOSE_ANONYMOUS) {
        source = "";
    }
    /* The container does not see a volume that is only in the sandbox. */
    if (m->target[0] == '/') {
        take_line(lines, plug_format("%s%s%s%s", source, source[0] != '\0' ? ":" : "",
                                     m->target, m->is_writable ? "" : ":ro"));
    }
}

static void list_mounts(const struct mu_app *app, struct mu_strings *lines)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        mrt_compose_list_mount(&mounts.v[i], lines);
    }
}

static void list_files(const struct mu_app *app, struct mu_strings *lines)
{
    for (size_t i = 0; i < app->files.count; i++) {
        if (app->files.v[i].kind != MU_FILE_OWNER && app->files.v[i].path[0] == '/') {
            mu_strings_add(lines, app->files.v[i].path);
        }
    }
}

static void list_dependencies(const struct mu_app *app, struct mu_strings *lines)
{
    for (size_t i = 0; i < app->dependencies.count; i++) {
        mu_strings_add(lines, app->dependencies.v[i]);
    }
    for (size_t i = 0; i < app->jobs_before.count; i++) {
        take_line(lines, plug_format("the job %s", app->jobs_before.v[i]));
    }
}

void mrt_compose_summary_write(struct mu_jw *w, const struct mu_app *app)
{
    static const struct {
        const char *title;
        void (*list)(const struct mu_app *app, struct mu_strings *lines);
    } parts[] = {
        {"Entrypoint", list_entrypoint},
        {"Limits", list_limits},
        {"Ports", list_ports},
        {"Health checks", list_health_checks},
        {"Volumes", list_mounts},
        {"Files", list_files},
        {"Depends on", list_dependencies},
    };
    if (!plug_is_of_compose(app)) {
        return;
    }
    plug_kv_object(w, "compose_summary");
    for (size_t i = 0; i < PLUG_COUNT_OF(parts); i++) {
        struct mu_strings lines = {0};
        parts[i].list(app, &lines);
        if (lines.count > 0) {
            mrt_strings_write(w, parts[i].title, &lines);
        }
        mu_strings_release(&lines);
    }
    mu_jw_object_end(w);
}
