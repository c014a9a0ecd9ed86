#include "codec_user.h"

#include <jansson.h>

#include "kit/alloc.h"
#include "kit/texts.h"

/* The layout of a header in the format "ustar" (POSIX, pax). */
enum {
    TAR_BLOCK = 512,
    TAR_SIZE_AT = 124,
    TAR_SIZE_LEN = 12,
    TAR_TYPE_AT = 156,
    TAR_LINK_AT = 157,
    TAR_LINK_LEN = 100,
};

int dkr_decode_image_user(const char *body,
                          size_t len,
                          char **out_id,
                          char **out_user,
                          struct mu_strings *out_volumes,
                          struct mu_error *err)
{
    json_auto_t *root = json_loadb(body, len, JSON_DECODE_INT_AS_REAL, NULL);
    const char *id = json_string_value(json_object_get(root, "Id"));
    const char *user =
        json_string_value(json_object_get(json_object_get(root, "Config"), "User"));
    if (id == NULL) {
        return mu_fail(err, MU_E_PROTOCOL, "docker engine: image without id");
    }
    *out_id = plug_strdup(id);
    *out_user = plug_strdup(user != NULL ? user : "");
    json_t *volumes = json_object_get(json_object_get(root, "Config"), "Volumes");
    for (void *at = json_object_iter(volumes); at != NULL;
         at = json_object_iter_next(volumes, at)) {
        mu_strings_add(out_volumes, json_object_iter_key(at));
    }
    return 0;
}

/* An extended header has lines such as "30 linkpath=TARGET". */
static char *extended_link(const char *data, size_t len)
{
    static const char key[] = " linkpath=";
    mu_auto_free char *text = plug_copy(data, len);
    const char *at = strstr(text, key);
    return at != NULL ? mu_xstrndup(at + strlen(key), strcspn(at + strlen(key), "\n"))
                      : NULL;
}

char *dkr_decode_archive(const char *tar, size_t len, char **out_link)
{
    mu_auto_free char *link = NULL;
    for (size_t at = 0; at + TAR_BLOCK <= len;) {
        const char *head = tar + at;
        const char *digits = head + TAR_SIZE_AT;
        uint64_t size = 0;
        for (int i = 0; i < TAR_SIZE_LEN && digits[i] >= '0' && digits[i] <= '7'; i++) {
            size = size * 8 + (uint64_t)(digits[i] - '0');
        }
        at += TAR_BLOCK;
        if (size > len - at) {
            break;
        }
        char type = head[TAR_TYPE_AT];
        if (type == '2') {
            *out_link = link != NULL ? mu_steal(&link)
                                     : plug_copy(head + TAR_LINK_AT, TAR_LINK_LEN);
        }
        if (type != 'x') {
            return type == '0' ? plug_copy(tar + at, size) : NULL;
        }
        free(link);
        link = extended_link(tar + at, size);
        at += (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
    }
    return NULL;
}

/* The plugin has encoded the body itself, so only a lack of memory can fail. */
static char *dump_body(const json_t *root)
{
    char *text = json_dumps(root, JSON_COMPACT);
    if (text == NULL) {
        abort();
    }
    return text;
}

char *dkr_encode_reader(const char *create_body, const char *image_id)
{
    json_auto_t *real = json_loads(create_body, 0, NULL);
    /* The engine wants a command, although the container never starts. */
    json_auto_t *root = json_pack(
        "{s:s, s:[s], s:O, s:{s:s}}", "Image", image_id, "Entrypoint", "/none", "Labels",
        json_object_get(real, "Labels"), "HostConfig", "NetworkMode", "none");
    return dump_body(root);
}

static void append_to(json_t *object, const char *key, json_t *value)
{
    if (json_object_get(object, key) == NULL) {
        (void)json_object_set_new(object, key, json_array());
    }
    if (json_array_append_new(json_object_get(object, key), value) < 0) {
        abort();
    }
}

static void append_bind(json_t *root, const char *source, const char *target)
{
    append_to(
        json_object_get(root, "HostConfig"), "Mounts",
        json_pack("{s:s, s:s, s:s}", "Type", "bind", "Source", source, "Target", target));
}

char *dkr_encode_filler(const char *create_body,
                        const char *image_id,
                        const char *source,
                        const char *target)
{
    mu_auto_free char *reader = dkr_encode_reader(create_body, image_id);
    json_auto_t *root = json_loads(reader, 0, NULL);
    json_t *host = json_object_get(root, "HostConfig");
    if (source != NULL) {
        append_bind(root, source, "/.muster-source");
        /* See put_seeded() in settings/spec.c. */
        append_to(host, "Mounts",
                  json_pack("{s:s, s:s, s:{s:{s:s, s:{s:s, s:s, s:s}}}}", "Type",
                            "volume", "Target", target, "VolumeOptions", "DriverConfig",
                            "Name", "local", "Options", "type", "none", "o", "bind",
                            "device", source));
        return dump_body(root);
    }
    size_t i;
    json_t *mount;
    json_auto_t *real = json_loads(create_body, 0, NULL);
    json_array_foreach (json_object_get(json_object_get(real, "HostConfig"), "Mounts"), i,
                        mount) {
        if (json_object_get(mount, "Source") == NULL &&
            json_object_get(mount, "VolumeOptions") != NULL) {
            append_to(host, "Mounts", json_incref(mount));
        }
    }
    return dump_body(root);
}

void dkr_encode_binds(char **io_body, const struct mu_pairs *binds)
{
    if (*io_body == NULL || binds->count == 0) {
        return;
    }
    json_auto_t *root = json_loads(*io_body, 0, NULL);
    for (size_t i = 0; i < binds->count; i++) {
        append_bind(root, binds->v[i].value, binds->v[i].key);
    }
    free(*io_body);
    *io_body = dump_body(root);
}

void dkr_encode_user(char **io_body, const struct plug_user *user)
{
    if (*io_body == NULL) {
        return;
    }
    json_auto_t *root = json_loads(*io_body, 0, NULL);
    json_t *host = json_object_get(root, "HostConfig");
    if (json_object_set_new(root, "User", json_sprintf("%u:%u", user->uid, user->gid)) <
        0) {
        abort();
    }
    for (size_t i = 0; i < user->group_count; i++) {
        if (user->groups[i] != user->gid) {
            append_to(host, "GroupAdd", json_sprintf("%u", user->groups[i]));
        }
    }
    if (user->uid != 0) {
        /* A setuid program of the image must not turn this user into root. */
        append_to(host, "SecurityOpt", json_string("no-new-privileges"));
    }
    free(*io_body);
    *io_body = dump_body(root);
}

static bool has_traefik_routes(json_t *labels)
{
    const char *key;
    const json_t *value;
    json_object_foreach (labels, key, value) {
        bool opts_out = strcmp(key, "traefik.enable") == 0 &&
                        plug_same_text(json_string_value(value), "false");
        if (strncasecmp(key, "traefik.", 8) == 0 && !opts_out) {
            return true;
        }
    }
    return false;
}

bool dkr_encode_unrouted(char **io_body, const char *image, size_t len)
{
    json_auto_t *seen = json_loadb(image, len, JSON_DECODE_INT_AS_REAL, NULL);
    json_t *of_image = json_object_get(json_object_get(seen, "Config"), "Labels");
    json_auto_t *root = *io_body != NULL && has_traefik_routes(of_image)
                            ? json_loads(*io_body, 0, NULL)
                            : NULL;
    json_t *own = json_object_get(root, "Labels");
    if (own == NULL || has_traefik_routes(own)) {
        return false;
    }
    bool is_news = json_object_get(own, "traefik.enable") == NULL;
    (void)json_object_set_new(own, "traefik.enable", json_string("false"));
    /* Traefik ignores the case of a key. */
    for (void *at = json_object_iter(of_image); at != NULL;
         at = json_object_iter_next(of_image, at)) {
        if (strcasecmp(json_object_iter_key(at), "traefik.enable") == 0) {
            (void)json_object_set_new(own, json_object_iter_key(at),
                                      json_string("false"));
        }
    }
    free(*io_body);
    *io_body = dump_body(root);
    return is_news;
}
