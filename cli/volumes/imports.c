/* See imports.h. */
#include "cli/volumes/imports.h"

#include <poll.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "cli/volumes/committed.h"
#include "cli/volumes/scan.h"

/* The agent must hash the files of one request within a minute. */
enum { HASHED_FILES_MAX = 256, HASHED_BYTES_MAX = 256 << 20 };
enum { REPLACE_TRIES = 300, REPLACE_PAUSE_MS = 200 };

/* ---- the sources ---- */

/* The path in the volume of a path of the source's end. The end owns the result. */
static const char *path_in_volume(struct cli_import_source *source, const char *path)
{
    bool is_file = source->all.v->kind != VF_DIRECTORY;
    return cli_end_join(&source->end, source->below, is_file ? "" : path);
}

static void
list_directory(struct cli_import *m, struct cli_import_source *source, const char *path)
{
    struct cli_entries found = {0};
    (void)cli_end_list(&source->end, path, &found); /* the end keeps a failure */
    for (size_t i = 0; i < found.count; i++) {
        const struct vf_entry *e = &found.v[i];
        const char *name = e->path + strlen(path) + (path[0] != '\0');
        if (e->kind == VF_OTHER) {
            cli_hint(m->volume.s,
                     "Note: %s/%s is a socket, pipe or device, and is left out.",
                     source->path, e->path);
        } else if (!source->is_bind || path[0] != '\0' || strcmp(name, ".git") != 0) {
            MU_VEC_PUSH(&source->all, *e);
        }
    }
    MU_VEC_RELEASE(&found);
}

static int list_base(struct cli_import *m, struct cli_import_source *source)
{
    size_t first = m->base.count;
    source->is_in_repository = cli_committed_has_repository(&source->end);
    int status = cli_committed_list(&source->end, source->all.v->path, &m->base);
    for (size_t i = first; i < m->base.count; i++) {
        m->base.v[i].path = path_in_volume(source, m->base.v[i].path);
    }
    return status;
}

static int list_source(struct cli_import *m, struct cli_import_source *source)
{
    struct stat st;
    struct cli_end *e = &source->end;
    struct vf_entry top = {.kind = VF_STAT, .path = "", .size = 1};
    *e = (struct cli_end){.s = m->volume.s, .folder = source->path};
    if (stat(source->path, &st) == 0 && !S_ISDIR(st.st_mode)) {
        top.path = strrchr(source->path, '/') + 1;
        size_t len = (size_t)(top.path - source->path) - 1;
        e->folder = len > 0 ? mu_arena_memdup(&e->arena, source->path, len) : "/";
    }
    (void)cli_end_ask(e, &top, &source->all);
    for (size_t i = 0; e->status == CLI_DONE && i < source->all.count; i++) {
        const struct vf_entry one = source->all.v[i];
        if (one.kind != VF_DIRECTORY) {
            m->file_count++;
            m->bytes += one.kind == VF_FILE ? one.size : 0;
        } else {
            list_directory(m, source, one.path);
        }
    }
    return e->status == CLI_DONE && source->is_bind ? list_base(m, source) : e->status;
}

int cli_import_list(struct cli_import *m)
{
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < m->sources.count; i++) {
        status = list_source(m, &m->sources.v[i]);
    }
    cli_entries_sort(&m->base);
    return status;
}

/* ---- the upload ---- */

static void show_amount(struct cli_import *m, const char *doing, int64_t bytes)
{
    char done[CLI_AMOUNT_TEXT], all[CLI_AMOUNT_TEXT];
    mu_auto_free char *text = mu_xasprintf(
        "%s: %s %s of %s", m->name, doing,
        cli_format_bytes((double)(bytes < m->bytes ? bytes : m->bytes), done),
        cli_format_bytes((double)m->bytes, all));
    cli_status_line_show(&m->progress, text);
}

/* This runs before each request, so one large file shows progress too. */
static int on_upload_request(void *arg)
{
    struct cli_import *m = arg;
    show_amount(m, "copied", m->sent_bytes);
    m->sent_bytes += (int64_t)m->volume.orders.len;
    return CLI_DONE;
}

static const char *
path_in_part(struct cli_import *m, struct cli_import_source *source, const char *path)
{
    return cli_end_join(&m->volume, m->part, path_in_volume(source, path));
}

static int upload_source(struct cli_import *m, struct cli_import_source *source)
{
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < source->all.count; i++) {
        struct vf_entry e = source->all.v[i];
        e.path = path_in_part(m, source, e.path);
        e.mode |= e.kind == VF_DIRECTORY ? S_IRWXU : 0;
        status = cli_end_copy(&source->end, source->all.v[i].path, &m->volume, e);
    }
    /* An agent that is not root could not have filled these directories. */
    for (size_t i = source->all.count; status == CLI_DONE && i-- > 0;) {
        struct vf_entry e = source->all.v[i];
        if (e.kind == VF_DIRECTORY && (e.mode & S_IRWXU) != S_IRWXU) {
            e.path = path_in_part(m, source, e.path);
            status = cli_end_order(&m->volume, &e);
        }
    }
    return status != CLI_DONE ? status : cli_end_flush(&m->volume);
}

/* A writable mount inside a listed path has the service's files. A list that names the
 * whole volume tells no code from data, so a deploy must not get to delete those. */
static bool is_listed_path(const json_t *folder, const char *path)
{
    mu_auto_free char *above = mu_xstrdup(path);
    for (char *end = above + strlen(above); end != NULL; end = strrchr(above, '/')) {
        *end = '\0';
        if (json_object_get(json_object_get(folder, "listed"), above) != NULL) {
            return !cli_scan_skips(folder, path);
        }
        if (json_object_get(json_object_get(folder, "writable"), above) != NULL) {
            return false;
        }
    }
    return false;
}

/* Record a dependency as a deploy from the source would. That needs git. */
static void note_listed(struct cli_import *m,
                        struct cli_import_source *source,
                        const struct vf_entry *e)
{
    const char *path = path_in_volume(source, e->path);
    if (!source->is_in_repository || !is_listed_path(m->folder, path)) {
        return;
    }
    struct vf_entry *tracked = cli_entries_find(&m->base, path);
    if (tracked != NULL) {
        tracked->is_listed = true;
        return;
    }
    struct vf_entry line = cli_committed_entry(e, path);
    line.is_listed = line.is_extra = true;
    MU_VEC_PUSH(&m->listed, line);
}

/* Send the queued VF_STAT orders of both ends, and compare the answers. */
static int compare_hashes(struct cli_import *m, struct cli_import_source *source)
{
    struct cli_entries here = {0}, there = {0};
    int status = cli_end_collect(&source->end, &here);
    status = status != CLI_DONE ? status : cli_end_collect(&m->volume, &there);
    for (size_t i = 0; status == CLI_DONE && i < here.count; i++) {
        if (i >= there.count || strcmp(here.v[i].hash, there.v[i].hash) != 0) {
            cli_status_line_clear(&m->progress);
            cli_error(m->volume.s,
                      "The copy of '%s' in %s differs from the original. Stop all "
                      "processes that write to it.",
                      here.v[i].path, source->end.folder);
            status = CLI_CONFLICT;
        }
        note_listed(m, source, &here.v[i]);
    }
    MU_VEC_RELEASE(&here);
    MU_VEC_RELEASE(&there);
    return status;
}

static int
verify_source(struct cli_import *m, struct cli_import_source *source, int64_t *io_bytes)
{
    int status = CLI_DONE;
    int64_t queued_bytes = 0;
    for (size_t i = 0; status == CLI_DONE && i < source->all.count; i++) {
        const struct vf_entry *e = &source->all.v[i];
        struct vf_entry look = {.kind = VF_STAT, .path = e->path};
        cli_end_queue(&source->end, &look);
        look.path = path_in_part(m, source, e->path);
        cli_end_queue(&m->volume, &look);
        queued_bytes += e->kind == VF_FILE ? e->size : 0;
        if (m->volume.order_count == HASHED_FILES_MAX ||
            queued_bytes >= HASHED_BYTES_MAX || i + 1 == source->all.count) {
            show_amount(m, "verified", *io_bytes);
            status = compare_hashes(m, source);
            *io_bytes += queued_bytes;
            queued_bytes = 0;
        }
    }
    return status;
}

/* The record lies in the part, so one rename brings the files and their base. */
static int write_base(struct cli_import *m)
{
    MU_AUTO_BUF(bytes, VF_ANSWER_MAX);
    cli_entries_sort(&m->listed);
    for (size_t i = 0; i < m->base.count; i++) {
        vf_encode(&m->base.v[i], &bytes);
    }
    for (size_t i = 0; i < m->listed.count; i++) {
        vf_encode(&m->listed.v[i], &bytes);
    }
    const struct vf_entry file = {.kind = VF_FILE,
                                  .mode = 0600,
                                  .uid = -1,
                                  .gid = -1,
                                  .path = cli_end_join(&m->volume, m->part, CLI_SENT)};
    if (bytes.len > 0) {
        (void)cli_end_write(&m->volume, file, &bytes); /* the end keeps a failure */
    }
    return cli_end_flush(&m->volume);
}

/* Unless a source is the whole volume, the volume keeps its owner and mode. */
static int make_part(struct cli_import *m)
{
    struct cli_entries top = {0};
    if (cli_end_ask(&m->volume, &(struct vf_entry){.kind = VF_STAT}, &top) == CLI_DONE &&
        cli_end_tidy(&m->volume) == CLI_DONE) {
        top.v->path = m->part = cli_end_part(&m->volume);
        (void)cli_end_order(&m->volume, top.v); /* the end keeps a failure */
    }
    MU_VEC_RELEASE(&top);
    return m->volume.status;
}

int cli_import_upload(struct cli_import *m)
{
    int64_t verified_bytes = 0;
    cli_status_line_begin(&m->progress, m->volume.s, NULL);
    int status = make_part(m);
    m->volume.permit = (struct cli_permit){on_upload_request, m};
    for (size_t i = 0; status == CLI_DONE && i < m->sources.count; i++) {
        status = upload_source(m, &m->sources.v[i]);
    }
    m->volume.permit = (struct cli_permit){0};
    for (size_t i = 0; status == CLI_DONE && i < m->sources.count; i++) {
        status = verify_source(m, &m->sources.v[i], &verified_bytes);
    }
    status = status != CLI_DONE ? status : write_base(m);
    cli_status_line_clear(&m->progress);
    cli_status_line_release(&m->progress);
    return status;
}

/* ---- the end ---- */

int cli_import_replace(struct cli_import *m, const char **out_kept)
{
    struct cli_session *s = m->volume.s;
    struct cli_reply r = {0};
    mu_auto_free char *id = cli_encode(cli_text(m->volume.volume, "id"));
    mu_auto_free char *path =
        mu_xasprintf("/muster/volumes/%s/replace?part=%s", id, m->part);
    int status = cli_ask(s, "POST", path, NULL, &r);
    for (int i = 0; status == CLI_DONE && r.status == 429 && i < REPLACE_TRIES; i++) {
        cli_reply_release(&r);
        (void)poll(NULL, 0, REPLACE_PAUSE_MS);
        status = cli_ask(s, "POST", path, NULL, &r);
    }
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "Upgrade the masters and %s. They cannot retain replaced data yet.",
                  cli_text(m->volume.volume, "host"));
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        *out_kept = mu_arena_strdup(&m->volume.arena, cli_text(r.json, "kept"));
        m->part = NULL;
    }
    cli_reply_release(&r);
    return status;
}

void cli_import_release(struct cli_import *m)
{
    /* A database may refuse to initialize a directory that is not empty. */
    if (m->part != NULL && m->volume.status != CLI_UNREACHABLE) {
        struct cli_end e = {.s = m->volume.s, .volume = m->volume.volume};
        (void)cli_end_tidy(&e); /* or else the next copy removes the part */
        (void)cli_end_flush(&e);
        cli_end_release(&e);
    }
    for (size_t i = 0; i < m->sources.count; i++) {
        cli_end_release(&m->sources.v[i].end);
        MU_VEC_RELEASE(&m->sources.v[i].all);
    }
    MU_VEC_RELEASE(&m->sources);
    MU_VEC_RELEASE(&m->base);
    MU_VEC_RELEASE(&m->listed);
    cli_end_release(&m->volume);
}
