/* See snapshots.h. */
#include "cli/volumes/snapshots.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>

#include "apps/mounts/manifest.h"
#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/session.h"
#include "cli/volumes/folder_plan.h"
#include "cli/volumes/titles.h"
#include "interfaces/folders.h"
#include "kit/files.h"

/* Enough for an election, or for the restart of an agent. */
enum { FOLLOW_TRIES = 60, FOLLOW_PAUSE_MS = 500 };

/* Takes `fields`. */
static int ask_folders(struct cli_session *s,
                       const char *step,
                       const json_t *volume,
                       json_t *fields,
                       struct cli_reply *out)
{
    json_auto_t *request =
        json_pack("{s:s, s:s, s:s}", "step", step, "app", cli_text(volume, "app"),
                  "volume", cli_text(volume, "id"));
    (void)json_object_update_new(request, fields); /* most steps have none */
    return cli_ask(s, "POST", "/muster/folders", request, out);
}

static int
ask_to_follow(struct cli_session *s, const json_t *volume, struct cli_reply *out)
{
    return ask_folders(s, "follow", volume, NULL, out);
}

static bool keeps_no_files(const struct cli_reply *r)
{
    return r->status == 404 || r->status == 501;
}

static int report_refusal(struct cli_session *s,
                          const json_t *folder,
                          const json_t *volume,
                          const struct cli_reply *r)
{
    cli_error(s, "%s on %s: %s", cli_text(folder, "source"), cli_text(volume, "host"),
              cli_text(r->json, "message"));
    return CLI_FAILED;
}

/* ---- the upload ---- */

static bool needs_content(const struct vf_entry *move)
{
    return move->kind == VF_FILE && vf_is_content(move->hash);
}

static int64_t count_bytes(const struct merge_entries *moves)
{
    int64_t bytes = 0;
    for (size_t i = 0; i < moves->count; i++) {
        bytes += needs_content(&moves->v[i]) ? moves->v[i].size : 0;
    }
    return bytes;
}

struct pack_upload {
    const char *folder;
    struct cli_end *to;
    struct vf_entry piece;
    struct mu_buf unsent;
};

/* The agent checks the hash, so it notices a file that has changed since the scan. */
static int pack_file(struct pack_upload *u, struct vf_entry *e)
{
    enum { BLOCK = 1 << 16 };
    mu_auto_free char *path = mu_xasprintf("%s/%s", u->folder, e->path),
                      *block = mu_xalloc(BLOCK);
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t len = fd < 0 ? -errno : BLOCK;
    int64_t size = 0;
    e->offset = u->piece.offset + (int64_t)u->unsent.len;
    while (len == BLOCK && size < e->size && u->to->status == CLI_DONE &&
           (len = plug_read_fd(fd, block, BLOCK)) > 0) {
        (void)mu_buf_append(&u->unsent, block, (size_t)len); /* it has space */
        size += len;
        if (u->unsent.len >= VF_PIECE_BYTES) {
            (void)cli_end_append(u->to, &u->piece,
                                 &u->unsent); /* the end keeps a failure */
            mu_buf_clear(&u->unsent);
        }
    }
    plug_close(fd);
    e->size = size;
    if (len < 0) {
        cli_error(u->to->s, "Cannot read '%s': %s.", path, mu_strerror((int)len));
        return CLI_FAILED;
    }
    return u->to->status;
}

static struct vf_entry shelved_file(const char *name)
{
    return (struct vf_entry){
        .kind = VF_FILE, .mode = 0600, .uid = -1, .gid = -1, .path = name};
}

static int upload_snapshot(struct cli_folder_plan *p, int64_t number)
{
    mu_auto_free char *query = mu_xasprintf("upload=%lld", (long long)number);
    struct cli_end to = {.s = p->s,
                         .volume = p->remote->volume,
                         .permit = p->remote->permit,
                         .shelved = query};
    struct pack_upload u = {p->scan->end.folder,
                            &to,
                            {.kind = VF_PIECE, .path = cli_end_part(&to)},
                            {.max = VF_ANSWER_MAX}};
    int status = CLI_DONE;
    for (size_t i = 0, at = 0; status == CLI_DONE && i < p->moves.count; i++) {
        struct vf_entry *e = merge_find_next(&p->next, &at, p->moves.v[i].path);
        if (needs_content(&p->moves.v[i])) {
            e->time_s = number;
            status = pack_file(&u, e);
        }
    }
    if (status == CLI_DONE) {
        MU_AUTO_BUF(manifest, VF_ANSWER_MAX);
        struct vf_entry pack = shelved_file(PLUG_UPLOAD_PACK);
        mu_auto_free char *about = cli_folder_plan_about(p, false);
        manifest_encode_snapshot(&p->next, about, &manifest);
        (void)cli_end_append(&to, &u.piece,
                             &u.unsent); /* an end keeps its first failure */
        pack.target = u.piece.path;
        pack.size = u.piece.offset;
        (void)cli_end_order(&to, &pack);
        (void)cli_end_write(&to, shelved_file(PLUG_UPLOAD_MANIFEST), &manifest);
        status = cli_end_flush(&to);
    }
    mu_buf_release(&u.unsent);
    cli_end_release(&to);
    return status;
}

static int store_snapshot(struct cli_folder_plan *p, int64_t number)
{
    int status = upload_snapshot(p, number);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *overwritten = json_array();
    for (size_t i = 0; i < p->merge.overwritten.count; i++) {
        (void)json_array_append_new(overwritten, json_string(p->merge.overwritten.v[i]));
    }
    struct cli_reply r;
    status = ask_folders(p->s, "store", p->remote->volume,
                         json_pack("{s:I, s:b, s:o}", "upload", (json_int_t)number,
                                   "fills", p->merge.is_new, "overwritten", overwritten),
                         &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = report_refusal(p->s, p->folder, p->remote->volume, &r);
        cli_hint(p->s, "If the host's disk is too full to keep the files for a rollback, "
                       "add --no-file-rollback.");
    }
    cli_reply_release(&r);
    /* The turn may have run out while the agent checked the files. */
    const struct cli_permit *permit = &p->remote->permit;
    return status == CLI_DONE && permit->check != NULL ? permit->check(permit->arg)
                                                       : status;
}

static const char *why_not_kept(const struct cli_reply *r)
{
    if (r->status == 400) {
        return "The leading master is older than this CLI.";
    }
    if (r->status == 404) {
        return "The master lacks the extension folders.";
    }
    return cli_reply_is_good(r) ? "The host's disk is too full for a second copy."
                                : cli_text(r->json, "message");
}

/* `r` is the response to the step "begin". */
static int do_without_snapshot(const struct cli_folder_plan *p, const struct cli_reply *r)
{
    const char *name = cli_text(p->folder, "source");
    /* There is no earlier version to lose. */
    if (p->moves.count == 0 || p->merge.is_new) {
        return CLI_DONE;
    }
    if (keeps_no_files(r) || cli_skips_guard(&p->s->args, GUARD_FILE_ROLLBACK)) {
        cli_hint(p->s,
                 "Warning: The running services see the new files of %s at once, and a "
                 "rollback will not restore the old ones. %s",
                 name, cli_reply_is_good(r) ? "" : why_not_kept(r));
    } else {
        cli_error(p->s, "The files of %s cannot be kept for a rollback. %s", name,
                  why_not_kept(r));
        cli_hint(p->s, "Fix that, or add --no-file-rollback to release without a way "
                       "back for these files.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

int cli_snapshot_send(struct cli_folder_plan *p, bool *out_is_stored)
{
    struct cli_reply r;
    int status = ask_folders(p->s, "begin", p->remote->volume, NULL, &r);
    /* The agent may also have to copy the files that the volume already has. */
    int64_t bytes = cli_skips_guard(&p->s->args, GUARD_FILE_ROLLBACK)
                        ? p->scan->bytes + count_bytes(&p->moves)
                        : count_bytes(&p->moves);
    *out_is_stored = status == CLI_DONE && cli_reply_is_good(&r) &&
                     cli_integer(r.json, "upload") != 0 &&
                     bytes <= cli_integer(r.json, "capacity");
    if (*out_is_stored) {
        status = store_snapshot(p, cli_integer(r.json, "upload"));
    } else if (status == CLI_DONE) {
        status = do_without_snapshot(p, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* ---- after the commit ---- */

static void name_left_files(struct cli_session *s, const struct cli_reply *r)
{
    const json_t *left = json_object_get(r->json, "left");
    for (size_t i = 0; json_is_string(json_array_get(left, i)); i++) {
        cli_hint(
            s, "  %s stays: a service has written to it or beside it, or no copy is kept",
            json_string_value(json_array_get(left, i)));
    }
    long long more =
        cli_integer(r->json, "left_count") - (long long)json_array_size(left);
    if (more > 0) {
        cli_hint(s, "  and %lld more", more);
    }
}

/* Whether the volume lacks files that one of these apps names. */
static bool
lacks_files_of(const json_t *apps, const json_t *folder, const json_t *response)
{
    size_t i;
    const char *label;
    const json_t *app, *hash, *labels = json_object_get(response, "labels");
    bool lacks = false;
    json_object_foreach (json_object_get(folder, "labels"), label, hash) {
        json_array_foreach (apps, i, app) {
            lacks |= json_equal(json_object_get(json_object_get(app, "labels"), label),
                                hash) &&
                     plug_names_files(json_string_value(hash)) &&
                     !json_equal(json_object_get(labels, label), hash);
        }
    }
    return lacks;
}

static int confirm_placed(struct cli_session *s,
                          const json_t *apps,
                          const json_t *folder,
                          const json_t *volume)
{
    struct cli_reply r;
    int status = ask_to_follow(s, volume, &r);
    /* A new leader responds with 422 until it has loaded the volumes. cli_ask() does not
     * repeat a POST whose leader died, but this one is harmless. */
    for (int tries = 1;
         tries < FOLLOW_TRIES && (r.status == 422 || r.status >= 502 ||
                                  (status == CLI_UNREACHABLE && tries == 1));
         tries++) {
        cli_reply_release(&r);
        (void)poll(NULL, 0, FOLLOW_PAUSE_MS);
        status = ask_to_follow(s, volume, &r);
    }
    bool is_ours =
        json_equal(json_object_get(r.json, "labels"), json_object_get(folder, "labels"));
    if (status != CLI_DONE) {
        /* cli_ask() has printed the error. */
    } else if (!cli_reply_is_good(&r)) {
        status = report_refusal(s, folder, volume, &r);
    } else if (json_is_true(json_object_get(r.json, "awaits_migration"))) {
        /* A launch that cannot get the files fails the release. */
    } else if (lacks_files_of(apps, folder, r.json)) {
        cli_error(s,
                  "%s has other files, because a service that shares it was rolled back "
                  "or deployed later. Deploy all services that mount it.",
                  cli_text(folder, "source"));
        status = CLI_FAILED;
    } else if (is_ours && cli_integer(r.json, "left_count") > 0) {
        cli_error(s,
                  "Not all files of %s are in place, because the volume has changed "
                  "during the deploy. Deploy again.",
                  cli_text(folder, "source"));
        name_left_files(s, &r);
        status = CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}

int cli_snapshots_confirm(struct cli_session *s, const json_t *apps, const json_t *sent)
{
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(sent); i++) {
        const json_t *one = json_array_get(sent, i);
        status = confirm_placed(s, apps, json_object_get(one, "folder"),
                                json_object_get(one, "volume"));
    }
    return status;
}

static void
report_folder(struct cli_session *s, const json_t *folder, const struct cli_reply *r)
{
    const char *name = cli_text(folder, "source");
    if (!cli_reply_is_good(r) && !keeps_no_files(r)) {
        cli_hint(s, "It is not known which files of %s the services have. %s", name,
                 cli_text(r->json, "message"));
    } else if (!cli_is(r->json, "state", "matches")) {
        cli_hint(s,
                 "New files of %s stay in their volumes, also after a rollback. To get "
                 "the old ones back, apply the older checkout.",
                 name);
    } else if (json_equal(json_object_get(r->json, "labels"),
                          json_object_get(folder, "labels"))) {
        cli_hint(s, "The volume of %s has the files of this checkout.", name);
    } else {
        cli_hint(s, "The volume of %s has the files of the services' version.", name);
        if (cli_has(&s->args, CLI_OVERWRITE_PATH)) {
            cli_hint(s, "That does not undo --overwrite. 'muster volume copy --replaced' "
                        "fetches the service's files.");
        }
        name_left_files(s, r);
    }
}

void cli_snapshots_report(struct cli_session *s, const json_t *folders)
{
    size_t i, k;
    const json_t *folder, *volume;
    json_auto_t *answer = NULL;
    (void)cli_get(s, "/muster/volumes", &answer); /* it prints its error */
    json_array_foreach (folders, i, folder) {
        json_array_foreach (json_object_get(answer, "volumes"), k, volume) {
            struct cli_reply r = {0};
            if (json_is_false(json_object_get(folder, "onlyFrame")) &&
                cli_is_volume(volume, cli_text(folder, "app"),
                              cli_text(folder, "volume")) &&
                ask_to_follow(s, volume, &r) == CLI_DONE) {
                report_folder(s, folder, &r);
            }
            cli_reply_release(&r);
        }
    }
}

/* ---- after a restore ---- */

static int confirm_restored(struct cli_session *s, const json_t *volume)
{
    struct cli_reply r;
    mu_auto_free char *title = cli_volume_title(volume);
    int status = ask_to_follow(s, volume, &r);
    if (r.status == 409 || cli_is(r.json, "state", "lacks")) {
        cli_error(
            s,
            "%s has the data of the backup, but not the files of the current release. %s",
            title,
            r.status == 409 ? cli_text(r.json, "message")
                            : "Its host has no copy of them.");
        cli_hint(s, "Its services start when 'muster compose up -d' has sent them.");
        status = CLI_FAILED;
    } else if (cli_integer(r.json, "left_count") > 0) {
        cli_hint(
            s, "Note: %s has the files of the current release, except for these:", title);
        name_left_files(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_snapshots_confirm_restore(struct cli_session *s, const json_t *orders)
{
    size_t i;
    const json_t *volume;
    json_auto_t *answer = NULL;
    int status = cli_get(s, "/muster/volumes", &answer);
    json_array_foreach (json_object_get(answer, "volumes"), i, volume) {
        const char *owner = cli_text(volume, "app");
        if (cli_find(orders, "app", owner) != NULL &&
            cli_is_volume(volume, owner, cli_text(volume, "path")) &&
            plug_compose_is_bind(cli_volume_row_kind(volume)) &&
            confirm_restored(s, volume) != CLI_DONE) {
            status = CLI_FAILED;
        }
    }
    return status;
}

/* ---- after `muster app rollback` ---- */

static json_t *changed_files_labels(const json_t *before, const json_t *after)
{
    const char *key;
    json_t *hash, *changed = json_object();
    json_object_foreach (json_object_get(after, "labels"), key, hash) {
        mu_auto_free char *name = mu_xstrdup(key);
        mu_auto_free char *value = mu_xstrdup(json_string_value(hash));
        const char *old = cli_text(json_object_get(before, "labels"), key);
        /* Without the label, no files were sent either. */
        if (plug_is_files_label(&(struct mu_pair){name, value}) &&
            strcmp(old[0] != '\0' ? old : PLUG_NO_FILES_YET, value) != 0) {
            (void)json_object_set(changed, key, hash);
        }
    }
    return changed;
}

static bool is_mounted_by(const json_t *volume, const json_t *app)
{
    size_t i;
    const json_t *borrow;
    bool is = cli_is_volume(volume, cli_text(app, "id"), cli_text(volume, "path"));
    json_array_foreach (json_object_get(app, "borrows"), i, borrow) {
        is |= cli_is_volume(volume, cli_text(borrow, "app"), cli_text(borrow, "volume"));
    }
    return is;
}

/* Remove the labels whose files the volume has from `missing`. */
static void confirm_volume(struct cli_session *s, const json_t *volume, json_t *missing)
{
    struct cli_reply r = {0};
    const char *key;
    const json_t *hash;
    size_t count = json_object_size(missing);
    const char *name =
        cli_text(volume, json_object_get(volume, "name") != NULL ? "name" : "path");
    if (ask_to_follow(s, volume, &r) == CLI_DONE && !cli_reply_is_good(&r) &&
        !keeps_no_files(&r)) {
        cli_hint(s, "%s: %s", name, cli_text(r.json, "message"));
    }
    json_object_foreach (json_object_get(r.json, "labels"), key, hash) {
        if (cli_is(r.json, "state", "matches") &&
            json_equal(json_object_get(missing, key), hash)) {
            (void)json_object_del(missing, key);
        }
    }
    if (json_object_size(missing) < count) {
        cli_hint(s, "The volume of %s has the files of that version again.", name);
        name_left_files(s, &r);
    }
    cli_reply_release(&r);
}

bool cli_snapshots_have_followed(struct cli_session *s,
                                 const json_t *before,
                                 const json_t *after)
{
    size_t i;
    const json_t *volume;
    json_auto_t *answer = NULL;
    json_auto_t *missing = changed_files_labels(before, after);
    if (json_object_size(missing) > 0) {
        (void)cli_get(s, "/muster/volumes", &answer); /* it prints its error */
    }
    json_array_foreach (json_object_get(answer, "volumes"), i, volume) {
        if (json_object_size(missing) > 0 && is_mounted_by(volume, after)) {
            confirm_volume(s, volume, missing);
        }
    }
    if (json_object_size(missing) > 0) {
        cli_error(s, "The definition is back, but a mounted folder may still have the "
                     "files of another version.");
        cli_hint(s,
                 "Apply the checkout of the version that you want. Then: muster app "
                 "restart %s",
                 cli_text(after, "id"));
    }
    return json_object_size(missing) == 0;
}
