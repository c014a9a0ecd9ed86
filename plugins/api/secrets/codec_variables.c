/* See codec_variables.h. */
#include "codec_variables.h"

#include <jansson.h>

#include "answers.h"
#include "apps/project_secrets.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/texts.h"
#include "ring.h"

/* ---- users ---- */

struct variable_survey {
    struct sec_variables *v;
    struct mu_strings groups; /* that have variables */
    const char *group;        /* whose origins are being read */
};

static struct mu_strings *
users_of_variable(struct sec_variables *v, const char *group, const char *variable)
{
    mu_auto_free char *name =
        plug_format("%s" PLUG_STORED_VARIABLES "%s", group + 1, variable);
    if (mu_map_get(&v->users, name) == NULL) {
        mu_map_put(&v->users, name, PLUG_NEW(struct mu_strings));
    }
    return mu_map_get(&v->users, name);
}

static void note_variable_use(void *arg, const char *id, const char *variable)
{
    struct variable_survey *s = arg;
    const struct mu_host *host = s->v->keys->host;
    /* The id of a job is its path with dots. */
    const char *dot = id[0] != '/' ? strrchr(id, '.') : NULL;
    mu_auto_free char *path =
        dot != NULL ? plug_format("%s/%s", s->group, dot + 1) : plug_strdup(id);
    struct mu_strings *users = users_of_variable(s->v, s->group, variable);
    if (!plug_is_listed(users, id) &&
        host->may(host, s->v->principal, MU_ACTION_VIEW_APPS, path)) {
        mu_strings_add(users, id);
    }
}

/* Services use the copy that their release has made. `compose run` uses the variable. */
static void survey_variable_row(void *arg, const void *data)
{
    struct variable_survey *s = arg;
    const struct mu_secret_row *row = data;
    const struct plug_project_secret secret = plug_project_secret_parse(row->name);
    if (secret.kind != PLUG_SECRET_VARIABLE && secret.kind != PLUG_SECRET_VARIABLE_COPY) {
        return;
    }
    mu_auto_free char *group = plug_format("/%.*s", secret.project_len, row->name);
    if (!plug_is_listed(&s->groups, group)) {
        mu_strings_add(&s->groups, group);
    }
    struct mu_strings ids = {0};
    mu_strings_copy(&ids, row->users);
    (void)sec_job_users_show(s->v->jobs, row->name, s->v->keys->host, s->v->principal,
                             &ids);
    s->group = group;
    for (size_t i = 0; i < ids.count; i++) {
        note_variable_use(s, ids.v[i], secret.key);
    }
    s->group = NULL;
    mu_strings_release(&ids);
}

void sec_variables_read(struct sec_variables *v)
{
    const struct mu_core *core = v->keys->core;
    struct variable_survey s = {.v = v};
    /* The list itself makes the same query, and reports a failure. */
    (void)core->query(core, MU_Q_SECRETS, NULL, survey_variable_row, &s);
    void *instance = NULL;
    const struct plug_project_calls *projects =
        s.groups.count > 0 ? plug_projects_find(v->keys->host, &instance) : NULL;
    for (size_t i = 0; projects != NULL && i < s.groups.count; i++) {
        s.group = s.groups.v[i];
        projects->each_variable_use(instance, s.group, note_variable_use, &s);
    }
    mu_strings_release(&s.groups);
}

void sec_variables_release(struct sec_variables *v)
{
    mu_map_foreach (e, &v->users) {
        mu_strings_release(e->value);
        free(e->value);
    }
    mu_map_release(&v->users);
}

/* ---- the fields of a row ---- */

static void write_imported_names(struct mu_jw *w, const json_t *record, const char *key)
{
    size_t i;
    const json_t *name;
    plug_kv_array(w, key);
    json_array_foreach (json_object_get(record, key), i, name) {
        if (json_is_string(name)) {
            mu_jw_string(w, json_string_value(name));
        }
    }
    mu_jw_array_end(w);
}

static void write_imported_sources(struct mu_jw *w, json_t *sources)
{
    const char *name;
    const json_t *unused;
    mu_jw_key(w, "sources");
    mu_jw_object_begin(w);
    json_object_foreach (sources, name, unused) {
        write_imported_names(w, sources, name);
    }
    mu_jw_object_end(w);
}

/* This is the only stored value that the list shows. It holds only names. */
static void write_imported_file(const struct sec_variables *v,
                                const struct mu_secret_row *row,
                                struct mu_jw *w)
{
    MU_AUTO_BUF(text, SEC_SEALED_MAX);
    if (sec_ring_open(v->keys->key_path, row->name, row->sealed, &text, NULL) < 0) {
        return;
    }
    json_auto_t *record = json_loadb(mu_buf_str(&text), text.len, 0, NULL);
    const char *path = json_string_value(json_object_get(record, "path"));
    if (path == NULL || !json_is_array(json_object_get(record, "stored"))) {
        return;
    }
    mu_jw_key(w, "env_file");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "path", path);
    write_imported_names(w, record, "stored");
    write_imported_names(w, record, "empty");
    write_imported_names(w, record, "local");
    write_imported_names(w, record, "omitted");
    write_imported_names(w, record, "scoped");
    write_imported_sources(w, json_object_get(record, "sources"));
    mu_jw_object_end(w);
}

void sec_variables_write(const struct sec_variables *v,
                         const struct mu_secret_row *row,
                         struct mu_jw *w)
{
    static const struct mu_strings nobody;
    const struct plug_project_secret secret = plug_project_secret_parse(row->name);
    mu_jw_kv_string(w, "kind", secret.word);
    if (secret.kind == PLUG_SECRET_ENV_FILE) {
        write_imported_file(v, row, w);
    } else if (secret.kind == PLUG_SECRET_VARIABLE) {
        const struct mu_strings *users = mu_map_get(&v->users, row->name);
        mu_auto_free char *project = plug_format("/%.*s", secret.project_len, row->name);
        mu_jw_key(w, "variable");
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "project", project);
        mu_jw_kv_string(w, "name", secret.key);
        sec_write_texts(w, "users", users != NULL ? users : &nobody);
        mu_jw_object_end(w);
    }
}
