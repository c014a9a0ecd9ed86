#include "codec_exec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "engine/codec_requests.h"
#include "kit/alloc.h"

int dkr_exec_encode(const struct mu_exec_spec *spec,
                    const struct mu_engine_fields *more,
                    const char *mark,
                    char **out_json,
                    struct mu_error *err)
{
    struct mu_engine_fields fields = {0};

    /* Without AttachStdin, the engine gives the program /dev/null as stdin. */
    dkr_fields_bool(&fields, "AttachStdin", spec->has_stdin);
    dkr_fields_bool(&fields, "AttachStdout", true);
    dkr_fields_bool(&fields, "AttachStderr", true);
    if (spec->has_terminal) {
        dkr_fields_bool(&fields, "Tty", true);
        /* Engines before API 1.42 ignore the size here. driver.c sets it later. */
        dkr_fields_int(&fields, "ConsoleSize.+", spec->rows);
        dkr_fields_int(&fields, "ConsoleSize.+", spec->columns);
    }
    for (size_t i = 0; spec->argv[i] != NULL; i++) {
        dkr_fields_string(&fields, "Cmd.+", NULL, spec->argv[i]);
    }
    for (size_t i = 0; spec->env != NULL && i < spec->env->count; i++) {
        const struct mu_pair *pair = &spec->env->v[i];
        size_t size = strlen(pair->key) + strlen(pair->value) + 2;
        char *text = plug_alloc(size);
        (void)snprintf(text, size, "%s=%s", pair->key, pair->value); /* fits */
        dkr_fields_string(&fields, "Env.+", NULL, text);
        free(text);
    }
    for (size_t i = 0; more != NULL && i < more->count; i++) {
        const struct mu_engine_field *f = &more->v[i];
        if (f->type == MU_ENGINE_BOOL) {
            dkr_fields_bool(&fields, f->path, f->number != 0);
        } else {
            dkr_fields_string(&fields, f->path, f->key, f->text);
        }
    }
    if (mark[0] != '\0') {
        /* tree.c finds the processes of the program by this variable. */
        dkr_fields_string(&fields, "Env.+", NULL, mark);
    }
    int rc = dkr_encode_create(&fields, out_json, err);
    dkr_fields_release(&fields);
    return rc;
}

int dkr_exec_decode(const char *body,
                    size_t len,
                    struct dkr_run_seen *out,
                    struct mu_error *err)
{
    json_error_t where;
    json_auto_t *root = json_loadb(body, len, JSON_REJECT_DUPLICATES, &where);
    json_t *running = json_object_get(root, "Running");
    json_t *code = json_object_get(root, "ExitCode");

    if (!json_is_boolean(running)) {
        return mu_fail(err, MU_E_PROTOCOL,
                       "docker engine: the answer about an exec is not understood");
    }
    struct dkr_run_seen seen = {.is_running = json_is_true(running),
                                .pid = json_integer_value(json_object_get(root, "Pid")),
                                .code = json_integer_value(code)};
    /* Docker reports no exit code until the program has ended, and still reports the pid
     * after the end. Podman reports the exit code 0 from the beginning, and no pid.
     * Podman sets "CanRemove" when the program has ended. */
    seen.has_code = !seen.is_running && json_is_integer(code) &&
                    (seen.pid > 0 || seen.code != 0 ||
                     json_is_true(json_object_get(root, "CanRemove")));
    *out = seen;
    return 0;
}
