/* See executors.h. */
#include "executors.h"

#include "objects.h"
#include "resources.h"

/* Environment variables can hold secrets, so they are left out. */
static void write_command(struct mu_jw *w, const struct mu_command *c)
{
    mu_jw_key(w, "command");
    mu_jw_object_begin(w);
    mu_jw_kv_bool(w, "shell", c->shell);
    if (c->value != NULL) {
        mu_jw_kv_string(w, "value", c->value);
    }
    mu_jw_key(w, "argv");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < c->args.count; i++) {
        mu_jw_string(w, c->args.v[i]);
    }
    mu_jw_array_end(w);
    mu_jw_key(w, "uris");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < c->uris.count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "value", c->uris.v[i].uri);
        mu_jw_kv_bool(w, "executable", c->uris.v[i].executable);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void write_executor(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_executor_row *r = row;
    const struct mu_executor_info *e = r->info;
    bool is_group = e->type == MU_EXECUTOR_GROUP;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "executor_id", e->id.s);
    mu_jw_kv_string(w, "name", e->name != NULL ? e->name : "");
    mu_jw_kv_string(w, "framework_id", e->framework_id.s);
    /* The agent itself runs task groups, so their executor has no command. */
    if (!is_group) {
        write_command(w, &e->command);
    }
    mso_write_resources(w, "resources", &e->resources);
    mu_jw_kv_string(w, "role", r->role);
    if (e->labels.count > 0) {
        mso_write_labels(w, &e->labels);
    }
    mu_jw_kv_string(w, "type", is_group ? "DEFAULT" : "CUSTOM");
    mu_jw_kv_string(w, "slave_id", r->agent_id);
    mu_jw_object_end(w);
}

void mso_write_executors(const struct plug_viewer *v,
                         struct mu_jw *w,
                         const char *framework_id)
{
    mu_jw_key(w, "executors");
    mu_jw_array_begin(w);
    (void)plug_view(v, MU_Q_EXECUTORS, framework_id, write_executor, w);
    mu_jw_array_end(w);
}
