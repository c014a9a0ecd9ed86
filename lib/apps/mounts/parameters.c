/* See parameters.h. */
#include "apps/mounts/parameters.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apps/backups/pins.h"
#include "base/alloc.h"
#include "containers/docker_options.h"
#include "os/beyond_posix.h"

enum plug_mount_kind plug_kind_of_host_path(const char *path)
{
    return plug_may_hold_data(path) ? PLUG_MOUNT_HOST_PATH : PLUG_MOUNT_SYSTEM;
}

/* ---- mount ---- */

/* The fields of one `mount`. NULL: not given. */
struct mount_fields {
    const char *type, *source, *target, *read_only, *no_copy, *driver;
    bool has_options, is_in_memory, is_unclear;
};

/* Cut the next field from a line of CSV. In a quoted field, "" is one quotation mark. */
static char *cut_csv_field(char **rest, bool *is_unclear)
{
    char *field = *rest;
    if (field[0] != '"') {
        (void)os_split(rest, ",");
        *is_unclear |= strpbrk(field, "\"\r\n") != NULL;
        return field;
    }
    char *from = field + 1, *to = field;
    while (from[0] != '\0' && (from[0] != '"' || from[1] == '"')) {
        *to++ = from[0];
        from += from[0] == '"' ? 2 : 1;
    }
    bool has_more = strncmp(from, "\",", 2) == 0;
    *is_unclear |= !has_more && strcmp(from, "\"") != 0;
    *rest = has_more ? from + 2 : NULL;
    *to = '\0';
    return field;
}

static void read_mount_field(struct mount_fields *f, const char *key, const char *value)
{
    const struct {
        const char *key, **slot;
    } slots[] = {
        {"type", &f->type},
        {"source", &f->source},
        {"src", &f->source},
        {"target", &f->target},
        {"destination", &f->target},
        {"dst", &f->target},
        {"readonly", &f->read_only},
        {"ro", &f->read_only},
        {"volume-nocopy", &f->no_copy},
        {"volume-driver", &f->driver},
    };
    for (size_t i = 0; i < MU_COUNT_OF(slots); i++) {
        if (strcmp(key, slots[i].key) == 0) {
            f->is_unclear |= *slots[i].slot != NULL;
            *slots[i].slot = value;
            return;
        }
    }
    f->has_options = true;
    f->is_in_memory |= strcmp(key, "volume-opt") == 0 && strcmp(value, "type=tmpfs") == 0;
    f->is_unclear |= !plug_option_is_in(
        " volume-opt volume-label bind-propagation consistency tmpfs-size tmpfs-mode ",
        key);
}

/* A key without a value is true. */
static bool is_switched_on(const char *value)
{
    return value != NULL &&
           (value[0] == '\0' || strcmp(value, "1") == 0 ||
            strcasecmp(value, "true") == 0 || strcasecmp(value, "t") == 0);
}

static enum plug_mount_kind kind_of_fields(const struct mount_fields *f)
{
    const char *type = f->type != NULL ? f->type : "volume";
    const char *source = f->source != NULL ? f->source : "";
    if (f->is_unclear || f->target == NULL) {
        return PLUG_MOUNT_UNKNOWN;
    }
    if (strcmp(type, "bind") == 0 && source[0] == '/') {
        return plug_kind_of_host_path(source);
    }
    if (strcmp(type, "tmpfs") == 0) {
        return PLUG_MOUNT_SCRATCH;
    }
    if (strcmp(type, "volume") != 0 || source[0] == '/') {
        return PLUG_MOUNT_UNKNOWN;
    }
    if (f->is_in_memory) {
        return PLUG_MOUNT_SCRATCH;
    }
    return source[0] != '\0' ? PLUG_MOUNT_ENGINE_VOLUME : PLUG_MOUNT_ANONYMOUS;
}

static void parse_mount(const char *value, struct plug_mount_parameter *p)
{
    static const char start[] = "type=volume,target=", source_key[] = ",source=";
    struct mount_fields f = {0};
    for (char *rest = p->copy; rest != NULL;) {
        char *given = cut_csv_field(&rest, &f.is_unclear);
        const char *key = os_split(&given, "=");
        read_mount_field(&f, key, given != NULL ? given : "");
    }
    p->kind = kind_of_fields(&f);
    p->source = f.source != NULL ? f.source : "";
    p->target = f.target != NULL ? f.target : "";
    p->is_writable = !is_switched_on(f.read_only);
    p->has_options = f.has_options || p->kind == PLUG_MOUNT_UNKNOWN ||
                     (f.driver != NULL && strcmp(f.driver, "local") != 0);
    if (strncmp(value, start, strlen(start)) != 0) {
        return;
    }
    const char *after_target = value + strlen(start);
    after_target += strcspn(after_target, ",\"\r\n");
    if (strncmp(after_target, source_key, strlen(source_key)) == 0) {
        p->from_source = after_target + strlen(source_key);
    }
    p->is_of_compose = f.source == NULL || p->from_source[0] != '\0';
}

/* ---- the other parameters ---- */

/* `options` has commas between its words, and may be NULL. This cuts it. */
static bool has_read_only_option(char *options)
{
    bool has = false;
    while (options != NULL) {
        has |= strcmp(os_split(&options, ","), "ro") == 0;
    }
    return has;
}

/* "TARGET", or "SOURCE:TARGET" with any ":OPTIONS". */
static void parse_volume(struct plug_mount_parameter *p)
{
    char *rest = p->copy;
    if (strchr(rest, ':') != NULL) {
        p->source = os_split(&rest, ":");
    }
    p->target = os_split(&rest, ":");
    p->is_writable = !has_read_only_option(rest);
    if (p->source[0] == '/') {
        p->kind = plug_kind_of_host_path(p->source);
    } else {
        p->kind = p->source[0] != '\0' ? PLUG_MOUNT_ENGINE_VOLUME : PLUG_MOUNT_ANONYMOUS;
    }
}

/* "TARGET", with any ":OPTIONS". Docker passes the options to mount(2). */
static void parse_tmpfs(struct plug_mount_parameter *p)
{
    char *options = p->copy;
    p->target = os_split(&options, ":");
    bool leads_out = options != NULL && (strstr(options, "bind") != NULL ||
                                         strstr(options, "shared") != NULL ||
                                         strstr(options, "remount") != NULL);
    p->kind = leads_out ? PLUG_MOUNT_UNKNOWN : PLUG_MOUNT_SCRATCH;
    p->is_writable = !has_read_only_option(options);
}

/* "CONTAINER", with any ":OPTIONS". Only Docker knows the targets. */
static void parse_volumes_from(struct plug_mount_parameter *p)
{
    char *options = p->copy;
    p->source = os_split(&options, ":");
    p->kind = PLUG_MOUNT_ENGINE_VOLUME;
    p->is_writable = !has_read_only_option(options);
}

bool plug_mount_parameter_parse(const char *key,
                                const char *value,
                                struct plug_mount_parameter *out)
{
    if (!plug_option_is_in(" mount volume v tmpfs volumes-from ", key)) {
        return false;
    }
    *out = (struct plug_mount_parameter){
        .source = "", .target = "", .from_source = "", .copy = mu_xstrdup(value)};
    if (plug_option_is_in(" mount ", key)) {
        parse_mount(value, out);
    } else if (plug_option_is_in(" tmpfs ", key)) {
        parse_tmpfs(out);
    } else if (plug_option_is_in(" volumes-from ", key)) {
        parse_volumes_from(out);
    } else {
        parse_volume(out);
    }
    out->is_writable |= out->kind == PLUG_MOUNT_UNKNOWN;
    return true;
}

void plug_mount_parameter_release(struct plug_mount_parameter *p)
{
    free(p->copy);
    *p = (struct plug_mount_parameter){0};
}
