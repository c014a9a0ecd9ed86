/* See codec_variable_uses.h. */
#include "codec_variable_uses.h"

#include "codec_fields.h"
#include "codec_records.h"
#include "kit/texts.h"

void prj_each_variable_in(const struct prj_project *j, plug_variable_use_cb cb, void *arg)
{
    for (size_t i = 0; i < j->book.members.count; i++) {
        const struct prj_member *m = &j->book.members.v[i];
        mu_auto_free char *project = prj_innermost_project(m->id);
        if (m->origin == NULL || !plug_same_text(project, j->id)) {
            continue;
        }
        struct mu_strings names = {0};
        json_auto_t *origin = json_loads(m->origin, 0, NULL);
        prj_list_decode(json_object_get(origin, "variables"), &names);
        for (size_t k = 0; k < names.count; k++) {
            /* A variable from an `env_file` is recorded as FILE:NAME. */
            const char *colon = strrchr(names.v[k], ':');
            cb(arg, m->id, colon != NULL ? colon + 1 : names.v[k]);
        }
        mu_strings_release(&names);
    }
}

void prj_each_variable_use(void *instance,
                           const char *group,
                           plug_variable_use_cb cb,
                           void *arg)
{
    struct prj *p = instance;
    struct prj_project *j = mu_omap_get(&p->projects, group);
    if (j != NULL && prj_records_read(p, j) == 0) {
        prj_each_variable_in(j, cb, arg);
    }
}
