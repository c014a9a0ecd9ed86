/* See declared.h. */
#include "loader/declared.h"

#include <string.h>

#include "base/alloc.h"
#include "flags/defaults.h"

static bool is_older(const struct mu_plugin *p)
{
    return !MU_HAS(struct mu_plugin, p, traits);
}

static struct older_plugin row_of(const struct mu_plugin *p)
{
    for (size_t i = 0; i < MU_COUNT_OF(plugin_defaults.older); i++) {
        const struct older_plugin *row = &plugin_defaults.older[i];
        if (row->kind == p->kind && strcmp(row->name, p->name) == 0) {
            return *row;
        }
    }
    return (struct older_plugin){0};
}

bool declared_trait(const struct mu_plugin *p, enum mu_plugin_traits trait)
{
    return ((is_older(p) ? row_of(p).traits : p->traits) & trait) != 0;
}

const char *declared_address_flag(const struct mu_plugin *p)
{
    return is_older(p) ? row_of(p).address_flag : p->address_flag;
}

static bool has_flag(const struct mu_plugin *p, const char *name)
{
    for (const struct mu_flag *f = p->flags; f != NULL && f->name != NULL; f++) {
        if (strcmp(f->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* An older plugin cannot see the election, and a quorum that does not fit it splits the
 * cluster. The plugin's create() finds all other mistakes. */
static void check_older(const struct mu_plugin *p,
                        const struct mu_flags *values,
                        const struct mu_setup *setup,
                        struct mu_buf *errors)
{
    const char *flag = row_of(p).peers_flag;
    if (flag == NULL || !has_flag(p, "quorum")) {
        return;
    }
    const char *const *peers = NULL;
    bool is_for_several = mu_flags_int(values, "quorum") > 1 ||
                          (has_flag(p, flag) && mu_flags_list(values, flag, &peers) > 1);
    if (setup->has_shared_election && !mu_flags_is_set(values, "quorum")) {
        (void)mu_buf_printf(errors,
                            "registry %s with an election between masters needs "
                            "--quorum: 1 for one master alone, 2 for three, 3 for five\n",
                            p->name);
    } else if (!setup->has_shared_election && is_for_several) {
        (void)mu_buf_printf(
            errors,
            "--quorum or --%s is for several masters, but they have no election, so each "
            "of them would lead. Give all masters --%s=%s\n",
            flag, plugin_defaults.service.flag, plugin_defaults.service.form);
    }
}

bool declared_check_flags(const struct mu_plugin *p,
                          const struct mu_flags *values,
                          const struct mu_setup *setup,
                          struct mu_buf *errors)
{
    size_t before = errors->len;
    if (is_older(p)) {
        check_older(p, values, setup, errors);
    } else if (p->check_flags != NULL) {
        p->check_flags(values, setup, errors);
    }
    if (errors->len > before && errors->data[errors->len - 1] != '\n') {
        (void)mu_buf_putc(errors, '\n');
    }
    return errors->len == before;
}
