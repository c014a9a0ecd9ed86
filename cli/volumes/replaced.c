/* See replaced.h. */
#include "cli/volumes/replaced.h"

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/session.h"
#include "cli/volumes/ends.h"
#include "interfaces/folders.h"

json_t *cli_replaced_request(const char *step, const json_t *folder, const json_t *volume)
{
    return json_pack("{s:s, s:s, s:s, s:O*, s:O*}", "step", step, "app",
                     cli_text(volume, "app"), "volume", cli_text(volume, "id"), "labels",
                     json_object_get(folder, "labels"), "before",
                     json_object_get(folder, "before"));
}

static int send_folder_step(struct cli_session *s,
                            const char *step,
                            const json_t *folder,
                            const json_t *volume,
                            struct cli_reply *out)
{
    json_auto_t *request = cli_replaced_request(step, folder, volume);
    return cli_ask(s, "POST", "/muster/folders", request, out);
}

static bool keeps_no_files(const struct cli_reply *r)
{
    return r->status == 404 || r->status == 501;
}

int cli_replaced_keep(struct cli_session *s,
                      const json_t *folder,
                      const json_t *volume,
                      bool has_changes)
{
    struct cli_reply r;
    int status = send_folder_step(s, "keep", folder, volume, &r);
    if (status != CLI_DONE || cli_reply_is_good(&r) || !has_changes) {
        /* Nothing is at stake, or cli_ask() has printed the error. */
    } else if (keeps_no_files(&r) || cli_skips_guard(&s->args, GUARD_FILE_ROLLBACK)) {
        cli_hint(s, "Warning: A rollback will not restore the files of %s. %s",
                 cli_text(folder, "folder"),
                 r.status == 404 ? "The master has --no-folders."
                                 : cli_text(r.json, "message"));
    } else {
        cli_error(s, "%s on %s: %s", cli_text(folder, "folder"), cli_text(volume, "host"),
                  cli_text(r.json, "message"));
        cli_hint(s, "Fix that, or add --no-file-rollback to release without a way back "
                    "for these files.");
        status = CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}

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

static void
report_folder(struct cli_session *s, const json_t *folder, const struct cli_reply *r)
{
    const char *name = cli_text(folder, "folder");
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
        name_left_files(s, r);
    }
}

void cli_replaced_report(struct cli_session *s, const json_t *folders)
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
                send_folder_step(s, "follow", folder, volume, &r) == CLI_DONE) {
                report_folder(s, folder, &r);
            }
            cli_reply_release(&r);
        }
    }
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
    if (send_folder_step(s, "follow", NULL, volume, &r) == CLI_DONE &&
        !cli_reply_is_good(&r) && !keeps_no_files(&r)) {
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

bool cli_replaced_confirm(struct cli_session *s,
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
