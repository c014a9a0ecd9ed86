/* See sources.h. A folder may hold definitions and the files that they name with `from`,
 * and both may be YAML. So all files are read first, and their errors are printed only
 * when it is known which of them are definitions. */
#include "cli/apply/sources.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/utf8.h"
#include "cli/collection.h"
#include "cli/documents/document.h"
#include "cli/exit_status.h"
#include "cli/images/members.h"
#include "cli/session.h"
#include "cli/translate/reading/file_names.h"
#include "cli/translate/reading/project.h"
#include "cli/user_files.h"

enum { SOURCE_FILES_MAX = 10000, SOURCE_DEPTH_MAX = 16 };
/* The reader of documents and the master have lower limits, and name them. */
#define SOURCE_BYTES_MAX ((size_t)64 * 1024 * 1024)
#define INCLUDED_BYTES_MAX ((size_t)1024 * 1024)

struct cli_source_file {
    char *path;
    dev_t device;
    ino_t inode;
    bool is_in_folder, is_included, is_compose;
    struct cli_documents documents;
    char *error; /* NULL: none */
};

struct gathering {
    struct cli_session *s;
    struct cli_sources *out;
    const struct cli_source_file *file; /* whose definitions are being visited */
    json_t *wishes;                     /* see members.h */
    size_t included_bytes;
    bool has_failed;
};

#define GATHERING_FAIL(g, ...)                                                           \
    (cli_error((g)->s, __VA_ARGS__), (void)((g)->has_failed = true))

/* ---- finding the files ---- */

static struct cli_source_file *find_source(const struct cli_sources *all,
                                           const struct stat *st)
{
    for (size_t i = 0; i < all->files.count; i++) {
        if (all->files.v[i]->device == st->st_dev &&
            all->files.v[i]->inode == st->st_ino) {
            return all->files.v[i];
        }
    }
    return NULL;
}

static void parse_source(struct cli_source_file *f, bool can_be_read_again)
{
    MU_AUTO_BUF(bytes, SOURCE_BYTES_MAX);
    struct mu_error err;
    const char *name = strcmp(f->path, "-") == 0 ? "standard input" : f->path;
    int rc = cli_read_input(f->path, &bytes);
    if (rc < 0) {
        f->error = mu_xasprintf("%s: %s", name, mu_strerror(rc));
        return;
    }
    rc = cli_documents_parse(name, mu_buf_str(&bytes), bytes.len, CLI_COMPOSE_TAGS,
                             &f->documents, &err);
    if (rc == 0 && f->documents.count > 0) {
        json_t *first = cli_node_json(&f->documents.v[0]);
        f->is_compose = cli_is_compose(first);
        json_decref(first);
    }
    /* Definitions have no tags. */
    if (rc == 0 && !f->is_compose) {
        cli_documents_release(&f->documents);
        rc = cli_documents_parse(name, mu_buf_str(&bytes), bytes.len, 0, &f->documents,
                                 &err);
    }
    if (rc < 0) {
        f->error = mu_xstrdup(err.text);
    } else if (f->is_compose && (f->is_in_folder || !can_be_read_again)) {
        /* The order of Compose files matters, and their folder has the file .env. */
        f->error = mu_xasprintf(
            "%s: This is a Compose file. Name the file itself with -f.", name);
    } else if (f->documents.count == 0) {
        /* A template that has failed leaves such a file, and --prune would delete its
         * apps. */
        f->error = mu_xasprintf(
            "%s: The file has no definition. Write one, or leave the file out.", name);
    }
}

static void add_source(struct gathering *g,
                       const char *path,
                       const struct stat *st,
                       bool is_in_folder)
{
    struct cli_source_file *f = find_source(g->out, st);
    if (f != NULL) {
        f->is_in_folder = f->is_in_folder && is_in_folder;
        return;
    }
    f = MU_NEW(struct cli_source_file);
    *f = (struct cli_source_file){.path = mu_xstrdup(path),
                                  .device = st->st_dev,
                                  .inode = st->st_ino,
                                  .is_in_folder = is_in_folder};
    MU_VEC_PUSH(&g->out->files, f);
    parse_source(f, S_ISREG(st->st_mode));
}

static bool has_definition_ending(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL && (strcasecmp(dot, ".json") == 0 ||
                           strcasecmp(dot, ".yaml") == 0 || strcasecmp(dot, ".yml") == 0);
}

static int is_not_hidden(const struct dirent *e)
{
    return e->d_name[0] != '.';
}

/* Return the number of files. A file that is skipped in silence would look deleted to
 * --prune, so each obstacle is an error. */
/* NOLINTNEXTLINE(misc-no-recursion): the depth is limited */
static size_t add_folder(struct gathering *g, const char *folder, unsigned depth)
{
    struct dirent **entries = NULL;
    size_t found = 0;
    if (depth > SOURCE_DEPTH_MAX) {
        GATHERING_FAIL(
            g, "%s: Directories are nested more than %d deep. Look for a symlink loop.",
            folder, (int)SOURCE_DEPTH_MAX);
        return 0;
    }
    int count = scandir(folder, &entries, is_not_hidden, alphasort);
    if (count < 0) {
        GATHERING_FAIL(g, "%s: %s", folder, mu_strerror(-errno));
    }
    for (int i = 0; i < count; i++) {
        struct stat st;
        bool is_wanted = has_definition_ending(entries[i]->d_name);
        mu_auto_free char *path =
            mu_xasprintf("%s%s%s", folder, folder[strlen(folder) - 1] == '/' ? "" : "/",
                         entries[i]->d_name);
        free(entries[i]);
        if (g->has_failed) {
            continue;
        }
        if (stat(path, &st) < 0) {
            if (is_wanted || errno != ENOENT) {
                GATHERING_FAIL(g, "%s: %s", path, mu_strerror(-errno));
            }
        } else if (S_ISDIR(st.st_mode)) {
            found += add_folder(g, path, depth + 1);
        } else if (is_wanted && !S_ISREG(st.st_mode)) {
            GATHERING_FAIL(g, "%s: This is not a regular file.", path);
        } else if (is_wanted && g->out->files.count == SOURCE_FILES_MAX) {
            GATHERING_FAIL(
                g, "%s: There are more than 10,000 files. Name a smaller directory.",
                folder);
        } else if (is_wanted) {
            add_source(g, path, &st, true);
            found++;
        }
    }
    free(entries);
    return found;
}

static void add_argument(struct gathering *g, const char *path)
{
    struct stat st = {0}; /* no file has this inode */
    if (strcmp(path, "-") != 0 && stat(path, &st) < 0) {
        GATHERING_FAIL(g, "%s: %s", path, mu_strerror(-errno));
    } else if (!S_ISDIR(st.st_mode)) {
        add_source(g, path, &st, false);
    } else if (add_folder(g, path, 0) == 0 && !g->has_failed) {
        GATHERING_FAIL(
            g, "%s: The directory has no file that ends in .yaml, .yml or .json.", path);
    }
}

/* ---- files[].from ---- */

/* `json` is the entry of `files` that has the member `from`, or NULL. */
typedef void (*from_cb)(struct gathering *g, const struct cli_node *from, json_t *json);

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void
visit_from(struct gathering *g, const struct cli_node *node, json_t *json, from_cb cb)
{
    static const char *const lists[] = {"files",  "apps",       "pods",
                                        "groups", "containers", "jobs"};
    const struct cli_node *run = cli_node_get(node, "run");
    if (run != NULL) {
        visit_from(g, run, json_object_get(json, "run"), cb);
    }
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        const struct cli_node *list = cli_node_get(node, lists[i]);
        for (size_t k = 0; list != NULL && list->kind == CLI_NODE_LIST && k < list->count;
             k++) {
            json_t *element = json_array_get(json_object_get(json, lists[i]), k);
            const struct cli_node *from = cli_node_get(&list->children[k], "from");
            if (i > 0) {
                visit_from(g, &list->children[k], element, cb);
            } else if (from != NULL) {
                cb(g, from, element);
            }
        }
    }
}

static char *path_of_from(const struct gathering *g, const struct cli_node *from)
{
    const char *own = g->file->path, *slash = strrchr(own, '/'), *name = from->text;
    int len = slash == NULL || name[0] == '/' ? 0 : (int)(slash + 1 - own);
    return mu_xasprintf(
        "%.*s%s", len, own,
        name + (strncmp(name, "./", 2) == 0 ? strspn(name + 1, "/") + 1 : 0));
}

static void mark_included(struct gathering *g, const struct cli_node *from, json_t *json)
{
    struct stat st;
    mu_auto_free char *path = path_of_from(g, from);
    struct cli_source_file *f = stat(path, &st) == 0 ? find_source(g->out, &st) : NULL;
    (void)json;
    if (f != NULL && f != g->file) {
        f->is_included = true;
    }
}

static void include_file(struct gathering *g, const struct cli_node *from, json_t *json)
{
    MU_AUTO_BUF(bytes, INCLUDED_BYTES_MAX);
    MU_AUTO_BUF(encoded, 2 * INCLUDED_BYTES_MAX);
    struct stat st;
    mu_auto_free char *path = path_of_from(g, from);
    if (from->kind != CLI_NODE_SCALAR || from->text[0] == '\0') {
        GATHERING_FAIL(g, CLI_PLACE ": 'from' must be the path of a file.",
                       CLI_PLACE_OF(from->key_place));
        return;
    }
    if (json_object_get(json, "text") != NULL ||
        json_object_get(json, "base64") != NULL ||
        json_object_get(json, "secret") != NULL) {
        GATHERING_FAIL(g,
                       CLI_PLACE
                       ": A file has only one of 'from', 'text', 'base64' and 'secret'.",
                       CLI_PLACE_OF(from->key_place));
        return;
    }
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
        GATHERING_FAIL(
            g,
            CLI_PLACE
            ": %s is not a regular file. Name each file in an entry of its own.",
            CLI_PLACE_OF(from->place), path);
        return;
    }
    if (g->included_bytes > SOURCE_BYTES_MAX) {
        return; /* the error is printed */
    }
    int rc = cli_read_bytes(path, &bytes);
    g->included_bytes += bytes.len;
    if (rc == -EFBIG || g->included_bytes > SOURCE_BYTES_MAX) {
        GATHERING_FAIL(g,
                       CLI_PLACE ": With %s, the files are too large. Those of an app "
                                 "may have 512 KiB. Use 'fetch' for larger ones.",
                       CLI_PLACE_OF(from->place), path);
    } else if (rc < 0) {
        GATHERING_FAIL(g, CLI_PLACE ": Cannot read %s: %s", CLI_PLACE_OF(from->place),
                       path, mu_strerror(rc));
    } else if (strlen(mu_buf_str(&bytes)) == bytes.len &&
               mu_utf8_is_valid(mu_buf_str(&bytes), bytes.len)) {
        (void)json_object_set_new(json, "text", json_string(mu_buf_str(&bytes)));
    } else {
        base64_append(&encoded, bytes.data, bytes.len, BASE64_PADDED);
        (void)json_object_set_new(json, "base64", json_string(mu_buf_str(&encoded)));
    }
    (void)json_object_del(json, "from");
}

/* ---- definitions ---- */

typedef void (*definition_cb)(struct gathering *g, const struct cli_node *node);

/* A document is a definition, a list of them, or {"app": ...} as GET /v2/apps/ID has it.
 */
static void
visit_definitions(struct gathering *g, const struct cli_source_file *f, definition_cb cb)
{
    g->file = f;
    for (size_t i = 0; i < f->documents.count; i++) {
        const struct cli_node *d = &f->documents.v[i], *app = cli_node_get(d, "app");
        bool is_list = d->kind == CLI_NODE_LIST && d->count > 0;
        for (size_t k = 0; k < (is_list ? d->count : 1); k++) {
            cb(g, is_list ? &d->children[k] : app != NULL && d->count == 1 ? app : d);
        }
    }
}

static void mark_all_included(struct gathering *g, const struct cli_node *node)
{
    visit_from(g, node, NULL, mark_included);
}

/* A template that has failed leaves "apps:" with nothing behind it. */
/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void refuse_missing_lists(struct gathering *g, const struct cli_node *group)
{
    for (size_t i = 0; group->kind == CLI_NODE_MAP && i < group->count; i++) {
        const struct cli_node *list = &group->children[i];
        bool has_groups = strcmp(list->key, "groups") == 0;
        if (list->kind == CLI_NODE_NULL &&
            (has_groups || strcmp(list->key, "apps") == 0 ||
             strcmp(list->key, "pods") == 0 || strcmp(list->key, "jobs") == 0)) {
            GATHERING_FAIL(
                g,
                CLI_PLACE
                ": '%s' has no value. To let --prune delete them all, write '%s: []'.",
                CLI_PLACE_OF(list->key_place), list->key, list->key);
        }
        for (size_t k = 0; has_groups && k < list->count; k++) {
            refuse_missing_lists(g, &list->children[k]);
        }
    }
}

static void add_definition(struct gathering *g, const struct cli_node *node)
{
    /* An export of the root group may lack the id. */
    if (cli_node_get(node, "id") == NULL && cli_node_get(node, "apps") == NULL &&
        cli_node_get(node, "pods") == NULL && cli_node_get(node, "groups") == NULL &&
        cli_node_get(node, "jobs") == NULL) {
        GATHERING_FAIL(g,
                       CLI_PLACE
                       ": This is not an app, pod, job or group, because it has no 'id'.",
                       CLI_PLACE_OF(node->place));
        return;
    }
    if (cli_has(&g->s->args, CLI_PRUNE)) {
        refuse_missing_lists(g, node);
    }
    json_t *json = cli_node_json(node);
    visit_from(g, node, json, include_file);
    if (!cli_members_find(g->s, g->file->path, json, g->wishes)) {
        g->has_failed = true;
    }
    cli_job_list_take(&g->out->jobs, json, node);
    if (!cli_is_job(json)) {
        (void)json_array_append(g->out->definitions, json);
        MU_VEC_PUSH(&g->out->nodes, node);
    }
    json_decref(json);
}

static int add_stack(struct gathering *g, const char *const *paths, size_t count)
{
    const struct cli_arguments *args = &g->s->args;
    if (count == 0 && g->s->wishes == NULL) {
        if (cli_has(args, CLI_PREVIEW_EXPIRES) || cli_has(args, CLI_PREVIEW_KEEP)) {
            cli_error(
                g->s,
                "--expires and --preview-keep are for Compose files, and -f names none.");
            return CLI_USAGE;
        }
        if (cli_has(args, CLI_NAME) || cli_has(args, CLI_ENV_FILE) ||
            cli_has(args, CLI_PROFILE) || cli_has(args, CLI_NETWORK) ||
            cli_has(args, CLI_MOVED_PORT) || cli_has(args, CLI_DROP_DEFAULTS)) {
            cli_error(g->s, "--name, --env-file, --profile, --port, --drop-kept-defaults "
                            "and --network are for Compose files, and -f names none.");
            return CLI_USAGE;
        }
        return CLI_DONE;
    }
    int status = cli_compose_read(g->s, paths, count, &g->out->images, g->out->inputs,
                                  g->out->restarting, &g->out->stack);
    if (status == CLI_DONE) {
        cli_job_list_take(&g->out->jobs, g->out->stack.group, NULL);
        (void)json_array_append(g->out->definitions, g->out->stack.group);
        MU_VEC_PUSH(&g->out->nodes, NULL);
    }
    return status;
}

static int
gather_definitions(struct cli_session *s, struct cli_sources *out, bool has_failed)
{
    json_auto_t *wishes = json_array();
    struct gathering g = {.s = s, .out = out, .wishes = wishes, .has_failed = has_failed};
    MU_VEC(const char *) stack = {0};
    out->definitions = json_array();
    cli_job_list_init(&out->jobs);
    for (size_t i = 0; i < out->files.count; i++) {
        visit_definitions(&g, out->files.v[i], mark_all_included);
    }
    for (size_t i = 0; i < out->files.count; i++) {
        const struct cli_source_file *f = out->files.v[i];
        if (f->is_included && f->is_in_folder) {
            continue;
        }
        if (f->error != NULL) {
            GATHERING_FAIL(&g, "%s", f->error);
        } else if (f->is_compose) {
            MU_VEC_PUSH(&stack, f->path);
        } else {
            visit_definitions(&g, f, add_definition);
        }
    }
    for (size_t i = 0; s->wishes != NULL && i < s->args.values.count; i++) {
        if (s->args.values.v[i].option == CLI_SOURCE) {
            MU_VEC_PUSH(&stack, s->args.values.v[i].text);
        }
    }
    int status = g.has_failed ? CLI_FAILED : add_stack(&g, stack.v, stack.count);
    MU_VEC_RELEASE(&stack);
    status = status != CLI_DONE ? status : cli_members_fill(s, &out->images, wishes);
    /* Files that have only jobs say nothing about any app. */
    if (json_array_size(out->definitions) == 0 && out->jobs.nodes.count > 0) {
        (void)json_array_append_new(out->definitions, json_pack("{s:[]}", "groups"));
    }
    return status;
}

static int refuse_no_source(struct cli_session *s)
{
    const char *verb = s->command->name, *file = cli_compose_file_here();
    cli_error(s, "muster %s needs -f FILE or -f DIRECTORY.", verb);
    if (file != NULL) {
        cli_hint(s, "Did you mean 'muster compose up %s', or 'muster %s -f %s'?",
                 s->mode == CLI_MODE_COMPARE ? "--dry-run" : "-d", verb, file);
    }
    return CLI_USAGE;
}

static void note_skipped_override(struct cli_session *s, const char *path)
{
    const char *dot = strrchr(path, '.');
    for (int i = 0; dot != NULL && i < 2; i++) {
        mu_auto_free char *other = mu_xasprintf("%.*s.override.%s", (int)(dot - path),
                                                path, i == 0 ? "yml" : "yaml");
        if (access(other, F_OK) == 0) {
            cli_hint(s,
                     "Note: %s is not read. Name it with another -f, or use 'muster "
                     "compose up'.",
                     other);
        }
    }
}

int cli_sources_read(struct cli_session *s, struct cli_sources *out)
{
    struct gathering g = {.s = s, .out = out};
    if (s->wishes != NULL) {
        *out = (struct cli_sources){.inputs = json_incref(s->wishes->inputs)};
        return gather_definitions(s, out, false);
    }
    if (!cli_has(&s->args, CLI_SOURCE)) {
        return refuse_no_source(s);
    }
    *out = (struct cli_sources){.inputs = json_object()};
    for (size_t i = 0; i < s->args.values.count; i++) {
        if (s->args.values.v[i].option == CLI_SOURCE) {
            add_argument(&g, s->args.values.v[i].text);
        }
    }
    if (out->files.count == 1 && out->files.v[0]->is_compose) {
        note_skipped_override(s, out->files.v[0]->path);
    }
    return gather_definitions(s, out, g.has_failed);
}

static void forget_definitions(struct cli_sources *all)
{
    MU_VEC_RELEASE(&all->nodes);
    cli_job_list_release(&all->jobs);
    cli_stack_release(&all->stack);
    json_decref(all->definitions);
}

int cli_sources_renew(struct cli_session *s, struct cli_sources *all)
{
    forget_definitions(all);
    /* The masters may have got or dropped images meanwhile. */
    json_decref(mu_steal(&all->images.cluster));
    (void)json_array_clear(all->images.unsent); /* it may be absent */
    return gather_definitions(s, all, false);
}

void cli_sources_release(struct cli_sources *all)
{
    for (size_t i = 0; i < all->files.count; i++) {
        cli_documents_release(&all->files.v[i]->documents);
        free(all->files.v[i]->path);
        free(all->files.v[i]->error);
        free(all->files.v[i]);
    }
    MU_VEC_RELEASE(&all->files);
    forget_definitions(all);
    cli_images_release(&all->images);
    json_decref(all->inputs);
}
