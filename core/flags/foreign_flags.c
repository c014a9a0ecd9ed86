/* See foreign_flags.h. */
#include "flags/foreign_flags.h"

#include <string.h>
#include <strings.h>

const struct foreign_flag *foreign_find(uint32_t command, const char *name)
{
    for (const struct foreign_flag *f = foreign_table(); f->name != NULL; f++) {
        if ((f->commands & command) != 0 && strcmp(f->name, name) == 0) {
            return f;
        }
    }
    return NULL;
}

bool foreign_is_bool(const struct foreign_flag *flag)
{
    return flag->harmless != NULL &&
           (strcmp(flag->harmless, "true") == 0 || strcmp(flag->harmless, "false") == 0);
}

static bool is_harmless(const struct foreign_flag *flag, const char *value)
{
    if (flag->harmless == NULL) {
        return false;
    }
    if (!foreign_is_bool(flag)) {
        return strcasecmp(value, flag->harmless) == 0;
    }
    /* As in Mesos, an empty boolean is true. Every unknown word is true as well, so that
     * a mistake such as "--registry_strict=yes" is not read as false. */
    bool is_false = strcasecmp(value, "false") == 0 || strcmp(value, "0") == 0;
    return is_false == (strcmp(flag->harmless, "false") == 0);
}

int foreign_judge(const struct foreign_flag *flag,
                  const char *origin,
                  const char *value,
                  struct mu_buf *errors,
                  struct mu_buf *warnings)
{
    if (is_harmless(flag, value)) {
        return 0;
    }
    const char *why = flag->why;
    switch ((enum foreign_effect)flag->effect) {
    case FOREIGN_IDLE:
    case FOREIGN_PLUGIN:
        why = why != NULL ? why : "Muster has no such part";
        (void)mu_buf_printf(warnings, "%s has no effect: %s\n", origin, why);
        return 0;
    case FOREIGN_MISSING:
        why = why != NULL ? why : "this version of Muster has no such feature";
        (void)mu_buf_printf(warnings, "%s has no effect: %s\n", origin, why);
        return 0;
    case FOREIGN_GUARD:
        break;
    }
    why = why != NULL ? why
                      : "this version of Muster cannot restrict access in this way, and "
                        "everybody who reaches its ports can use it; leave the flag out "
                        "to run without this protection";
    (void)mu_buf_printf(errors, "%s is refused: %s\n", origin, why);
    return MU_E_INVALID;
}
