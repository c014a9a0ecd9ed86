/* See owners.h. */
#include "cli/volumes/owners.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

bool cli_owner_parse(const char *text, int64_t *out_uid, int64_t *out_gid)
{
    const char *colon = strchr(text, ':');
    mu_auto_free char *user = mu_xstrndup(text, strcspn(text, ":"));
    uint64_t uid, gid;
    /* To chown(), the largest number means "no change". */
    if (mu_parse_u64(user, &uid, NULL) < 0 ||
        mu_parse_u64(colon != NULL ? colon + 1 : user, &gid, NULL) < 0 ||
        uid >= UINT32_MAX || gid >= UINT32_MAX) {
        return false;
    }
    *out_uid = (int64_t)uid;
    *out_gid = (int64_t)gid;
    return true;
}

void cli_owner_apply(const json_t *folder, struct vf_entry *e)
{
    /* Most paths have no such option. */
    (void)cli_owner_parse(cli_text(json_object_get(folder, "owners"), e->path), &e->uid,
                          &e->gid);
}

int cli_owners_settle(const json_t *folder, struct cli_end *volume, bool *out_differ)
{
    const char *path;
    const json_t *owner;
    struct cli_entries got = {0};
    json_object_foreach (json_object_get(folder, "owners"), path, owner) {
        got.count = 0;
        if (cli_end_ask(volume,
                        &(struct vf_entry){.kind = VF_STAT, .path = path, .size = 1},
                        &got) != CLI_DONE) {
            break;
        }
        bool exists = got.v->kind == VF_DIRECTORY;
        struct vf_entry order = {
            .kind = VF_DIRECTORY, .path = path, .mode = exists ? got.v->mode : 0755};
        cli_owner_apply(folder, &order);
        if (exists && order.uid == got.v->uid && order.gid == got.v->gid) {
            continue;
        }
        if (out_differ != NULL) {
            cli_hint(volume->s, "%s gets the owner %s.",
                     cli_end_join(volume, cli_text(folder, "source"), path),
                     json_string_value(owner));
            *out_differ = true;
            continue;
        }
        volume->has_lost_owners = false;
        (void)cli_end_order(volume, &order); /* `volume` keeps a failure */
        if (cli_end_flush(volume) == CLI_DONE && volume->has_lost_owners) {
            cli_error(
                volume->s,
                "The agent on %s may not change owners, so it cannot give %s to %s.",
                cli_text(volume->volume, "host"),
                cli_end_join(volume, cli_text(folder, "source"), path),
                json_string_value(owner));
            volume->status = CLI_FAILED;
        }
    }
    MU_VEC_RELEASE(&got);
    return volume->status;
}
