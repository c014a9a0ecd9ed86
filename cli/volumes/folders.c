/* See folders.h. */
#include "cli/volumes/folders.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/mounts/manifest.h"
#include "apps/mounts/moves.h"
#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/volumes/folder_report.h"
#include "cli/volumes/owners.h"
#include "cli/volumes/snapshots.h"

struct folder_sync {
    struct cli_session *s;
    const json_t *folder;
    const struct cli_scans *earlier_scans;
    struct cli_scan *scan;
    struct cli_end remote;
    json_t *sent; /* see cli_folders_bring() */
    struct cli_folder_plan plan;
    json_t *changed, *current; /* see struct cli_folder_check */
};

static bool is_hash(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool is_frame(const json_t *folder)
{
    return json_is_true(json_object_get(folder, "onlyFrame"));
}

/* A missing or empty folder deletes nothing. */
static bool is_empty_here(const struct folder_sync *y)
{
    return y->scan->file_count == 0 && !is_frame(y->folder);
}

static int make_plan(struct folder_sync *y)
{
    int status = cli_folder_plan_make(&y->plan);
    return status != CLI_DONE ? status : cli_folder_report_obstacles(&y->plan);
}

/* The write fails if another apply has written the record since this one saw it. */
static int write_record(struct folder_sync *y, const struct mu_buf *bytes)
{
    struct cli_entries got = {0};
    struct vf_entry file = {
        .kind = VF_FILE, .mode = 0600, .uid = -1, .gid = -1, .path = CLI_SENT};
    memcpy(file.was, y->plan.record_hash, VF_HASH_SIZE);
    (void)cli_end_write(&y->remote, file, bytes);
    file.kind = VF_STAT;
    if (cli_end_ask(&y->remote, &file, &got) == CLI_DONE) {
        memcpy(y->plan.record_hash, got.v->hash, VF_HASH_SIZE);
    }
    MU_VEC_RELEASE(&got);
    return y->remote.status;
}

/* As under Compose, the mounted folder has the owner and mode of the project's. */
static void give_top(struct folder_sync *y)
{
    struct cli_entries here = {0}, there = {0};
    if (!json_is_true(json_object_get(y->folder, "keepsTop")) &&
        cli_end_list(&y->remote, "", &there) == CLI_DONE && there.count == 0 &&
        cli_end_ask(&y->scan->end, &(struct vf_entry){.kind = VF_STAT}, &here) ==
            CLI_DONE) {
        cli_scan_settle_mode(y->scan, y->folder, here.v);
        here.v->mode |= cli_is(y->folder, "only", "") ? S_IRWXU : 0755;
        (void)cli_end_order(&y->remote, here.v);
    }
    MU_VEC_RELEASE(&here);
    MU_VEC_RELEASE(&there);
}

/* Do what the agent's merge would do. The manifest first names both versions of each
 * file, so that a later deploy can tell an interrupted one from the service's work. */
static int upload_directly(struct folder_sync *y)
{
    MU_AUTO_BUF(manifest, VF_ANSWER_MAX);
    mu_auto_free char *about = cli_folder_plan_about(&y->plan, true);
    manifest_encode(&y->plan.next, about, &manifest);
    MU_AUTO_BUF(announced, VF_ANSWER_MAX);
    struct merge_entries orders = {0};
    manifest_encode_announced(&y->plan.next, &y->plan.sent, &announced);
    moves_list_orders(&y->plan.moves, &orders);
    (void)cli_end_tidy(&y->remote); /* an end keeps the status of its first failure */
    int status = write_record(y, &announced);
    for (size_t i = 0; status == CLI_DONE && i < orders.count; i++) {
        status = cli_end_copy(&y->scan->end, orders.v[i].path, &y->remote, orders.v[i]);
    }
    MU_VEC_RELEASE(&orders);
    return status != CLI_DONE ? status : write_record(y, &manifest);
}

static bool changes_nothing(const struct cli_folder_plan *p)
{
    if (p->moves.count > 0) {
        return false;
    }
    MU_AUTO_BUF(manifest, VF_ANSWER_MAX);
    mu_auto_free char *about = cli_folder_plan_about(p, false);
    manifest_encode(&p->next, about, &manifest);
    return manifest.len == p->record.len &&
           memcmp(mu_buf_str(&manifest), mu_buf_str(&p->record), manifest.len) == 0;
}

static int carry_out_plan(struct folder_sync *y)
{
    struct cli_folder_plan *p = &y->plan;
    if (changes_nothing(p)) {
        return CLI_DONE;
    }
    if (p->merge.is_new) {
        give_top(y);
    }
    /* The agent must not take the empty file of make_frame() for the service's. */
    if (p->merge.is_new && p->sent.count > 0) {
        MU_AUTO_BUF(frame, VF_ANSWER_MAX);
        manifest_encode(&p->sent, "", &frame);
        (void)write_record(y, &frame); /* the flush returns a failure */
    }
    bool is_stored = false;
    int status = cli_end_flush(&y->remote);
    if (status != CLI_DONE || (status = cli_snapshot_send(p, &is_stored)) != CLI_DONE) {
        return status;
    }
    if (!is_stored) {
        return upload_directly(y);
    }
    (void)json_array_append_new(y->sent, json_pack("{s:O, s:O}", "folder", y->folder,
                                                   "volume", y->remote.volume));
    return CLI_DONE;
}

/* The mount gets no content from this machine. But a single file must exist, or else the
 * service would find a folder, and a new folder gets its empty folders. Neither is in the
 * record, so they are the service's from now on. */
static int make_frame(struct folder_sync *y)
{
    struct cli_entries here = {0}, there = {0};
    const struct vf_entry look = {
        .kind = VF_STAT, .path = cli_text(y->folder, "only"), .size = 1};
    if (cli_end_list(&y->remote, "", &there) == CLI_DONE && there.count == 0) {
        give_top(y);
        for (size_t i = 0; i < y->scan->entries.count; i++) {
            if (y->scan->entries.v[i].kind == VF_DIRECTORY) {
                (void)cli_end_order(&y->remote, &y->scan->entries.v[i]);
            }
        }
        if (look.path[0] != '\0' &&
            cli_end_ask(&y->scan->end, &look, &here) == CLI_DONE) {
            vf_set_hash(here.v->was, VF_ABSENT);
            (void)cli_end_write(&y->remote, *here.v, &(struct mu_buf){0});
        }
    }
    MU_VEC_RELEASE(&here);
    MU_VEC_RELEASE(&there);
    return y->scan->end.status != CLI_DONE ? y->scan->end.status
                                           : cli_end_flush(&y->remote);
}

/* A directory is nothing that a service has read. Corrected modes arrive with an upgrade,
 * which must restart nothing. */
static bool is_worth_restart(const struct vf_entry *move)
{
    return move->kind != VF_DIRECTORY && !is_hash(move->was, move->hash);
}

static void note_changed(const struct folder_sync *y)
{
    const char *label;
    const json_t *value;
    json_object_foreach (json_object_get(y->folder, "mounted"), label, value) {
        const char *below = json_string_value(value);
        size_t len = strlen(below);
        for (size_t i = 0; y->changed != NULL && i < y->plan.moves.count; i++) {
            const char *path = y->plan.moves.v[i].path;
            bool is_mounted =
                strcmp(below, ".") == 0 || (strncmp(path, below, len) == 0 &&
                                            (path[len] == '\0' || path[len] == '/'));
            if (is_mounted && is_worth_restart(&y->plan.moves.v[i])) {
                (void)json_object_set_new(y->changed, label, json_true());
                break;
            }
        }
    }
}

static int check_volume_files(struct folder_sync *y, bool *out_differ)
{
    /* Of a missing directory, the plan only says which files stay. That note is no reason
     * to refuse a deploy. */
    if (is_frame(y->folder) || (is_empty_here(y) && json_is_true(json_object_get(
                                                        y->remote.volume, "hostAway")))) {
        return CLI_DONE;
    }
    int status = make_plan(y);
    if (status == CLI_DONE) {
        cli_folder_report_changes(&y->plan);
        note_changed(y);
        *out_differ |= y->plan.moves.count > 0;
    }
    if (status == CLI_DONE && y->current != NULL && y->remote.volume != NULL &&
        changes_nothing(&y->plan)) {
        (void)json_object_set_new(y->current, cli_text(y->remote.volume, "id"),
                                  json_true());
    }
    return status;
}

static int bring_volume_files(struct folder_sync *y)
{
    if (is_frame(y->folder)) {
        return make_frame(y);
    }
    if (is_empty_here(y) ||
        json_object_get(y->current, cli_text(y->remote.volume, "id")) != NULL) {
        return CLI_DONE;
    }
    int status = make_plan(y);
    if (status != CLI_DONE) {
        return status;
    }
    return carry_out_plan(y);
}

/* `volume` is NULL if it does not exist yet. Without out_differ, the files travel. */
static int sync_volume(struct folder_sync y, const json_t *volume, bool *out_differ)
{
    y.remote.volume = volume;
    y.plan.folder = y.folder;
    y.plan.scan = y.scan;
    y.plan.remote = &y.remote;
    /* A deployer may apply a service of the administrators unchanged, but not open its
     * volume. */
    const json_t *labels = json_object_get(y.folder, "labels");
    y.remote.is_optional = json_object_size(labels) > 0 &&
                           json_equal(labels, json_object_get(y.folder, "before"));
    int status = CLI_DONE;
    if (json_object_get(y.folder, "folder") != NULL) {
        status = out_differ != NULL ? check_volume_files(&y, out_differ)
                                    : bring_volume_files(&y);
    }
    if (status == CLI_DONE && volume != NULL) {
        status = cli_owners_settle(y.folder, &y.remote, out_differ);
    }
    if (y.remote.is_forbidden && out_differ != NULL) {
        cli_hint(y.s,
                 "The files of %s are those of the last release. You may not compare "
                 "them with their volume.",
                 y.scan->end.folder);
    }
    status = y.remote.is_forbidden ? CLI_DONE : status;
    cli_folder_plan_release(&y.plan);
    cli_end_release(&y.remote);
    return status;
}

static int sync_folder(struct folder_sync y,
                       const json_t *folder,
                       const json_t *volumes,
                       bool *out_differ)
{
    struct cli_session *s = y.s;
    struct cli_scan scan;
    cli_scan_read(y.earlier_scans, folder, &scan);
    scan.end.s = s;
    y.folder = folder;
    y.scan = &scan;
    int status = scan.error != NULL ? CLI_FAILED : CLI_DONE;
    bool has_files = !is_empty_here(&y) || json_object_get(folder, "owners") != NULL;
    bool is_found = false;
    size_t i;
    const json_t *row;
    json_array_foreach (volumes, i, row) {
        if (status == CLI_DONE && (has_files || out_differ != NULL) &&
            cli_is_volume(row, cli_text(folder, "app"), cli_text(folder, "volume"))) {
            is_found = true;
            status = sync_volume(y, row, out_differ);
        }
    }
    if (scan.error != NULL) {
        cli_error(s, "%s", scan.error);
    } else if (!is_found && out_differ != NULL) {
        status = sync_volume(y, NULL, out_differ);
    } else if (has_files && !is_found) {
        cli_error(s, "There is no volume for the files of %s yet.",
                  cli_text(folder, "source"));
        status = CLI_FAILED;
    }
    cli_scan_release(&scan);
    return status;
}

/* All folders belong to one project, so their owners share the top-level group. */
static int get_project_volumes(struct cli_session *s, const json_t *folders, json_t **out)
{
    const char *owner = cli_text(json_array_get(folders, 0), "app");
    owner += owner[0] == '/';
    mu_auto_free char *group = mu_xstrndup(owner, strcspn(owner, "/"));
    mu_auto_free char *encoded = cli_encode(group);
    mu_auto_free char *path = mu_xasprintf("/muster/volumes?app=/%s", encoded);
    return cli_get(s, path, out);
}

static int sync_folders(struct folder_sync y, const json_t *folders, bool *out_differ)
{
    struct cli_session *s = y.plan.s = y.remote.s = y.s;
    json_auto_t *answer = NULL;
    int status = json_array_size(folders) > 0 ? get_project_volumes(s, folders, &answer)
                                              : CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(folders); i++) {
        status = sync_folder(y, json_array_get(folders, i),
                             json_object_get(answer, "volumes"), out_differ);
    }
    return status;
}

static int refuse_idle_overwrites(struct cli_session *s, const json_t *used)
{
    for (size_t i = 0; i < s->args.values.count; i++) {
        const struct cli_option_value *given = &s->args.values.v[i];
        if (given->option == CLI_OVERWRITE_PATH &&
            json_object_get(used, given->text) == NULL) {
            cli_error(
                s,
                "--overwrite=%s names no file of the release in a writable bind mount. "
                "Write the path as the Compose file does, such as ./app/index.php.",
                given->text);
            return CLI_FAILED;
        }
    }
    return CLI_DONE;
}

int cli_folders_check(struct cli_session *s,
                      const json_t *folders,
                      struct cli_folder_check how,
                      bool *out_differ)
{
    json_auto_t *used = json_object();
    const struct folder_sync y = {
        .s = s,
        .earlier_scans = how.scans,
        .changed = how.changed,
        .current = how.current,
        .plan = {.reads_all = how.lists_edits, .overwrites = used}};
    int status = sync_folders(y, folders, out_differ);
    return status != CLI_DONE ? status : refuse_idle_overwrites(s, used);
}

int cli_folders_bring(struct cli_session *s,
                      const json_t *folders,
                      struct cli_folder_check how,
                      struct cli_permit permit,
                      json_t *sent)
{
    const struct folder_sync y = {.s = s,
                                  .earlier_scans = how.scans,
                                  .current = how.current,
                                  .remote.permit = permit,
                                  .sent = sent};
    int status = sync_folders(y, folders, NULL);
    if (status != CLI_DONE) {
        cli_hint(s, "No service is changed. It is safe to repeat the command.");
    }
    return status;
}
