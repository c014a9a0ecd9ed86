/* See run_secrets.h. */
#include "cli/compose/run_secrets.h"

#include <inttypes.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/check.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/translate/stored/uses.h"

/* Returns whether the job has a file with the secret `from`. */
static bool replace_file_secret(json_t *job, const char *from, const char *to)
{
    size_t i;
    json_t *file;
    bool has = false;
    json_array_foreach (json_object_get(json_object_get(job, "run"), "files"), i, file) {
        if (cli_is(file, "secret", from)) {
            (void)json_object_set_new(file, "secret", json_string(to));
            has = true;
        }
    }
    return has;
}

static int put_run_secret(struct verb *v,
                          const char *name,
                          const json_t *base64,
                          bool is_dry,
                          bool *out_has_changed)
{
    MU_AUTO_BUF(bytes, json_string_length(base64) + 1);
    int rc = base64_decode(json_string_value(base64), json_string_length(base64),
                           BASE64_PADDED, &bytes);
    MU_ASSERT(rc == 0);
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode_app(name);
    mu_auto_free char *path = mu_xasprintf("/muster/secrets/%s?roll=false%s", encoded,
                                           is_dry ? "&dryRun=true" : "");
    int status = cli_put_bytes(v->s, path, mu_buf_str(&bytes), bytes.len, &r);
    /* The user may not change a secret of an administrator's app, so the value differs.
     */
    bool is_protected = is_dry && r.status == 403;
    if (status == CLI_DONE && !cli_reply_is_good(&r) && !is_protected) {
        status = cli_reply_explain(v->s, &r);
    }
    *out_has_changed = is_protected || json_is_true(json_object_get(r.json, "changed"));
    cli_reply_release(&r);
    return status;
}

/* The leader makes such a value from stored variables, which only a release can ask for.
 */
static void
use_stored_value(struct verb *v, const char *name, const json_t *value, json_t *job)
{
    const char *variable = cmp_stored_whole(value);
    if (replace_file_secret(job, name, variable != NULL ? variable : name) &&
        variable == NULL) {
        cli_hint(v->s, "Note: The run gets the deployed value of the secret %s.", name);
    }
}

int verb_run_secrets_store(struct verb *v,
                           json_t *secrets,
                           uint64_t unique,
                           json_t *job,
                           struct mu_strings *out_copies)
{
    const char *name;
    const json_t *value;
    json_object_foreach (secrets, name, value) {
        if (!json_is_string(value)) {
            use_stored_value(v, name, value, job);
            continue;
        }
        bool differs = false;
        int status = put_run_secret(v, name, value, true, &differs);
        if (status != CLI_DONE) {
            return status;
        }
        if (!differs) {
            continue;
        }
        mu_auto_free char *copy = mu_xasprintf("%s" PLUG_RUN_SECRETS "%" PRIx64 "-%zu",
                                               v->group + 1, unique, out_copies->count);
        if (!replace_file_secret(job, name, copy)) {
            cli_hint(v->s, "Note: The services keep the deployed value of the secret %s.",
                     name);
            continue;
        }
        mu_strings_add(out_copies, copy);
        status = put_run_secret(v, copy, value, false, &differs);
        if (status != CLI_DONE) {
            return status;
        }
        cli_hint(v->s, "Note: Only this run gets your value of the secret %s.", name);
    }
    return CLI_DONE;
}

void verb_run_secrets_delete(struct verb *v, const struct mu_strings *copies)
{
    for (size_t i = 0; i < copies->count; i++) {
        struct cli_answer answer = {0};
        struct mu_error err;
        mu_auto_free char *path = mu_xasprintf("/muster/secrets/%s", copies->v[i]);
        int rc = cli_client_call(v->s->client, "DELETE", path, NULL, &answer, &err);
        mu_buf_release(&answer.body);
        if (rc < 0) {
            return;
        }
    }
}
