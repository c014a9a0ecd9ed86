/* See replaced.h. */
#include "cli/volumes/replaced.h"

#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/volumes/ends.h"

static int send_folder_step(struct cli_session *s,
                            const char *step,
                            const json_t *folder,
                            const json_t *volume,
                            struct cli_reply *out)
{
    json_auto_t *request = json_pack(
        "{s:s, s:s, s:s, s:O*, s:O*}", "step", step, "app", cli_text(volume, "app"),
        "volume", cli_text(volume, "id"), "labels", json_object_get(folder, "labels"),
        "before", json_object_get(folder, "before"));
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
    } else if (keeps_no_files(&r) || cli_has(&s->args, CLI_FORCE)) {
        cli_hint(s, "Warning: A rollback will not restore the files of %s. %s",
                 cli_text(folder, "folder"),
                 r.status == 404 ? "The master is older than 0.4.0, or has --no-folders."
                                 : cli_text(r.json, "message"));
    } else {
        cli_error(s, "%s on %s: %s", cli_text(folder, "folder"), cli_text(volume, "host"),
                  cli_text(r.json, "message"));
        cli_hint(
            s,
            "Mend that, or add --force to release without a way back for these files.");
        status = CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}

static void
report_folder(struct cli_session *s, const json_t *folder, const struct cli_reply *r)
{
    const char *name = cli_text(folder, "folder");
    const json_t *left = json_object_get(r->json, "left");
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
        cli_hint(s, "The volume of %s has the files of the services' version again.",
                 name);
        for (size_t i = 0; json_is_string(json_array_get(left, i)); i++) {
            cli_hint(s, "  %s stays: a service has changed it, or no copy is kept",
                     json_string_value(json_array_get(left, i)));
        }
        long long more =
            cli_integer(r->json, "left_count") - (long long)json_array_size(left);
        if (more > 0) {
            cli_hint(s, "  and %lld more", more);
        }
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
            if (cli_is_volume(volume, cli_text(folder, "app"),
                              cli_text(folder, "volume")) &&
                send_folder_step(s, "follow", folder, volume, &r) == CLI_DONE) {
                report_folder(s, folder, &r);
            }
            cli_reply_release(&r);
        }
    }
}
