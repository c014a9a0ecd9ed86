/* See copy.h. */
#include "cli/volumes/copy.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "apps/local_volume.h"
#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "cli/volumes/downloads.h"
#include "cli/volumes/ends.h"
#include "cli/volumes/selection.h"
#include "containers/database_logs.h"

struct volume_copy {
    struct cli_session *s;
    struct cli_end local, remote, *from, *to;
    const char *source, *target; /* paths in `from` and `to` */
    bool replaces;
    struct cli_entries all; /* the source first, and each directory before its entries */
};

static bool names_volume(const char *word)
{
    return word[0] != '.' && strchr(word, ':') != NULL;
}

static bool
is_wanted_copy(const struct volume_copy *c, const json_t *row, const char *instance)
{
    const char *node = cli_value(&c->s->args, CLI_ON_NODE);
    return cli_is_volume(row, cli_text(row, "app"), cli_text(row, "path")) &&
           (instance == NULL || cli_is(row, "instance", instance)) &&
           (node == NULL || cli_is(row, "host", node) || cli_is(row, "node", node));
}

/* `word` is APP:VOLUME[/PATH]. APP may be an instance. */
static int choose_volume(struct volume_copy *c,
                         const json_t *rows,
                         const char *word,
                         const char **out_path)
{
    mu_auto_free char *scope = mu_xstrndup(word, strcspn(word, ":"));
    const json_t *row = scope[0] != '\0' ? cli_find(rows, "instance", scope) : NULL;
    const char *instance = row != NULL ? scope : NULL;
    mu_auto_free char *named = mu_xasprintf(
        "%s%s", row != NULL ? cli_text(row, "app") : scope, word + strlen(scope));
    CLI_AUTO_SELECTION selection = {0};
    int status = cli_selection_read(c->s, named, rows, &selection);
    if (status != CLI_DONE) {
        return status;
    }
    size_t i, count = 0;
    bool is_mounted = json_object_size(selection.owners) > 0;
    json_array_foreach (rows, i, row) {
        if (is_wanted_copy(c, row, instance) && cli_selection_has_row(&selection, row) &&
            !(is_mounted && cli_is(row, "state", "dropped"))) {
            c->remote.volume = row;
            count++;
        }
    }
    if (count == 0) {
        cli_error(c->s, "%s has no volume '%s'. See 'muster volume list'.", selection.id,
                  selection.name);
        return CLI_NOT_FOUND;
    }
    if (count > 1) {
        cli_error(c->s, "Several instances of %s have the volume '%s'.", selection.id,
                  selection.name);
        cli_hint(c->s, "Add --node, or write an instance's id in the place of the app.");
        return CLI_USAGE;
    }
    const char *volume = cli_text(c->remote.volume, "path");
    mu_auto_free char *path = cli_path_in_volume(volume, selection.name, selection.path);
    const char *rest = path + strlen(volume);
    *out_path = mu_arena_strdup(&c->remote.arena, rest + (rest[0] == '/'));
    return CLI_DONE;
}

static void say_how_to_stop(const struct volume_copy *c)
{
    json_auto_t *answer = NULL;
    const char *owner = cli_text(c->remote.volume, "app");
    size_t i, k;
    const json_t *app, *borrow;
    (void)cli_get(c->s, "/v2/apps?embed=apps.muster", &answer);
    cli_hint(c->s, "Stop the volume's users, wait for their jobs, and copy again:");
    json_array_foreach (json_object_get(answer, "apps"), i, app) {
        bool uses =
            cli_is(app, "id", owner) && !json_is_true(json_object_get(app, "holdsOnly"));
        json_array_foreach (json_object_get(app, "borrows"), k, borrow) {
            uses |= cli_is(borrow, "app", owner) &&
                    cli_is(borrow, "volume", cli_text(c->remote.volume, "path"));
        }
        const char *id = cli_text(app, "id"),
                   *service = cli_text(cli_description(app), "service");
        if (!uses || cli_integer(app, "instances") == 0) {
            continue;
        }
        if (service[0] != '\0' && strrchr(id, '/') > id) {
            cli_hint(c->s, "  muster compose -p %.*s stop %s",
                     (int)(strrchr(id, '/') - id - 1), id + 1, service);
        } else {
            cli_hint(c->s, "  muster app scale %s 0", id);
        }
    }
}

/* Beside a file, a download has only its log, whose name extends that of the file. */
static int find_logs(struct volume_copy *c)
{
    struct cli_entries beside = {0};
    const char *slash = strrchr(c->source, '/');
    mu_auto_free char *above =
        mu_xstrndup(c->source, slash != NULL ? slash - c->source : 0);
    int status = cli_end_list(c->from, above, &beside);
    for (size_t i = 0; i < beside.count; i++) {
        const struct vf_entry *e = &beside.v[i];
        if (e->kind == VF_FILE && strcmp(e->path, c->source) > 0 &&
            strncmp(e->path, c->source, strlen(c->source)) == 0) {
            cli_hint(c->s, "Note: The log '%s' is copied too. Keep it beside the file.",
                     e->path);
            MU_VEC_PUSH(&c->all, *e);
        }
    }
    MU_VEC_RELEASE(&beside);
    return status;
}

static int find_files(struct volume_copy *c)
{
    const struct vf_entry top = {.kind = VF_STAT, .path = c->source, .size = 1};
    int status = cli_end_ask(c->from, &top, &c->all);
    for (size_t i = 0; status == CLI_DONE && i < c->all.count; i++) {
        if (c->all.v[i].kind == VF_DIRECTORY) {
            status = cli_end_list(c->from, c->all.v[i].path, &c->all);
        }
    }
    if (status == CLI_DONE && c->all.v->kind == VF_OTHER) {
        cli_error(c->s, "There is no file or directory '%s'.", c->s->args.words.v[0]);
        return CLI_NOT_FOUND;
    }
    if (status == CLI_DONE && c->replaces && (c->all.count == 1 || *c->target != '\0')) {
        cli_error(c->s, "--replace needs a directory with files, and a whole volume.");
        return CLI_USAGE;
    }
    if (status == CLI_DONE && c->all.v->kind != VF_DIRECTORY && *c->target == '\0') {
        const char *slash = strrchr(c->source, '/');
        c->target = slash != NULL ? slash + 1 : c->source;
    }
    bool may_have_log =
        status == CLI_DONE && c->from->download != NULL && c->all.v->kind == VF_FILE;
    return may_have_log ? find_logs(c) : status;
}

static const char *target_of(struct volume_copy *c, const struct vf_entry *e)
{
    const char *rest = e->path + strnlen(e->path, strlen(c->source));
    return c->all.v->kind == VF_DIRECTORY
               ? cli_end_join(c->to, c->target, rest + (*rest == '/'))
               : mu_arena_printf(&c->to->arena, "%s%s", c->target, rest);
}

static bool is_log_of_copy(const struct cli_entries *targets, const struct vf_entry *e)
{
    static const char *const suffixes[] = PLUG_DATABASE_LOG_SUFFIXES;
    bool is = false;
    size_t len = strlen(e->path);
    for (size_t i = 0; i < MU_COUNT_OF(suffixes); i++) {
        size_t suffix_len = strlen(suffixes[i]);
        if (len > suffix_len && strcmp(e->path + len - suffix_len, suffixes[i]) == 0) {
            mu_auto_free char *database = mu_xstrndup(e->path, len - suffix_len);
            const struct vf_entry *copy = cli_entries_find(targets, database);
            is |= copy != NULL && copy->kind == VF_FILE;
        }
    }
    return is && e->kind == VF_FILE && e->size > 0 &&
           cli_entries_find(targets, e->path) == NULL;
}

/* A database applies the log that it finds beside its file, even that of another one. */
static int refuse_foreign_log(struct volume_copy *c)
{
    struct cli_entries targets = {0}, there = {0};
    for (size_t i = 0; i < c->all.count; i++) {
        MU_VEC_PUSH(&targets, ((struct vf_entry){.kind = c->all.v[i].kind,
                                                 .path = target_of(c, &c->all.v[i])}));
    }
    cli_entries_sort(&targets);
    int status = cli_end_list(c->to, "", &there);
    for (size_t i = 0; status == CLI_DONE && i < there.count; i++) {
        const struct vf_entry e = there.v[i];
        if (e.kind == VF_DIRECTORY && (cli_is_below(c->target, e.path) ||
                                       cli_entries_find(&targets, e.path) != NULL)) {
            status = cli_end_list(c->to, e.path, &there);
        } else if (is_log_of_copy(&targets, &e)) {
            cli_error(c->s,
                      "Nothing is copied, because the volume has the log '%s' of another "
                      "database, which would damage the copy.",
                      e.path);
            cli_hint(c->s, "To replace a whole volume, add --replace. Otherwise copy an "
                           "empty file over that log first, which discards its changes.");
            status = CLI_CONFLICT;
        }
    }
    MU_VEC_RELEASE(&targets);
    MU_VEC_RELEASE(&there);
    return status;
}

static int finish_copy(struct volume_copy *c, size_t first)
{
    /* The old content goes only when the new one is complete. */
    if (c->replaces && cli_end_flush(c->to) == CLI_DONE) {
        const struct vf_entry swap = {.kind = VF_SWAP, .path = c->target};
        c->target = "";
        if (cli_end_order(c->to, &swap) != CLI_DONE || cli_end_flush(c->to) != CLI_DONE) {
            cli_hint(c->s, "The volume may be incomplete. Repeat the command before you "
                           "start its app.");
        }
    }
    /* Directories had to be writable until now. */
    for (size_t i = c->all.count; i-- > first;) {
        struct vf_entry e = c->all.v[i];
        if (e.kind == VF_DIRECTORY && (i == 0 || (e.mode & S_IRWXU) != S_IRWXU)) {
            e.path = target_of(c, &e);
            (void)cli_end_order(c->to, &e);
        }
    }
    return cli_end_flush(c->to);
}

static int copy_files(struct volume_copy *c)
{
    char amount[CLI_AMOUNT_TEXT];
    size_t files = 0;
    double bytes = 0;
    /* A merge leaves the owner and mode of a volume that has files. */
    struct cli_entries there = {0};
    int status = cli_end_list(c->to, "", &there);
    size_t first = there.count > 0 && !c->replaces && *c->target == '\0';
    MU_VEC_RELEASE(&there);
    c->target = c->replaces ? cli_end_part(c->to) : c->target;
    status = status != CLI_DONE ? status : cli_end_tidy(c->to);
    for (size_t i = first; status == CLI_DONE && i < c->all.count; i++) {
        struct vf_entry e = c->all.v[i];
        if (e.kind == VF_OTHER) {
            cli_hint(c->s, "'%s' is a socket, pipe or device, and is left out.", e.path);
            continue;
        }
        files += e.kind != VF_DIRECTORY;
        bytes += e.kind == VF_FILE ? (double)e.size : 0;
        e.mode |= e.kind == VF_DIRECTORY ? S_IRWXU : 0;
        e.path = target_of(c, &e);
        if (c->s->err.is_terminal) {
            cli_screen_status(&c->s->err, mu_arena_printf(&c->to->arena, "%zu of %zu", i,
                                                          c->all.count));
        }
        status = cli_end_copy(c->from, c->all.v[i].path, c->to, e);
    }
    status = status != CLI_DONE ? status : finish_copy(c, first);
    if (c->s->err.is_terminal) {
        cli_screen_status(&c->s->err, "");
    }
    if (status == CLI_DONE && c->s->wants_json) {
        cli_print_json(c->s, json_pack("{sIsI}", "files", (json_int_t)files, "bytes",
                                       (json_int_t)bytes));
    } else if (status == CLI_DONE) {
        cli_say(c->s, "Copied %zu file%s, %s.", files, files == 1 ? "" : "s",
                cli_format_bytes(bytes, amount));
    }
    return status;
}

static int make_destination(struct cli_session *s, const char *word)
{
    if (mkdir(word, 0700) < 0 && (errno != EEXIST || !plug_is_empty_directory(word))) {
        cli_error(s, "'%s' must be a new or empty directory, in a directory that exists.",
                  word);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

static int open_local(struct volume_copy *c, const char *word, const char *inner)
{
    bool is_source = c->from == &c->local;
    if (!is_source && make_destination(c->s, word) != CLI_DONE) {
        return CLI_FAILED;
    }
    struct stat st;
    mu_auto_free char *real = realpath(word, NULL);
    if (real == NULL || stat(real, &st) < 0) {
        cli_error(c->s, "Cannot read '%s': %s.", word, mu_strerror(-errno));
        return CLI_NOT_FOUND;
    }
    char *folder = mu_arena_strdup(&c->local.arena, real), *slash = strrchr(folder, '/');
    c->source = !is_source ? inner : S_ISDIR(st.st_mode) ? "" : slash + 1;
    c->target = is_source ? inner : "";
    if (!S_ISDIR(st.st_mode)) {
        *slash = '\0';
    }
    c->local.folder = folder[0] != '\0' ? folder : "/";
    return CLI_DONE;
}

static int open_ends(struct volume_copy *c, const json_t *rows)
{
    bool is_in = c->to == &c->remote;
    const char *inner = NULL, *remote = c->s->args.words.v[is_in],
               *local = c->s->args.words.v[!is_in];
    int status;
    if (cli_has(&c->s->args, CLI_FROM_BACKUP)) {
        /* A download can take long, so a wrong destination must fail first. */
        status = make_destination(c->s, local);
        status = status != CLI_DONE ? status
                                    : cli_download_open(&c->remote, rows, remote, &inner);
    } else {
        status = choose_volume(c, rows, remote, &inner);
    }
    c->remote.shelved = cli_has(&c->s->args, CLI_REPLACED_FILES) ? "replaced=1" : NULL;
    /* A copy out is allowed while the volume is used, so it only warns. */
    c->remote.must_be_idle = true;
    c->remote.only_warns = !is_in;
    return status != CLI_DONE ? status : open_local(c, local, inner);
}

int cli_volume_copy(struct cli_session *s)
{
    const char *first = s->args.words.v[0], *second = s->args.words.v[1];
    bool is_in = names_volume(second);
    struct volume_copy c = {.s = s,
                            .local = {.s = s},
                            .remote = {.s = s},
                            .from = is_in ? &c.local : &c.remote,
                            .to = is_in ? &c.remote : &c.local,
                            .replaces = cli_has(&s->args, CLI_REPLACE_CONTENT)};
    if (is_in == names_volume(first) || (c.replaces && !is_in)) {
        cli_error(s, "%s",
                  is_in == names_volume(first)
                      ? "Name one local path and one PROJECT:VOLUME. A local path with a "
                        "colon must begin with a dot."
                      : "--replace is only for a copy into a volume.");
        return CLI_USAGE;
    }
    if (cli_has(&s->args, CLI_FROM_BACKUP) && (is_in || cli_has(&s->args, CLI_ON_NODE))) {
        cli_error(
            s,
            "--backup copies from a backup to a local directory, and takes no --node.");
        return CLI_USAGE;
    }
    if (cli_has(&s->args, CLI_REPLACED_FILES) &&
        (is_in || cli_has(&s->args, CLI_FROM_BACKUP))) {
        cli_error(s, "--replaced copies from a volume to a local directory, and takes no "
                     "--backup.");
        return CLI_USAGE;
    }
    json_auto_t *answer = NULL;
    int status = cli_get(s, "/muster/volumes", &answer);
    status =
        status != CLI_DONE ? status : open_ends(&c, json_object_get(answer, "volumes"));
    status = status != CLI_DONE ? status : find_files(&c);
    if (status == CLI_DONE && is_in && !c.replaces) {
        status = refuse_foreign_log(&c);
    }
    status = status != CLI_DONE ? status : copy_files(&c);
    if (c.remote.is_in_use) {
        say_how_to_stop(&c);
    } else if (status == CLI_DONE && c.to->has_lost_owners) {
        cli_hint(s, "Warning: Some files have not kept their owners. That needs root %s.",
                 is_in ? "on the agent" : "on this machine");
    }
    MU_VEC_RELEASE(&c.all);
    cli_download_close(&c.remote);
    cli_end_release(&c.local);
    cli_end_release(&c.remote);
    return status;
}
