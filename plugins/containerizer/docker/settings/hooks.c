#include "hooks.h"

#include "containers/docker/text.h"
#include "containers/docker/values.h"
#include "containers/partners.h"

#define HOOK_PARTS " hook-arg hook-env hook-user hook-workdir hook-privileged "

static const char *hook_value(const struct mu_pair *p)
{
    return p->value != NULL ? p->value : "";
}

bool dkr_hooks_kill_after(const struct mu_pairs *parameters, uint64_t *out_ms)
{
    const char *text = plug_option_find(parameters, " hook-kill-after ");
    int64_t seconds = 0;
    if (text == NULL || dkr_parse_int(text, &seconds, NULL) < 0 || seconds < 0 ||
        seconds > INT32_MAX) {
        return false;
    }
    *out_ms = (uint64_t)seconds * 1000;
    return true;
}

int dkr_hooks_check(const struct mu_pairs *parameters, struct mu_error *err)
{
    unsigned starts = 0, stops = 0;
    for (size_t i = 0; i < parameters->count; i++) {
        const char *key = parameters->v[i].key, *value = hook_value(&parameters->v[i]);
        const char *fault = NULL;
        uint64_t ms;
        if (plug_option_is_in(" hook ", key)) {
            bool is_start = dkr_equal(value, DKR_POST_START);
            if (!is_start && !dkr_equal(value, DKR_PRE_STOP)) {
                fault = "must be " DKR_POST_START " or " DKR_PRE_STOP;
            } else if (dkr_hook_find(parameters, value, is_start ? ++starts : ++stops,
                                     NULL) == NULL) {
                fault = "needs a 'hook-arg' behind it";
            }
        } else if (plug_option_is_in(HOOK_PARTS, key) && starts + stops == 0) {
            fault = "needs a 'hook' before it";
        } else if (plug_option_is_in(" hook-privileged ", key) &&
                   !dkr_equal(value, "true")) {
            fault = "must be true, or absent";
        } else if (plug_option_is_in(" hook-kill-after ", key) &&
                   !dkr_hooks_kill_after(parameters, &ms)) {
            fault = "must be a number of seconds";
        }
        if (fault != NULL) {
            return mu_fail(err, MU_E_INVALID, "docker parameter '%s' %s", key, fault);
        }
    }
    return 0;
}

static void add_hook_field(const struct mu_pair *p, struct dkr_fields *out)
{
    static const struct {
        const char *name, *path;
    } texts[] = {{" hook-arg ", "Cmd.+"},
                 {" hook-env ", "Env.+"},
                 {" hook-user ", "User"},
                 {" hook-workdir ", "WorkingDir"}};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (plug_option_is_in(texts[i].name, p->key)) {
            dkr_fields_string(out, texts[i].path, NULL, hook_value(p));
        }
    }
    if (plug_option_is_in(" hook-privileged ", p->key)) {
        dkr_fields_bool(out, "Privileged", true);
    }
}

const char *dkr_hook_find(const struct mu_pairs *parameters,
                          const char *moment,
                          unsigned number,
                          struct dkr_fields *out)
{
    const char *program = NULL;
    unsigned seen = 0;
    for (size_t i = 0; i < parameters->count; i++) {
        const struct mu_pair *p = &parameters->v[i];
        bool begins = plug_option_is_in(" hook ", p->key);
        if (seen < number) {
            seen += begins && dkr_equal(hook_value(p), moment);
        } else if (begins) {
            break;
        } else if (program == NULL && plug_option_is_in(" hook-arg ", p->key)) {
            program = hook_value(p);
        } else if (out != NULL) {
            add_hook_field(p, out);
        }
    }
    return program;
}
