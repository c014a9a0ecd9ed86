/* See codec_source.h. */
#include "definitions/changes/codec_source.h"

#include <inttypes.h>

#include <jansson.h>

#include <muster/compose_source.h>

#include "kit/alloc.h"
#include "kit/json_members.h"

/* A sealed source has the hash and a blank before its JSON object. */
#define SEAL "%016" PRIx64 " "

static const char *source_text(const struct mu_app *task)
{
    return task != NULL ? mu_compose_get_source(task->compose) : NULL;
}

static void replace_source(const struct mu_app *task, const char *text)
{
    mu_compose_set_source((struct mu_compose *)(uintptr_t)task->compose, text);
}

bool mrt_source_awaits_seal(const struct mu_app *task)
{
    return source_text(task) != NULL && source_text(task)[0] == '{';
}

void mrt_source_seal(const struct mu_app *task, uint64_t hash)
{
    if (mrt_source_awaits_seal(task)) {
        char *sealed = plug_format(SEAL "%s", hash, source_text(task));
        replace_source(task, sealed);
        free(sealed);
    }
}

json_t *mrt_source_open(const struct mu_app *task, uint64_t hash)
{
    char seal[32];
    size_t len = (size_t)snprintf(seal, sizeof(seal), SEAL, hash);
    const char *text = source_text(task);
    return text != NULL && strncmp(text, seal, len) == 0 ? json_loads(text + len, 0, NULL)
                                                         : NULL;
}

void mrt_source_encode(struct mu_jw *w, const struct mu_app *task)
{
    plug_kv_optional(w, "display_source", source_text(task));
}

void mrt_source_decode(const json_t *record, const struct mu_app *task)
{
    if (task->compose != NULL) {
        replace_source(task,
                       json_string_value(json_object_get(record, "display_source")));
    }
}
