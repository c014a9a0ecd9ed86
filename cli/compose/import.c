/* See import.h. */
#include "cli/compose/import.h"

#include <sys/stat.h>
#include <unistd.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/commands/secrets.h"
#include "cli/compose/variables.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/translate/choice.h"
#include "cli/translate/reading/imports.h"
#include "cli/translate/reading/provenance.h"
#include "cli/translate/stack.h"
#include "cli/user_files.h"
#include "kit/texts.h"

/* ---- records ---- */

static const char *const record_lists[] = {"stored", "empty", "local", "omitted",
                                           "scoped"};

static bool is_in_record(const json_t *record, const char *name)
{
    bool has = false;
    for (size_t i = 0; i < MU_COUNT_OF(record_lists); i++) {
        has |= cmp_import_lists(record, record_lists[i], name);
    }
    return has;
}

static void remove_from_list(json_t *list, const char *name)
{
    for (size_t k = json_array_size(list); k-- > 0;) {
        if (plug_same_text(json_string_value(json_array_get(list, k)), name)) {
            (void)json_array_remove(list, k);
        }
    }
}

static void remove_from_record(json_t *record, const char *name)
{
    for (size_t i = 0; i < MU_COUNT_OF(record_lists); i++) {
        remove_from_list(json_object_get(record, record_lists[i]), name);
    }
    (void)json_object_del(json_object_get(record, "sources"), name);
}

static int store_record(struct verb *v, const char *secret, const json_t *record)
{
    bool has_changed;
    mu_auto_free char *text = json_dumps(record, JSON_COMPACT | JSON_SORT_KEYS);
    return verb_has(v, CLI_DRY_RUN) ? CLI_DONE
                                    : cli_secret_store(v->s, secret, text, &has_changed);
}

json_t *verb_import_paths(struct verb *v, const json_t *secrets, const char *name)
{
    size_t i;
    const json_t *row;
    json_t *paths = json_array();
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    json_array_foreach (rows, i, row) {
        const json_t *record = json_object_get(row, "env_file");
        if (cmp_import_lists(record, "stored", name)) {
            (void)json_array_append(paths, json_object_get(record, "path"));
        }
    }
    return paths;
}

bool verb_import_has_name(struct verb *v, const json_t *secrets, const char *name)
{
    bool has = false;
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        has |= is_in_record(json_object_get(json_array_get(rows, i), "env_file"), name);
    }
    return has;
}

static void note_reach(struct verb *v, const json_t *secrets, const char *name)
{
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *record = json_object_get(json_array_get(rows, i), "env_file");
        if (is_in_record(record, name) && !cmp_import_lists(record, "stored", name)) {
            cli_hint(v->s,
                     "Note: 'env_file' does not pass this value on, because %s was not "
                     "imported from %s. Write it into that file, and import the file.",
                     name, cli_text(record, "path"));
        } else if (cmp_import_lists(record, "scoped", name)) {
            cli_hint(
                v->s,
                "Note: %s was imported for 'env_file: %s', so ${%s} does not use it.",
                name, cli_text(record, "path"), name);
        }
    }
}

/* The row of the only record that has the name, if the variable was empty there. */
static const json_t *find_only_empty(const json_t *rows, const char *name)
{
    const json_t *found = NULL;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i),
                     *record = json_object_get(row, "env_file");
        if (!is_in_record(record, name)) {
            continue;
        }
        if (found != NULL || !cmp_import_lists(record, "empty", name)) {
            return NULL;
        }
        found = row;
    }
    return found;
}

int verb_import_adopt(struct verb *v, const json_t *secrets, const char *name)
{
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    const json_t *row = find_only_empty(rows, name);
    /* A rotation must not bring a value to services that have not had it. */
    if (row == NULL || verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, name) != NULL) {
        note_reach(v, secrets, name);
        return CLI_DONE;
    }
    json_auto_t *record = json_deep_copy(json_object_get(row, "env_file"));
    remove_from_record(record, name);
    (void)json_array_append_new(json_object_get(record, "stored"), json_string(name));
    int status = store_record(v, cli_text(row, "name"), record);
    if (status == CLI_DONE) {
        cli_hint(v->s,
                 "Note: This value fills the empty %s of %s. If the file still has that "
                 "line, remove it, because it wins.",
                 name, cli_text(record, "path"));
    }
    return status;
}

int verb_import_forget(struct verb *v,
                       const json_t *secrets,
                       const char *const *names,
                       size_t count)
{
    int status = CLI_DONE;
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    for (size_t i = 0; i < json_array_size(rows) && status == CLI_DONE; i++) {
        const json_t *row = json_array_get(rows, i),
                     *old = json_object_get(row, "env_file");
        json_auto_t *record = json_deep_copy(old);
        for (size_t k = 0; k < count; k++) {
            remove_from_record(record, names[k]);
        }
        if (old == NULL || json_equal(record, old)) {
            continue;
        }
        status = json_array_size(json_object_get(record, "stored")) > 0
                     ? store_record(v, cli_text(row, "name"), record)
                     : verb_stored_delete(v, row);
    }
    return status;
}

/* ---- what the project does with the file ---- */

struct importing {
    struct verb *v;
    struct cmp_run *r;
    const char *path;
    const char *import_path;  /* NULL: a pipe, which no `env_file` can name again */
    bool has_project, is_raw; /* the Compose file is read; it says `format: raw` */
    bool is_bridged;          /* `up` would choose the bridge form */
    bool is_scoped; /* the file is an `env_file`, and does not feed the interpolation */
    json_t *env_files; /* the keys are the import paths of all `env_file`s */
    json_t *needed;    /* see `client_variables` of struct cmp_wishes */
    struct cmp_node *all, *chosen;
};

static void
note_env_files(void *arg, struct cmp_run *r, const struct cmp_project *project)
{
    struct importing *m = arg;
    const char *own = cmp_import_path(r, project->folder, m->path);
    m->has_project = true;
    m->import_path = m->import_path != NULL ? mu_arena_strdup(&m->r->arena, own) : NULL;
    CMP_EACH(service, cmp_get(project->root, "services"))
    {
        CMP_EACH(file, cmp_get(service, "env_file"))
        {
            const char *path =
                cmp_import_path(r, project->folder,
                                cmp_path(r, file->folder, cmp_text(file, "path", "")));
            (void)json_object_set_new(m->env_files, path, json_true());
            m->is_raw |= strcmp(path, own) == 0 && cmp_is(file, "format", "raw");
        }
    }
    m->is_scoped = m->import_path != NULL && json_object_get(m->env_files, own) != NULL &&
                   strcmp(own, ".env") != 0 &&
                   !cmp_import_is_among(r, own, r->interpolation_files);
}

/* With -p, the verb has not read the Compose file, and there may be none. */
static void survey_project(struct importing *m)
{
    struct verb *v = m->v;
    struct stat st;
    if (strcmp(m->path, "-") != 0 && stat(m->path, &st) == 0 && S_ISREG(st.st_mode)) {
        m->import_path = cmp_import_path(
            m->r, v->wishes.folder != NULL ? v->wishes.folder : "", m->path);
    }
    const struct cmp_wishes usual = v->wishes;
    struct cli_stack stack = {0};
    v->wishes.only_reads = v->wishes.may_lack_file = true;
    v->wishes.client_variables = m->needed;
    v->wishes.edit = note_env_files;
    v->wishes.arg = m;
    verb_pass(v, CLI_NAME, v->group + 1);
    verb_pass(v, CLI_PROFILE, "*");
    (void)verb_translate(v, NULL, false, &stack); /* a failure leaves has_project false */
    v->wishes = usual;
    cli_stack_release(&stack);
    if (!m->has_project) {
        cli_hint(v->s, "Warning: Without the Compose file, the import cannot skip the "
                       "variables of settings such as 'image' and 'ports'.");
    }
}

/* ---- the variables ---- */

/* A line that stays in the file also needs the variables that it is made of. */
static void spread_needs(struct importing *m)
{
    CMP_EACH(value, m->all)
    {
        json_t *setting = json_object_get(m->needed, value->key);
        /* The uses of a value include those of the variables in it. */
        for (const struct cmp_use *use = value->uses; use != NULL; use = use->next) {
            if (json_object_get(m->needed, use->name) != NULL) {
                continue;
            }
            if (setting != NULL) {
                (void)json_object_set(m->needed, use->name, setting);
            } else if (cmp_begins(value->key, "COMPOSE_")) {
                (void)json_object_set_new(m->needed, use->name, json_string(value->key));
            }
        }
    }
}

/* Why the import of a whole file leaves this variable out, or NULL. */
static const char *reason_to_skip(struct importing *m, const struct cmp_node *value)
{
    const char *name = value->key;
    if (value->text[0] == '\0') {
        return "it is empty";
    }
    if (cmp_begins(name, "COMPOSE_")) {
        return "it configures the client";
    }
    if (json_object_get(m->needed, name) != NULL) {
        return mu_arena_printf(&m->r->arena, "the client needs it for '%s'",
                               cli_text(m->needed, name));
    }
    if (name[strspn(name, PLUG_VARIABLE_LETTERS)] != '\0') {
        return "a stored name has only letters, digits and '_'";
    }
    return NULL;
}

static bool choose_named(struct importing *m, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!verb_check_variable_name(m->v, names[i])) {
            return false;
        }
        if (cmp_member(m->all, names[i]) == NULL) {
            cli_error(m->v->s, "The file has no variable %s.", names[i]);
            return false;
        }
        if (json_object_get(m->needed, names[i]) != NULL) {
            cli_hint(m->v->s,
                     "Warning: The client needs %s for '%s', so keep it in the file.",
                     names[i], cli_text(m->needed, names[i]));
        }
        cmp_put_text(m->r, m->chosen, names[i], cmp_text(m->all, names[i], ""));
    }
    return true;
}

static void choose_all(struct importing *m)
{
    size_t empty_count = 0;
    CMP_EACH(value, m->all)
    {
        const char *reason = reason_to_skip(m, value);
        if (value->text[0] == '\0') {
            empty_count++;
        } else if (reason != NULL) {
            cli_say(m->v->s, "%s: skipped, because %s", value->key, reason);
        } else {
            cmp_put_text(m->r, m->chosen, value->key, value->text);
        }
    }
    if (empty_count > 0) {
        cli_say(m->v->s, "Skipped %zu empty variable%s.", empty_count,
                empty_count > 1 ? "s" : "");
    }
}

static bool choose_imported(struct importing *m, const char *const *names, size_t count)
{
    struct verb *v = m->v;
    spread_needs(m);
    if (!choose_named(m, names, count)) {
        return false;
    }
    if (count == 0) {
        choose_all(m);
    }
    CMP_EACH(value, m->chosen)
    {
        if (!verb_check_variable_name(v, value->key) ||
            !verb_check_variable_value(v, value->key, value->text, strlen(value->text))) {
            cli_hint(v->s, "Nothing is stored, because of %s.", value->key);
            return false;
        }
    }
    if (m->chosen->count == 0) {
        cli_error(v->s, "The file has no variables to store.");
    }
    return m->chosen->count > 0;
}

static int check_same_value(struct importing *m, const char *name, const char *other)
{
    bool differs = false;
    int status = verb_compare_variable(m->v, cmp_member(m->chosen, name), &differs);
    if (differs) {
        cli_error(m->v->s,
                  "Nothing is stored, because %s has another value in %s, and a project "
                  "stores one value for each name.",
                  name, other);
        cli_hint(m->v->s,
                 "Import only the other variables, by their names. To change the value "
                 "for both files, run 'muster compose variables set %s' first.",
                 name);
        status = CLI_CONFLICT;
    }
    return status;
}

/* In `env_file`s, two services may have one name with different values. */
static int check_other_files(struct importing *m, const json_t *secrets)
{
    int status = CLI_DONE;
    if (m->import_path == NULL) {
        return status;
    }
    bool is_env_file = json_object_get(m->env_files, m->import_path) != NULL;
    CMP_EACH(value, m->chosen)
    {
        json_auto_t *paths = verb_import_paths(m->v, secrets, value->key);
        for (size_t i = 0; i < json_array_size(paths) && status == CLI_DONE; i++) {
            const char *other = json_string_value(json_array_get(paths, i));
            if (strcmp(other, m->import_path) != 0 &&
                (is_env_file || !m->has_project ||
                 json_object_get(m->env_files, other) != NULL)) {
                status = check_same_value(m, value->key, other);
            }
        }
    }
    return status;
}

/* A laptop's file may have the names of production, with other values. */
static int confirm_replacements(struct importing *m, const json_t *secrets)
{
    struct verb *v = m->v;
    bool replaces = false;
    CMP_EACH(value, m->chosen)
    {
        const json_t *row =
            verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, value->key);
        mu_auto_free char *users = cli_secret_users(v->s, row);
        bool differs = false;
        int status =
            users[0] != '\0' ? verb_compare_variable(v, value, &differs) : CLI_DONE;
        if (status != CLI_DONE) {
            return status;
        }
        if (differs) {
            cli_hint(v->s,
                     "Warning: The import replaces the stored value of %s, which is used "
                     "by %s.",
                     value->key, users);
            replaces = true;
        }
    }
    if (replaces && !verb_has(v, CLI_YES) && !cli_confirm(v->s, "Import anyway?")) {
        cli_error(v->s, "Nothing is stored.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* Return a new list of the other variables that the value was interpolated from. */
static json_t *list_sources(const struct cmp_node *value)
{
    json_t *names = json_array();
    for (const struct cmp_use *use = value->uses; use != NULL; use = use->next) {
        if (use->kind == CMP_USES_VARIABLE && strcmp(use->name, value->key) != 0) {
            (void)json_array_append_new(names, json_string(use->name));
        }
    }
    return names;
}

static void warn_of_sources(struct importing *m)
{
    MU_AUTO_BUF(text, CMP_TEXT_MAX);
    CMP_EACH(value, m->chosen)
    {
        json_auto_t *sources = list_sources(cmp_member(m->all, value->key));
        mu_auto_free char *names = cli_joined(sources);
        if (names[0] != '\0') {
            (void)mu_buf_printf(&text, "%s%s (%s)", text.len > 0 ? ", " : "", value->key,
                                names);
        }
    }
    if (text.len > 0) {
        cli_hint(m->v->s,
                 "Warning: These variables are stored with the current values of the "
                 "variables in them, and do not follow later changes: %s",
                 mu_buf_str(&text));
    }
}

static void record_sources(struct importing *m, json_t *record)
{
    if (json_object_get(record, "sources") == NULL) {
        (void)json_object_set_new(record, "sources", json_object());
    }
    json_t *all = json_object_get(record, "sources");
    CMP_EACH(value, m->chosen)
    {
        json_auto_t *sources = list_sources(cmp_member(m->all, value->key));
        (void)json_object_del(all, value->key);
        if (json_array_size(sources) > 0) {
            (void)json_object_set(all, value->key, sources);
        }
    }
}

/* The names of earlier imports stay, because the user has removed their lines. */
static json_t *extend_record(struct importing *m, const json_t *old)
{
    json_t *record = old != NULL
                         ? json_deep_copy(old)
                         : json_pack("{sss[]s[]s[]s[]s[]}", "path", m->import_path,
                                     "stored", "empty", "local", "omitted", "scoped");
    CMP_EACH(value, m->all)
    {
        const char *list = value->text[0] == '\0' ? "empty" : "local";
        if (cmp_member(m->chosen, value->key) != NULL) {
            list = "stored";
        } else if (reason_to_skip(m, value) == NULL) {
            list = "omitted";
        }
        if (!cmp_import_lists(record, "stored", value->key) &&
            !cmp_import_lists(record, list, value->key)) {
            remove_from_record(record, value->key);
            (void)json_array_append_new(json_object_get(record, list),
                                        json_string(value->key));
        }
    }
    return record;
}

/* Does this stored variable answer `${NAME}`? */
static bool is_project_wide(struct verb *v, const json_t *secrets, const char *name)
{
    bool is = verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, name) != NULL;
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    for (size_t i = 0; i < json_array_size(rows) && is; i++) {
        is = !cmp_import_lists(json_object_get(json_array_get(rows, i), "env_file"),
                               "scoped", name);
    }
    return is;
}

/* An import never narrows a variable, because a deployed `${NAME}` may depend on it.
 * `before` is the list of secrets before the import. */
static void scope_new_variables(struct importing *m, const json_t *before, json_t *record)
{
    MU_AUTO_BUF(wide, CMP_TEXT_MAX);
    CMP_EACH(value, m->chosen)
    {
        if (is_project_wide(m->v, before, value->key)) {
            (void)mu_buf_printf(&wide, "%s%s", wide.len > 0 ? ", " : "", value->key);
        } else if (!cmp_import_lists(record, "scoped", value->key)) {
            (void)json_array_append_new(json_object_get(record, "scoped"),
                                        json_string(value->key));
        }
    }
    if (wide.len > 0) {
        cli_hint(m->v->s,
                 "Note: These variables were already stored for the whole project, so "
                 "${NAME} also has their imported values: %s",
                 mu_buf_str(&wide));
    }
}

/* Any other import makes its variables answer `${NAME}`, whichever file had them first.
 */
static int widen_variables(struct importing *m, const json_t *secrets)
{
    int status = CLI_DONE;
    json_auto_t *rows = verb_stored_rows(m->v, secrets, PLUG_IMPORTED_FILES);
    for (size_t i = 0; i < json_array_size(rows) && status == CLI_DONE; i++) {
        const json_t *row = json_array_get(rows, i),
                     *old = json_object_get(row, "env_file");
        json_auto_t *record = json_deep_copy(old);
        CMP_EACH(value, m->chosen)
        {
            if (cmp_import_lists(record, "scoped", value->key)) {
                remove_from_list(json_object_get(record, "scoped"), value->key);
                cli_hint(m->v->s, "Note: ${%s} and 'env_file: %s' now share this value.",
                         value->key, cli_text(record, "path"));
            }
        }
        if (old != NULL && !json_equal(record, old)) {
            status = store_record(m->v, cli_text(row, "name"), record);
        }
    }
    return status;
}

static int record_import(struct importing *m, const json_t *before)
{
    struct verb *v = m->v;
    json_auto_t *secrets = NULL;
    int status = verb_stored_list(v, &secrets);
    if (status != CLI_DONE) {
        return status;
    }
    const char *key = cmp_import_key(m->r, m->import_path);
    const json_t *row = verb_stored_row(v, secrets, PLUG_IMPORTED_FILES, key);
    json_auto_t *record = extend_record(m, json_object_get(row, "env_file"));
    if (record == NULL) {
        cli_error(v->s, "The name of the file is not UTF-8.");
        return CLI_FAILED;
    }
    record_sources(m, record);
    if (m->is_scoped) {
        scope_new_variables(m, before, record);
    }
    status = store_record(v, verb_stored_name(v, PLUG_IMPORTED_FILES, key), record);
    if (status == CLI_DONE && !m->is_bridged) {
        cli_say(v->s,
                "Remove the stored variables from %s, because its values win.%s Keep a "
                "copy, because no command prints them.",
                m->path,
                json_array_size(json_object_get(record, "local")) > 0 ||
                        json_array_size(json_object_get(record, "omitted")) > 0
                    ? " Keep the others that have a value."
                    : "");
    }
    return status;
}

/* The import goes on, because it may prepare the move into the private network. */
static void check_network_form(struct importing *m)
{
    struct verb *v = m->v;
    struct cmp_choice choice = {.s = v->s, .status = CLI_DONE};
    bool is_private =
        cmp_choose_form(&choice, &(struct cmp_apps){.r = m->r, .group = v->group});
    m->is_bridged = !is_private && choice.status == CLI_DONE;
    if (m->is_bridged) {
        cli_hint(v->s,
                 "Warning: Stored variables need the private network. %s is outside it, "
                 "because %s",
                 v->group + 1, choice.reason);
        cli_hint(v->s, "Keep the variables in their file until you have run 'muster "
                       "compose up --network=private'.");
    }
    free(choice.reason);
}

static int store_import(struct importing *m)
{
    json_auto_t *secrets = NULL;
    int status = verb_stored_list(m->v, &secrets);
    status = status != CLI_DONE ? status : check_other_files(m, secrets);
    status = status != CLI_DONE ? status : confirm_replacements(m, secrets);
    status = status != CLI_DONE ? status : verb_store_variables(m->v, secrets, m->chosen);
    if (status == CLI_DONE) {
        warn_of_sources(m);
        check_network_form(m);
    }
    if (status == CLI_DONE && !m->is_scoped) {
        status = widen_variables(m, secrets);
    }
    if (status == CLI_DONE && m->import_path != NULL) {
        status = record_import(m, secrets);
    }
    bool is_env_file =
        m->import_path != NULL && json_object_get(m->env_files, m->import_path) != NULL;
    if (status == CLI_DONE && !is_env_file && json_object_size(m->env_files) > 0) {
        cli_hint(m->v->s, "Note: No service names this file in 'env_file', so a service "
                          "gets only the variables that it refers to.");
    }
    return status;
}

static int
read_imported_file(void *arg, const char *path, struct mu_buf *out, bool *out_is_folder)
{
    (void)arg;
    *out_is_folder = false;
    return cli_read_input(path, out);
}

int verb_import(struct verb *v, const char *path, const char *const *names, size_t count)
{
    mu_auto_free char *folder = getcwd(NULL, 0);
    const struct cmp_world world = {.read = read_imported_file,
                                    .environment = (const char *const *)environ,
                                    .folder = folder != NULL ? folder : "/"};
    /* Warnings count as errors: a '$' in a password must not silently shorten it. */
    json_auto_t *errors = json_object(), *needed = json_object(),
                *env_files = json_object();
    struct cmp_run r = {.world = &world, .errors = errors, .warnings = errors};
    struct importing m = {.v = v,
                          .r = &r,
                          .path = path,
                          .env_files = env_files,
                          .needed = needed,
                          .all = cmp_new(&r, CLI_NODE_MAP, NULL),
                          .chosen = cmp_new(&r, CLI_NODE_MAP, NULL)};
    survey_project(&m);
    const struct cmp_scope process = {NULL, cmp_process_variables(&r)};
    cmp_env_file_read(&r, &(struct cmp_scope){&process, m.all}, NULL, path, m.is_raw);
    const char *message;
    const json_t *unused;
    json_object_foreach (errors, message, unused) {
        cli_error(v->s, "%s", message);
    }
    int status = !cmp_has_failed(&r) && choose_imported(&m, names, count)
                     ? store_import(&m)
                     : CLI_FAILED;
    mu_arena_release(&r.arena);
    return status;
}
