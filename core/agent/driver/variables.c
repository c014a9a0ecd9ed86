/* See variables.h. */
#include "agent/driver/variables.h"

#include <muster/buf.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "containers/docker_options.h"

/* The kernel's limit for one argument or environment variable. */
enum { FILLED_MAX = 128 * 1024 - 1 };

static bool fill_references(const struct mu_pairs *variables, char **text)
{
    MU_AUTO_BUF(filled, FILLED_MAX);
    struct plug_reference ref;
    const char *rest = *text;
    for (const char *at = rest; at != NULL && plug_reference_find(at, &ref);
         at = ref.end) {
        const char *value = mu_pairs_get(variables, ref.name);
        if (value != NULL) {
            (void)mu_buf_printf(&filled, "%.*s%s", (int)(ref.start - rest), rest, value);
            rest = ref.end;
        }
    }
    if (rest != *text && mu_buf_puts(&filled, rest) == 0) {
        mu_text_set(text, mu_buf_str(&filled));
    }
    return mu_buf_ok(&filled);
}

int variables_fill(struct mu_task_info *task, struct mu_pairs *env, struct mu_error *err)
{
    const size_t prefix_len = strlen(PLUG_VARIABLE_PREFIX);
    struct mu_pairs variables = {0};
    for (size_t i = 0; task->container.type == MU_CONTAINER_DOCKER && i < env->count;
         i++) {
        const struct mu_pair *p = &env->v[i];
        if (p->value != NULL && strncmp(p->key, PLUG_VARIABLE_PREFIX, prefix_len) == 0) {
            mu_pairs_add(&variables, p->key + prefix_len, p->value);
        }
    }
    bool fits = true;
    for (size_t i = 0; variables.count > 0 && fits && i < env->count; i++) {
        bool is_secret = mu_pairs_get(&task->secret_env, env->v[i].key) != NULL;
        fits = is_secret || fill_references(&variables, &env->v[i].value);
    }
    fits = fits && fill_references(&variables, &task->command.value);
    for (size_t i = 0; fits && i < task->command.args.count; i++) {
        fits = fill_references(&variables, &task->command.args.v[i]);
    }
    for (size_t i = 0; fits && i < task->container.parameters.count; i++) {
        struct mu_pair *p = &task->container.parameters.v[i];
        /* The error for a parameter without a name would quote the value. */
        bool has_name = p->value != NULL && p->value[0] != '=' &&
                        p->value[strcspn(p->value, "={")] == '=';
        if (has_name && plug_option_is_in(" env e ", p->key)) {
            fits = fill_references(&variables, &p->value);
        }
    }
    mu_pairs_release(&variables);
    return fits ? 0
                : mu_fail(err, MU_E_INVALID,
                          "with its stored variables, an argument or environment "
                          "variable is longer than 128 KiB");
}
