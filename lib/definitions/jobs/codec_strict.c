/* See codec_strict.h. */
#include "definitions/jobs/codec_strict.h"

#include <stdlib.h>

#include "definitions/json/codec_unknown.h"

bool mrt_require_object(const struct mrt_at *at, const json_t *value)
{
    if (!json_is_object(value)) {
        mrt_problem_add(at->problems, MRT_SHAPE, at->path, "error.expected.jsobject");
    }
    return json_is_object(value);
}

bool mrt_require_member(const struct mrt_at *at, const json_t *o, const char *key)
{
    char path[MRT_PATH_MAX];
    if (mrt_get(at, o, key) != NULL) {
        return true;
    }
    mrt_path(at, key, path);
    mrt_problem_add(at->problems, MRT_SHAPE, path, "error.path.missing");
    return false;
}

void mrt_refuse_unknown(const struct mrt_at *at, const json_t *body, size_t first_look_up)
{
    struct mrt_problems *p = at->problems;
    size_t first = p->unknown_count;
    mrt_unknown_find(
        p, body, &(struct mrt_subject){.kind = "jobs", .first_look_up = first_look_up});
    for (size_t i = first; i < p->unknown_count; i++) {
        struct mrt_unknown *u = &p->unknown[i];
        char path[MRT_PATH_MAX];
        /* "run.volumes[0].size" becomes "run/volumes(0)/size". */
        for (char *c = u->path; *c != '\0'; c++) {
            *c = (char)(*c == '.' ? '/' : *c == '[' ? '(' : *c == ']' ? ')' : *c);
        }
        mrt_path(at, u->path, path);
        /* The list keeps one phase, and a misspelled member often explains the rest. */
        enum mrt_phase phase = mrt_problems_shape(p) ? MRT_SHAPE : MRT_MODEL;
        if (u->suggestion != NULL) {
            mrt_problem_add(p, phase, path,
                            "is not a field that jobs have here. Did you mean '%s'?",
                            u->suggestion);
        } else {
            mrt_problem_add(p, phase, path, "is not a field that jobs have here.");
        }
        free(u->path);
    }
    p->unknown_count = first;
}
