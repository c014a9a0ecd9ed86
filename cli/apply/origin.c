/* See origin.h. */
#include "cli/apply/origin.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/apply/applying.h"
#include "cli/apply/diff_text.h"
#include "cli/apply/origin_rules.h"
#include "cli/checkout.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/translate/stack.h"
#include "kit/texts.h"

/* The leader's limits. */
enum { ORIGIN_NAMES_MAX = 500, ORIGIN_NAME_BYTES_MAX = 1024 };

/* ---- this checkout ---- */

struct origin_checkout {
    char *root;                /* where the names of files begin */
    char *repository;          /* NULL: unknown */
    json_t *tracked, *deleted; /* git's responses by file, because services share files */
};

/* Resolve the links in the directories, as git does for its root. The file may be
 * missing. */
static char *real_directory_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    mu_auto_free char *directory =
        slash != NULL ? mu_xstrndup(path, (size_t)(slash - path) + (slash == path))
                      : mu_xstrdup(".");
    char *real = realpath(directory, NULL);
    return real != NULL ? real : mu_steal(&directory);
}

char *cli_origins_repository(const char *root)
{
    mu_auto_free char *url =
        cli_checkout_ask(root, CLI_GIT("remote", "get-url", "origin"));
    if (url == NULL) {
        /* Several names make this fail, and nobody could tell which of them counts. */
        mu_auto_free char *names = cli_checkout_ask(root, CLI_GIT("remote"));
        url = names != NULL
                  ? cli_checkout_ask(root, CLI_GIT("remote", "get-url", "--", names))
                  : NULL;
    }
    return url != NULL && strlen(url) <= ORIGIN_NAME_BYTES_MAX
               ? cli_origin_repository(url)
               : NULL;
}

static void open_origin_checkout(const struct cli_session *s,
                                 const struct cli_stack *stack,
                                 struct origin_checkout *out)
{
    struct stat st;
    const char *source = stack->provenance.folder;
    if (source == NULL) {
        source = cli_has(&s->args, CLI_SOURCE) ? cli_value(&s->args, CLI_SOURCE) : ".";
    }
    mu_auto_free char *inside = mu_xasprintf(
        "%s%s", source, stat(source, &st) == 0 && S_ISDIR(st.st_mode) ? "/" : "");
    mu_auto_free char *directory = real_directory_of(inside);
    *out = (struct origin_checkout){
        .root = cli_checkout_ask(directory, CLI_GIT("rev-parse", "--show-toplevel")),
        .tracked = json_object(),
        .deleted = json_object()};
    if (out->root != NULL) {
        out->repository = cli_origins_repository(out->root);
    } else {
        out->root = mu_steal(&directory);
    }
}

static void close_origin_checkout(struct origin_checkout *c)
{
    free(c->root);
    free(c->repository);
    json_decref(c->tracked);
    json_decref(c->deleted);
}

static char *name_in_checkout(const struct origin_checkout *c, const char *path)
{
    mu_auto_free char *directory = real_directory_of(path);
    mu_auto_free char *real =
        mu_xasprintf("%s%s", directory[1] != '\0' ? directory : "", strrchr(path, '/'));
    return cli_origin_file_name(c->root, real);
}

static bool is_tracked_in(const struct origin_checkout *c, const char *path)
{
    if (json_object_get(c->tracked, path) == NULL) {
        (void)json_object_set_new_nocheck(c->tracked, path,
                                          json_boolean(cli_checkout_tracks(path)));
    }
    return json_is_true(json_object_get(c->tracked, path));
}

static bool git_lists(const struct origin_checkout *c, const char *const *argv)
{
    mu_auto_free char *output = cli_checkout_ask(c->root, argv);
    return output != NULL;
}

static bool git_ignores(const char *directory, const char *name)
{
    /* check-ignore refuses the option of CLI_GIT(). */
    mu_auto_free char *output = cli_checkout_ask(
        directory, (const char *const[]){"git", "check-ignore", "--", name, NULL});
    return output != NULL;
}

static bool ask_if_deleted(const struct origin_checkout *c, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", c->root, name);
    /* A sparse checkout lacks files that git still has. An ignored file may have left git
     * only to stay private. */
    if (strncmp(name, "../", 3) == 0 || access(path, F_OK) == 0 ||
        git_lists(c, CLI_GIT("ls-files", "--", path)) || git_ignores(c->root, path)) {
        return false;
    }
    /* Pipelines clone without history, so there the absence must be enough. */
    mu_auto_free char *is_shallow =
        cli_checkout_ask(c->root, CLI_GIT("rev-parse", "--is-shallow-repository"));
    return plug_same_text(is_shallow, "true") ||
           git_lists(c, CLI_GIT("rev-list", "-1", "--full-history", "HEAD", "--", path));
}

static bool is_deleted_in(const struct origin_checkout *c, const char *name)
{
    if (json_object_get(c->deleted, name) == NULL) {
        (void)json_object_set_new(c->deleted, name,
                                  json_boolean(ask_if_deleted(c, name)));
    }
    return json_is_true(json_object_get(c->deleted, name));
}

/* Apps and jobs from no Compose file have only a repository. */
static const struct cmp_service_sources *sources_with_id(const struct cli_stack *stack,
                                                         const char *id)
{
    static const struct cmp_service_sources none;
    for (size_t i = 0; i < stack->provenance.services.count; i++) {
        const struct cmp_service_sources *service = &stack->provenance.services.v[i];
        if (!service->is_one_off && strcmp(service->id, id) == 0) {
            return service;
        }
    }
    return &none;
}

/* Return a new list with the rows of the apps and jobs that the command defines. */
static json_t *rows_with_origins(const struct cli_applying *a)
{
    static const char *const actions[] = {"none", "create", "update", "redeploy"};
    const json_t *lists[] = {json_object_get(a->diff, "apps"),
                             json_object_get(a->job_diff, "jobs")};
    json_t *row, *rows = json_array();
    for (size_t k = 0, i; k < MU_COUNT_OF(lists); k++) {
        json_array_foreach (lists[k], i, row) {
            if (plug_is_among(cli_text(row, "action"), actions, MU_COUNT_OF(actions))) {
                (void)json_array_append(rows, row);
            }
        }
    }
    return rows;
}

/* ---- the record ---- */

/* A name beyond the limits is not guarded, which is better than a refused release. */
static void add_origin_name(json_t *list, const char *name)
{
    if (json_array_size(list) < ORIGIN_NAMES_MAX &&
        strlen(name) <= ORIGIN_NAME_BYTES_MAX) {
        (void)json_array_append_new(list, json_string(name));
    }
}

/* A pipe or a file of mktemp has another name in each run. */
static bool has_lasting_name(const struct origin_checkout *c, const char *path)
{
    struct stat st;
    const char *given = getenv("TMPDIR"); /* NOLINT(concurrency-mt-unsafe): one thread */
    mu_auto_free char *temporary =
        realpath(given != NULL && given[0] != '\0' ? given : "/tmp", NULL);
    mu_auto_free char *directory = real_directory_of(path);
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
           !cli_is_below(directory, "/proc") &&
           (!plug_same_text(directory, temporary) || strcmp(directory, c->root) == 0);
}

static json_t *describe_origin(const struct origin_checkout *c,
                               const struct cmp_service_sources *service)
{
    json_t *files = json_array(), *variables = json_array();
    for (size_t i = 0; i < service->files.count; i++) {
        if (has_lasting_name(c, service->files.v[i])) {
            mu_auto_free char *name = name_in_checkout(c, service->files.v[i]);
            add_origin_name(files, name);
        }
    }
    for (size_t i = 0; i < service->variables.count; i++) {
        add_origin_name(variables, service->variables.v[i]);
    }
    for (size_t i = 0; i < service->env_files.count; i++) {
        const struct cmp_env_file_source *file = &service->env_files.v[i];
        mu_auto_free char *name = name_in_checkout(c, file->path);
        /* A tracked file is the same on all machines, so a missing line is an edit.
         * Its imported variables have no lines. */
        const struct mu_strings *names =
            is_tracked_in(c, file->path) ? &file->imported : &file->names;
        for (size_t k = 0; k < names->count; k++) {
            mu_auto_free char *variable = mu_xasprintf("%s:%s", name, names->v[k]);
            add_origin_name(variables, variable);
        }
    }
    return json_pack("{ss*soso}", "repository", c->repository, "files", files,
                     "variables", variables);
}

static bool gets_changed_secret(const struct cli_applying *a,
                                const struct cmp_service_sources *service)
{
    size_t i;
    const json_t *name;
    json_array_foreach (a->secrets, i, name) {
        if (json_is_string(name) &&
            plug_is_listed(&service->secrets, json_string_value(name))) {
            return true;
        }
    }
    return false;
}

/* The definition of a job stays the same when its secret changes. */
static bool would_change(const struct cli_applying *a,
                         const json_t *row,
                         const struct cmp_service_sources *service)
{
    return gets_changed_secret(a, service) ||
           (cli_is(row, "action", "update") && !cli_diff_only_records(row));
}

static bool confirms_origin(const struct cli_session *s)
{
    return cli_has(&s->args, CLI_NEW_ORIGIN) || cli_has(&s->args, CLI_FORCE);
}

json_t *cli_origins_describe(const struct cli_applying *a)
{
    const struct cli_stack *stack = &a->sources.stack;
    size_t i;
    const json_t *row;
    struct origin_checkout c;
    json_auto_t *rows = rows_with_origins(a);
    json_t *origins = json_object();
    open_origin_checkout(a->s, stack, &c);
    json_array_foreach (rows, i, row) {
        const char *id = cli_text(row, "id");
        const struct cmp_service_sources *service = sources_with_id(stack, id);
        json_t *old = json_object_get(a->origins, id);
        const char *repository = json_string_value(json_object_get(old, "repository"));
        /* An equal definition in another repository must not take the service over. */
        bool stays = repository != NULL && !plug_same_text(repository, c.repository) &&
                     !confirms_origin(a->s) && !cli_is(row, "action", "create") &&
                     !would_change(a, row, service);
        (void)json_object_set_new(
            origins, id, stays ? json_incref(old) : describe_origin(&c, service));
    }
    close_origin_checkout(&c);
    return origins;
}

/* ---- the check ---- */

struct origin_check {
    const struct cli_applying *a;
    struct origin_checkout checkout;
    struct mu_strings read_files, imported;
    json_t *reasons; /* a sentence -> the ids that it concerns */
};

static void decode_origin_names(const json_t *list, struct mu_strings *out)
{
    size_t i;
    const json_t *name;
    json_array_foreach (list, i, name) {
        if (json_is_string(name)) {
            mu_strings_add(out, json_string_value(name));
        }
    }
}

/* Takes `reason`. */
static void add_origin_reason(struct origin_check *k, const char *id, char *reason)
{
    if (json_object_get(k->reasons, reason) == NULL) {
        (void)json_object_set_new(k->reasons, reason, json_array());
    }
    json_t *ids = json_object_get(k->reasons, reason);
    const json_t *last = json_array_get(ids, json_array_size(ids) - 1);
    if (!plug_same_text(json_string_value(last), id)) {
        (void)json_array_append_new(ids, json_string(id));
    }
    free(reason);
}

static void explain_origin_gaps(struct origin_check *k,
                                const char *id,
                                const struct cli_origin *recorded,
                                const struct cli_origin_gaps *gaps)
{
    if (gaps->has_other_repository) {
        add_origin_reason(k, id,
                          mu_xasprintf("the repository was %s, and is now %s",
                                       recorded->repository, k->checkout.repository));
    }
    for (size_t i = 0; i < gaps->files.count; i++) {
        add_origin_reason(k, id,
                          mu_xasprintf("the file %s is left out", gaps->files.v[i]));
    }
    for (size_t i = 0; i < gaps->variables.count; i++) {
        add_origin_reason(k, id,
                          mu_xasprintf("the variable %s was set, and is now unset",
                                       gaps->variables.v[i]));
    }
    for (size_t i = 0; i < gaps->imports.count; i++) {
        const char *file = gaps->imports.v[i], *colon = strrchr(file, ':');
        add_origin_reason(
            k, id,
            mu_xasprintf("%s was imported from %.*s, which 'env_file' no longer "
                         "names. Restore that name, or import the variable from "
                         "the new file",
                         colon + 1, (int)(colon - file), file));
    }
}

static void check_one_origin(struct origin_check *k,
                             const char *id,
                             const struct cmp_service_sources *service)
{
    const json_t *record = json_object_get(k->a->origins, id);
    struct cli_origin recorded = {
        .repository = json_string_value(json_object_get(record, "repository"))};
    decode_origin_names(json_object_get(record, "files"), &recorded.files);
    decode_origin_names(json_object_get(record, "variables"), &recorded.variables);
    struct cli_origin_facts now = {.repository = k->checkout.repository,
                                   .read_files = k->read_files,
                                   .imported = k->imported,
                                   .variables = service->variables,
                                   .unset = service->unset,
                                   .environment = service->environment};
    for (size_t i = 0; i < recorded.files.count; i++) {
        if (is_deleted_in(&k->checkout, recorded.files.v[i])) {
            mu_strings_add(&now.deleted_files, recorded.files.v[i]);
        }
    }
    for (size_t i = 0; i < service->env_files.count; i++) {
        mu_auto_free char *name =
            name_in_checkout(&k->checkout, service->env_files.v[i].path);
        mu_strings_add(&now.env_files, name);
    }
    struct cli_origin_gaps gaps;
    if (cli_origin_compare(&recorded, &now, &gaps)) {
        explain_origin_gaps(k, id, &recorded, &gaps);
    }
    mu_strings_release(&gaps.files);
    mu_strings_release(&gaps.variables);
    mu_strings_release(&gaps.imports);
    mu_strings_release(&now.deleted_files);
    mu_strings_release(&now.env_files);
    mu_strings_release(&recorded.files);
    mu_strings_release(&recorded.variables);
}

/* Such files come and go on a developer's machine, and no service needs them. */
static bool is_by_product(const char *path)
{
    static const char *const patterns[] = {"*/__pycache__", "*.pyc", "*/.DS_Store",
                                           "*.swp", "*~"};
    for (size_t i = 0; i < MU_COUNT_OF(patterns); i++) {
        if (fnmatch(patterns[i], path, 0) == 0) {
            return true;
        }
    }
    return false;
}

/* A fresh clone lacks ignored paths, although nobody has deleted them. An ignored
 * directory that exists is this machine's own, and a build may have renamed its files.
 * Without git, the reason for the absence is unknown. */
static bool may_be_left_out(const char *directory, const char *name)
{
    mu_auto_free char *root =
        cli_checkout_ask(directory, CLI_GIT("rev-parse", "--show-toplevel"));
    /* Without the slash, git takes a missing path for a file. */
    mu_auto_free char *as_directory = mu_xasprintf("%s/", name);
    mu_auto_free char *real = realpath(directory, NULL);
    return root == NULL || real == NULL ||
           (git_ignores(directory, as_directory) &&
            (strcmp(real, root) == 0 || !git_ignores(directory, real)));
}

static void check_missing_path(struct origin_check *k, const char *id, const char *path)
{
    mu_auto_free char *outermost = mu_xstrdup(path), *directory = NULL;
    for (char *slash; (slash = strrchr(outermost, '/')) != NULL; *slash = '\0') {
        free(directory);
        directory = mu_xstrndup(outermost, (size_t)(slash - outermost) + 1);
        if (access(directory, F_OK) == 0) {
            break;
        }
    }
    if (directory != NULL && !is_by_product(path) &&
        may_be_left_out(directory, path + strlen(directory))) {
        mu_auto_free char *name = name_in_checkout(&k->checkout, outermost);
        add_origin_reason(
            k, id, mu_xasprintf("the mounted path %s is missing in this checkout", name));
    }
}

static bool has_missing_paths(const struct cmp_provenance *p)
{
    for (size_t i = 0; i < p->services.count; i++) {
        if (p->services.v[i].missing_paths.count > 0) {
            return true;
        }
    }
    return false;
}

static int report_origin_reasons(struct cli_session *s, json_t *reasons, bool only_warns)
{
    const char *reason;
    const json_t *ids;
    (only_warns ? cli_hint : cli_error)(
        s, "%s, because these services were deployed from other sources:",
        only_warns ? "Warning: A deploy would stop" : "Nothing is changed");
    json_object_foreach (reasons, reason, ids) {
        mu_auto_free char *names = cli_service_names(s, ids);
        cli_hint(s, "  %s: %s", names, reason);
    }
    cli_hint(s, "Use the same repository, files and variables. If the difference is "
                "intended, add --new-origin.");
    return only_warns ? CLI_DONE : CLI_CONFLICT;
}

int cli_origins_check(const struct cli_applying *a)
{
    const struct cli_stack *stack = &a->sources.stack;
    if (confirms_origin(a->s) ||
        (json_object_size(a->origins) == 0 && !has_missing_paths(&stack->provenance))) {
        return CLI_DONE;
    }
    size_t i;
    const json_t *row;
    const struct cmp_provenance *p = &stack->provenance;
    json_auto_t *rows = rows_with_origins(a), *reasons = json_object();
    struct origin_check k = {.a = a, .reasons = reasons};
    open_origin_checkout(a->s, stack, &k.checkout);
    for (i = 0; i < p->read_files.count; i++) {
        mu_auto_free char *name = name_in_checkout(&k.checkout, p->read_files.v[i]);
        mu_strings_add(&k.read_files, name);
    }
    for (i = 0; i < p->imported.count; i++) {
        mu_auto_free char *name = name_in_checkout(&k.checkout, p->imported.v[i]);
        mu_strings_add(&k.imported, name);
    }
    json_array_foreach (rows, i, row) {
        const struct cmp_service_sources *service =
            sources_with_id(stack, cli_text(row, "id"));
        if (would_change(a, row, service)) {
            check_one_origin(&k, cli_text(row, "id"), service);
            for (size_t n = 0; n < service->missing_paths.count; n++) {
                check_missing_path(&k, cli_text(row, "id"), service->missing_paths.v[n]);
            }
        }
    }
    /* A one-off container is in no diff, but works on its service's data. */
    for (i = 0; i < p->services.count; i++) {
        if (p->services.v[i].is_one_off) {
            check_one_origin(&k, p->services.v[i].id, &p->services.v[i]);
        }
    }
    mu_strings_release(&k.read_files);
    mu_strings_release(&k.imported);
    close_origin_checkout(&k.checkout);
    return json_object_size(reasons) > 0
               ? report_origin_reasons(a->s, reasons, a->is_diff)
               : CLI_DONE;
}

/* ---- what this machine adds ---- */

static bool is_new_override(const struct origin_check *k, const char *path)
{
    const char *id;
    const json_t *record;
    struct mu_strings recorded = {0};
    bool knows_both = k->checkout.repository != NULL;
    json_object_foreach (k->a->origins, id, record) {
        decode_origin_names(json_object_get(record, "files"), &recorded);
        knows_both &= json_object_get(record, "repository") != NULL;
    }
    mu_auto_free char *name = name_in_checkout(&k->checkout, path);
    bool is_new = cli_origin_is_new_file(&recorded, name, knows_both);
    mu_strings_release(&recorded);
    return is_new && !is_tracked_in(&k->checkout, path);
}

static void add_replaced_reasons(struct origin_check *k,
                                 const char *id,
                                 const struct mu_strings *names)
{
    for (size_t i = 0; i < names->count; i++) {
        add_origin_reason(k, id,
                          mu_xasprintf("the shell or an environment file replaces the "
                                       "stored variable %s",
                                       names->v[i]));
    }
}

static void find_additions(struct origin_check *k)
{
    const struct cli_stack *stack = &k->a->sources.stack;
    const char *override = stack->provenance.override_file;
    mu_auto_free char *joining = NULL;
    if (override != NULL) {
        open_origin_checkout(k->a->s, stack, &k->checkout);
        joining = is_new_override(k, override) ? name_in_checkout(&k->checkout, override)
                                               : NULL;
        close_origin_checkout(&k->checkout);
    }
    size_t i;
    const json_t *row;
    json_auto_t *rows = rows_with_origins(k->a);
    json_array_foreach (rows, i, row) {
        const char *id = cli_text(row, "id");
        const struct cmp_service_sources *service = sources_with_id(stack, id);
        if (!would_change(k->a, row, service) && !cli_is(row, "action", "create")) {
            continue;
        }
        add_replaced_reasons(k, id, &service->replaced);
        if (gets_changed_secret(k->a, service)) {
            add_replaced_reasons(k, id, &service->replaced_in_secrets);
        }
        if (joining != NULL && plug_is_listed(&service->files, override)) {
            add_origin_reason(
                k, id,
                mu_xasprintf("the file %s, which git does not track, is deployed for the "
                             "first time",
                             joining));
        }
    }
}

int cli_origins_confirm_additions(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    json_auto_t *reasons = json_object();
    find_additions(&(struct origin_check){.a = a, .reasons = reasons});
    /* A command that starts over does not ask again. */
    if (json_object_size(reasons) == 0 || json_equal(reasons, a->accepted)) {
        return CLI_DONE;
    }
    bool asks = !confirms_origin(s) && !cli_has(&s->args, CLI_YES);
    /* With --progress=quiet, the session holds its messages back. */
    int held_fd = s->err.fd;
    s->err.fd = asks ? STDERR_FILENO : held_fd;
    const char *reason;
    const json_t *ids;
    cli_hint(s, "Warning: Settings of this machine change the deployed project:");
    json_object_foreach (reasons, reason, ids) {
        mu_auto_free char *names = cli_service_names(s, ids);
        cli_hint(s, "  %s: %s", names, reason);
    }
    bool goes_on = !asks || cli_confirm(s, "Deploy these settings?");
    s->err.fd = held_fd;
    if (!goes_on) {
        cli_error(s, "Nothing is changed.");
        cli_hint(s, "To leave out an override file, name the other files with -f. To use "
                    "a stored variable, remove it from the shell and the file.");
        return CLI_FAILED;
    }
    json_decref(a->accepted);
    a->accepted = json_incref(reasons);
    return CLI_DONE;
}
