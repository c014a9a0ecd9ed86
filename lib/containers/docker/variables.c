/* See variables.h. */
#include "variables.h"

#include <stdlib.h>

#include <muster/buf.h>

#include "apps/project_secrets.h"
#include "kit/alloc.h"
#include "text.h"

/* The kernel's limit for one argument or environment variable. */
enum { FILLED_MAX = 128 * 1024 - 1 };

static void collect_variables(const struct mu_container_spec *spec, struct mu_pairs *out)
{
    for (size_t i = 0; spec->env != NULL && i < spec->env->count; i++) {
        const struct mu_pair *pair = &spec->env->v[i];
        if (pair->value != NULL && dkr_starts_with(pair->key, PLUG_VARIABLE_PREFIX)) {
            mu_pairs_add(out, pair->key + strlen(PLUG_VARIABLE_PREFIX), pair->value);
        }
    }
}

static int
fill_references(const struct mu_pairs *variables, char **text, struct mu_error *err)
{
    MU_AUTO_BUF(filled, FILLED_MAX);
    struct plug_reference ref;
    const char *rest = *text;
    for (const char *at = rest; plug_reference_find(at, &ref); at = ref.end) {
        const char *value = mu_pairs_get(variables, ref.name);
        if (value != NULL) {
            (void)mu_buf_printf(&filled, "%.*s%s", (int)(ref.start - rest), rest, value);
            rest = ref.end;
        }
    }
    if (rest == *text) {
        return 0;
    }
    (void)mu_buf_puts(&filled, rest);
    if (!mu_buf_ok(&filled)) {
        return mu_fail(err, MU_E_INVALID,
                       "with its stored variables, an argument or environment variable "
                       "is longer than 128 KiB");
    }
    mu_text_set(text, mu_buf_str(&filled));
    return 0;
}

static bool is_secret(const struct mu_task_info *task, const char *entry)
{
    mu_auto_free char *name = plug_copy(entry, strcspn(entry, "="));
    return mu_pairs_get(&task->secret_env, name) != NULL;
}

int dkr_variables_fill(const struct mu_container_spec *spec,
                       struct dkr_description *d,
                       struct mu_error *err)
{
    struct mu_pairs variables = {0};
    int rc = 0;
    collect_variables(spec, &variables);
    for (size_t i = 0; variables.count > 0 && i < d->env.count && rc == 0; i++) {
        if (!is_secret(spec->task, d->env.v[i])) {
            rc = fill_references(&variables, &d->env.v[i], err);
        }
    }
    for (size_t i = 0; variables.count > 0 && i < d->args.count && rc == 0; i++) {
        rc = fill_references(&variables, &d->args.v[i], err);
    }
    mu_pairs_release(&variables);
    return rc;
}

/* If the image has no entrypoint, the engine takes a first argument such as
 * --password=VALUE for the executable, and quotes it. */
const char *dkr_variables_hide(const struct mu_task_info *task, const char *error)
{
    struct plug_reference ref;
    const struct mu_strings *args = &task->command.args;
    if (error == NULL || args->count == 0 || !plug_reference_find(args->v[0], &ref)) {
        return error;
    }
    mu_auto_free char *option = plug_copy(args->v[0], (size_t)(ref.start - args->v[0]));
    if (strstr(error, option) == NULL) {
        return error;
    }
    return "the container cannot start, and the runtime's error may quote a stored "
           "variable. If the image has no entrypoint, begin 'command' with the "
           "executable";
}
