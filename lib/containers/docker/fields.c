#include "fields.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "text.h"

static void release_one(struct mu_engine_field *field)
{
    free(field->key);
    free(field->text);
}

void dkr_fields_release(struct mu_engine_fields *f)
{
    for (size_t i = 0; i < f->count; i++) {
        release_one(&f->v[i]);
    }
    free(f->v);
    *f = (struct mu_engine_fields){0};
}

static struct mu_engine_field *add(struct mu_engine_fields *f,
                                   enum mu_engine_field_type type,
                                   const char *path,
                                   const char *key)
{
    f->v = plug_grow(f->v, f->count, &f->cap, sizeof(f->v[0]));
    struct mu_engine_field *field = &f->v[f->count++];
    *field =
        (struct mu_engine_field){.type = type, .path = path, .key = plug_strdup(key)};
    return field;
}

void dkr_fields_string(struct mu_engine_fields *f,
                       const char *path,
                       const char *key,
                       const char *text)
{
    add(f, MU_ENGINE_STRING, path, key)->text = plug_strdup(text);
}

void dkr_fields_int(struct mu_engine_fields *f, const char *path, int64_t number)
{
    add(f, MU_ENGINE_INT, path, NULL)->number = number;
}

void dkr_fields_bool(struct mu_engine_fields *f, const char *path, bool value)
{
    add(f, MU_ENGINE_BOOL, path, NULL)->number = value ? 1 : 0;
}

void dkr_fields_empty(struct mu_engine_fields *f, const char *path, const char *key)
{
    (void)add(f, MU_ENGINE_EMPTY_OBJECT, path, key); /* it needs no value */
}

void dkr_fields_move(struct mu_engine_fields *dst, struct mu_engine_fields *src)
{
    for (size_t i = 0; i < src->count; i++) {
        dst->v = plug_grow(dst->v, dst->count, &dst->cap, sizeof(dst->v[0]));
        dst->v[dst->count++] = src->v[i];
    }
    src->count = 0;
}

static bool is_at_or_below(const char *path, const char *top)
{
    size_t len = strlen(top);
    /* "HostConfig.CpuQuota" is not below "HostConfig.Cpu", so the next character must end
     * the name. */
    return strncmp(path, top, len) == 0 && (path[len] == '\0' || path[len] == '.');
}

void dkr_fields_unset(struct mu_engine_fields *f, const char *path)
{
    /* Keep the order of the remaining assignments, because a later assignment wins. */
    size_t kept = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (is_at_or_below(f->v[i].path, path)) {
            release_one(&f->v[i]);
        } else {
            f->v[kept++] = f->v[i];
        }
    }
    f->count = kept;
}

const struct mu_engine_field *dkr_fields_find(const struct mu_engine_fields *f,
                                              const char *path)
{
    /* Search from the end, because the last assignment wins. */
    for (size_t i = f->count; i > 0; i--) {
        if (dkr_equal(f->v[i - 1].path, path)) {
            return &f->v[i - 1];
        }
    }
    return NULL;
}

void dkr_fields_publish(struct mu_engine_fields *f,
                        uint16_t container_port,
                        const char *protocol,
                        const char *host_ip,
                        const char *host_port)
{
    char key[32];
    (void)snprintf(key, sizeof(key), "%u/%s", container_port, protocol); /* fits */
    dkr_fields_empty(f, "ExposedPorts.*", key);
    if (host_port != NULL) {
        dkr_fields_string(f, "HostConfig.PortBindings.*.+.HostIp", key, host_ip);
        dkr_fields_string(f, "HostConfig.PortBindings.*.$.HostPort", key, host_port);
    }
}
