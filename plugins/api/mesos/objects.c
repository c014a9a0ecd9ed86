/* See objects.h. */
#include "objects.h"

#include <string.h>

#include "kit/json_members.h"
#include "peers/mesos_release.h"
#include "views/version_member.h"

void mso_write_time(struct mu_jw *w, const char *key, int64_t wall_ms)
{
    mu_jw_key(w, key);
    mu_jw_milli_double(w, wall_ms); /* divides by 1000, which gives seconds */
}

/* Attributes that are numbers are written as numbers. */
void mso_write_attributes(struct mu_jw *w, const struct mu_pairs *p)
{
    plug_kv_object(w, "attributes");
    for (size_t i = 0; p != NULL && i < p->count; i++) {
        int64_t milli;
        mu_jw_key(w, p->v[i].key);
        if (mu_milli_parse(p->v[i].value, &milli, NULL) == 0) {
            mu_jw_milli_double(w, milli);
        } else {
            mu_jw_string(w, p->v[i].value);
        }
    }
    mu_jw_object_end(w);
}

void mso_write_labels(struct mu_jw *w, const struct mu_pairs *labels)
{
    plug_kv_array(w, "labels");
    for (size_t i = 0; i < labels->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "key", labels->v[i].key);
        mu_jw_kv_string(w, "value", labels->v[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mso_write_strings(struct mu_jw *w,
                       const char *key,
                       const char *const *v,
                       size_t count)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < count; i++) {
        mu_jw_string(w, v[i]);
    }
    mu_jw_array_end(w);
}

static void write_flag(void *arg, const void *row)
{
    const struct mu_flag_row *flag = row;
    struct mu_jw *w = arg;
    mu_jw_kv_string(w, flag->name, flag->value);
}

struct wanted {
    struct mu_jw *w;
    const char *name;
};

static void write_wanted(void *arg, const void *row)
{
    const struct wanted *wanted = arg;
    const struct mu_flag_row *flag = row;
    if (strcmp(flag->name, wanted->name) == 0 && flag->value != NULL &&
        flag->value[0] != '\0') {
        write_flag(wanted->w, flag);
    }
}

void mso_write_flag(const struct plug_viewer *v, struct mu_jw *w, const char *name)
{
    struct wanted wanted = {w, name};
    /* If the user may not see the flags, this fails with MU_E_UNSUPPORTED and writes
     * nothing. */
    (void)plug_view(v, MU_Q_FLAGS, NULL, write_wanted, &wanted);
}

void mso_write_flags(const struct plug_viewer *v, struct mu_jw *w)
{
    if (!plug_may(v, MU_ACTION_VIEW_FLAGS, NULL)) {
        return;
    }
    plug_kv_object(w, "flags");
    (void)plug_view(v, MU_Q_FLAGS, NULL, write_flag, w);
    mu_jw_object_end(w);
}

void mso_write_version(struct mu_jw *w, const char *own)
{
    mu_jw_kv_string(w, "version", PLUG_MESOS_VERSION);
    plug_kv_version(w, "muster_version", "muster_build", own);
}

static void write_own_version(void *arg, const void *row)
{
    mso_write_version(arg, ((const struct mu_process_row *)row)->version);
}

/* Write the members of /version. The build time is left out, so that builds are
 * reproducible. */
void mso_write_build(const struct mu_core *core, struct mu_jw *w)
{
    (void)core->query(core, MU_Q_PROCESS, NULL, write_own_version, w); /* one row */
    mu_jw_kv_string(w, "build_date", "");
    mu_jw_key(w, "build_time");
    mu_jw_milli_double(w, 0);
    mu_jw_kv_string(w, "build_user", "");
}

void mso_write_waiting(struct mu_jw *w, const char *what)
{
    plug_kv_optional(w, "waiting_for", what);
}

void mso_write_empty(struct mu_jw *w, const char *key)
{
    plug_kv_array(w, key);
    mu_jw_array_end(w);
}
