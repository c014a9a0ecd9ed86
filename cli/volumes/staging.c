/* See staging.h. */
#include "cli/volumes/staging.h"

#include <poll.h>
#include <sys/stat.h>

#include "apps/applying/stage_files.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/volumes/replaced.h"

/* Enough for an election, or for the restart of an agent. */
enum { PLACE_TRIES = 60, PLACE_PAUSE_MS = 500 };

static void give_up_stage(struct cli_stage *stage, const char *reason)
{
    stage->number = 0;
    cli_hint(stage->remote->s,
             "Note: Running services see the new files of %s before the release. %s",
             cli_text(stage->folder, "folder"), reason);
}

static int report_stage_error(struct cli_session *s,
                              const json_t *folder,
                              const json_t *volume,
                              const struct cli_reply *r)
{
    cli_error(s, "%s on %s: %s", cli_text(folder, "folder"), cli_text(volume, "host"),
              cli_text(r->json, "message"));
    return r->status == 409 ? CLI_CONFLICT : CLI_FAILED;
}

static int request_stage_step(struct cli_stage *stage, const char *step, json_t *fields)
{
    struct cli_session *s = stage->remote->s;
    json_auto_t *request =
        cli_replaced_request(step, stage->folder, stage->remote->volume);
    (void)json_object_update_new(request, fields);
    struct cli_reply r;
    int status = cli_ask(s, "POST", "/muster/folders", request, &r);
    if (status != CLI_DONE) {
        /* cli_ask() has printed the error. */
    } else if (cli_reply_is_good(&r)) {
        stage->number = cli_integer(r.json, "stage");
        stage->capacity = cli_integer(r.json, "capacity");
    } else if (r.status == 404) {
        stage->number = 0; /* the leader has --no-folders */
    } else if (r.status == 501) {
        give_up_stage(stage, cli_text(r.json, "message"));
    } else {
        status = report_stage_error(s, stage->folder, stage->remote->volume, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* A repeated deploy must not write the files that the agent is about to place. If the
 * agent refuses, the direct upload repairs the volume. */
static int place_earlier_stage(const struct cli_stage *stage)
{
    json_auto_t *request = cli_replaced_request("place", NULL, stage->remote->volume);
    struct cli_reply r;
    int status = cli_ask(stage->remote->s, "POST", "/muster/folders", request, &r);
    cli_reply_release(&r);
    return status;
}

int cli_stage_open(struct cli_stage *stage)
{
    stage->awaited = cli_awaited_labels(&stage->staging->users, stage->folder);
    if (stage->awaited == NULL) {
        return stage->staging->users.apps != NULL ? place_earlier_stage(stage) : CLI_DONE;
    }
    struct cli_entries got = {0};
    const struct vf_entry look = {.kind = VF_STAT, .path = CLI_SENT, .size = 1};
    int status = cli_end_ask(stage->remote, &look, &got);
    bool has_record = status == CLI_DONE && got.v->kind == VF_FILE;
    MU_VEC_RELEASE(&got);
    /* The first upload replaces nothing. */
    return has_record ? request_stage_step(stage, "stage", json_object()) : status;
}

/* ---- the upload ---- */

static bool has_content_to_send(const struct vf_entry *move)
{
    return move->kind != VF_DIRECTORY && strcmp(move->hash, VF_ABSENT) != 0;
}

/* Returns a sentence, or NULL. */
static const char *stage_obstacle(const struct cli_stage *stage,
                                  const struct cli_stage_plan *plan)
{
    if (plan->moves->count > PLUG_STAGE_MOVES_MAX) {
        return "Too many paths change to stage them.";
    }
    int64_t bytes = 0;
    for (size_t i = 0; i < plan->moves->count; i++) {
        const struct vf_entry *move = &plan->moves->v[i];
        const struct vf_entry *old = cli_entries_find(plan->there, move->path);
        bool keeps_kind = old != NULL && old->kind == move->kind &&
                          move->kind != VF_LINK && strcmp(move->hash, VF_ABSENT) != 0;
        if (!keeps_kind &&
            cli_awaited_may_be_mount(&stage->staging->users, stage->folder, move->path)) {
            return "A mount may depend on a path that is added or removed.";
        }
        bytes += move->size + (old != NULL ? old->size : 0);
    }
    return bytes > stage->capacity ? "The changes are too large to stage them." : NULL;
}

/* Owners and modes are in the list of moves, so that the agent can read each upload. */
static struct vf_entry staged_file(const char *name)
{
    return (struct vf_entry){
        .kind = VF_FILE, .mode = 0600, .uid = -1, .gid = -1, .path = name};
}

static int upload_plan(struct cli_end *to, const struct cli_stage_plan *plan)
{
    MU_AUTO_BUF(moves, VF_ANSWER_MAX);
    for (size_t i = 0; i < plan->moves->count; i++) {
        struct vf_entry move = plan->moves->v[i], copy = staged_file(move.hash);
        move.mode |= move.kind == VF_DIRECTORY ? S_IRWXU : 0;
        vf_encode(&move, &moves);
        if (!has_content_to_send(&move)) {
            continue;
        }
        copy.kind = move.kind;
        copy.target = move.target;
        copy.size = move.size;
        copy.time_s = move.time_s;
        int status = cli_end_copy(plan->project, move.path, to, copy);
        if (status != CLI_DONE) {
            return status;
        }
    }
    /* An end keeps the status of its first failure. */
    (void)cli_end_write(to, staged_file(PLUG_STAGE_MOVES), &moves);
    (void)cli_end_write(to, staged_file(PLUG_STAGE_ANNOUNCED), plan->announced);
    (void)cli_end_write(to, staged_file(PLUG_STAGE_RECORD), plan->record);
    return cli_end_flush(to);
}

int cli_stage_send(struct cli_stage *stage, const struct cli_stage_plan *plan)
{
    const char *obstacle = stage_obstacle(stage, plan);
    if (obstacle != NULL) {
        give_up_stage(stage, obstacle);
        return CLI_DONE;
    }
    const struct cli_end *remote = stage->remote;
    struct cli_end end = {.s = remote->s,
                          .volume = remote->volume,
                          .permit = remote->permit,
                          .stage = stage->number};
    int status = upload_plan(&end, plan);
    cli_end_release(&end);
    if (status != CLI_DONE) {
        return status;
    }
    status = request_stage_step(stage, "seal",
                                json_pack("{s:I, s:s, s:O}", "stage",
                                          (json_int_t)stage->number, "base", plan->base,
                                          "awaited", stage->awaited));
    if (status != CLI_DONE || stage->number == 0) {
        return status;
    }
    (void)json_array_append_new(
        stage->staging->sealed,
        json_pack("{s:O, s:O}", "folder", stage->folder, "volume", remote->volume));
    /* The turn may have run out while the agent checked the files. */
    return remote->permit.check != NULL ? remote->permit.check(remote->permit.arg)
                                        : CLI_DONE;
}

/* ---- after the commit ---- */

static int
ask_to_place(struct cli_session *s, const json_t *request, struct cli_reply *out)
{
    for (int tries = 1;; tries++) {
        int status = cli_ask(s, "POST", "/muster/folders", request, out);
        /* A new leader responds with 422 until it has loaded the volumes. */
        bool is_temporary = out->status == 422 || out->status >= 502;
        /* cli_ask() does not repeat a POST whose leader died, but this one is harmless.
         */
        is_temporary |= status == CLI_UNREACHABLE && tries == 1;
        if (!is_temporary || tries == PLACE_TRIES) {
            return status;
        }
        cli_reply_release(out);
        (void)poll(NULL, 0, PLACE_PAUSE_MS);
    }
}

static int
confirm_placed(struct cli_session *s, const json_t *folder, const json_t *volume)
{
    json_auto_t *request = cli_replaced_request("place", NULL, volume);
    struct cli_reply r;
    int status = ask_to_place(s, request, &r);
    if (status != CLI_DONE) {
        /* cli_ask() has printed the error. */
    } else if (!cli_reply_is_good(&r)) {
        status = report_stage_error(s, folder, volume, &r);
    } else if (!json_equal(json_object_get(r.json, "labels"),
                           json_object_get(folder, "labels"))) {
        cli_error(s,
                  "The new files of %s are not in place, because a rollback, a restore "
                  "or another deploy has intervened.",
                  cli_text(folder, "folder"));
        status = CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}

int cli_staging_confirm(struct cli_session *s, const struct cli_staging *staging)
{
    size_t i;
    const json_t *one;
    json_array_foreach (staging->sealed, i, one) {
        int status = confirm_placed(s, json_object_get(one, "folder"),
                                    json_object_get(one, "volume"));
        if (status != CLI_DONE) {
            return status;
        }
    }
    return CLI_DONE;
}
