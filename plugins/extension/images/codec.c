/* See codec.h. */
#include "codec.h"

#include <ctype.h>

#include <jansson.h>

#include "containers/images/built.h"
#include "containers/images/codec_credentials.h"
#include "containers/images/packed.h"
#include "containers/images/pins.h"
#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/texts.h"

#define OCI "application/vnd.oci.image."
#define DOCKER "application/vnd.docker."

static void release_blobs(struct img_image *image)
{
    free(mu_steal(&image->blobs));
    image->count = 0;
}

void img_image_release(struct img_image *image)
{
    release_blobs(image);
    free(mu_steal(&image->build));
    mu_strings_release(&image->platforms);
}

bool img_parse_digest(const char *text, char out_hex[IMG_HEX + 1])
{
    if (!plug_is_digest(text)) {
        return false;
    }
    memcpy(out_hex, text + strlen(IMG_SHA), IMG_HEX + 1);
    return true;
}

/* The grammar of the OCI distribution specification, "Pulling manifests". */
bool img_is_repository(const char *text)
{
    if (text == NULL || strlen(text) > IMG_REPOSITORY_MAX) {
        return false;
    }
    for (;;) {
        size_t word = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789");
        text += word;
        if (word == 0 || *text == '\0') {
            return word > 0;
        }
        text += *text == '-'                   ? strspn(text, "-")
                : strncmp(text, "__", 2) == 0  ? 2
                : strchr("._/", *text) != NULL ? 1
                                               : 0;
    }
}

bool img_parse_name(const char *name, struct img_image *out)
{
    if (!plug_image_is_pushed(name)) {
        return false;
    }
    name += sizeof(PLUG_PUSHED_HOST);
    size_t len = strcspn(name, "@");
    if (len > IMG_REPOSITORY_MAX || name[len] != '@') {
        return false;
    }
    memcpy(out->repository, name, len);
    out->repository[len] = '\0';
    return img_is_repository(out->repository) &&
           img_parse_digest(name + len + 1, out->manifest);
}

char *img_format_name(const struct img_image *image)
{
    return plug_format(PLUG_PUSHED_HOST "/%s@" IMG_SHA "%s", image->repository,
                       image->manifest);
}

size_t img_group_len(const char *repository)
{
    const char *slash = strrchr(repository, '/');
    return slash != NULL ? (size_t)(slash - repository) + 1 : 0;
}

bool img_same_group(const char *a, const char *b)
{
    return img_group_len(a) == img_group_len(b) && strncmp(a, b, img_group_len(a)) == 0;
}

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static bool
copy_word(const char *text, size_t len, const char *marks, char *out, size_t size)
{
    for (size_t i = 0; i < len; i++) {
        if (!isalnum((unsigned char)text[i]) && strchr(marks, text[i]) == NULL) {
            return false;
        }
    }
    return len > 0 && len < size && snprintf(out, size, "%.*s", (int)len, text) > 0;
}

bool img_parse_source(const char *name, struct img_source *out)
{
    size_t len = plug_registry_length(name);
    const char *path = name + len + (len > 0);
    size_t path_len = strcspn(path, ":@");
    const char *mark = strchr(path, '@') != NULL ? strchr(path, '@') : path + path_len;
    const char *reference = *mark != '\0' ? mark + 1 : "latest";
    if (len > 0 &&
        !copy_word(name, len, ".-_:[]", out->registry, sizeof(out->registry))) {
        return false;
    }
    bool is_hub = len == 0 || strcmp(out->registry, "docker.io") == 0 ||
                  strcmp(out->registry, "index.docker.io") == 0;
    if (is_hub) {
        (void)snprintf(out->registry, sizeof(out->registry), "docker.io");
    }
    const char *owner = is_hub && memchr(path, '/', path_len) == NULL ? "library/" : "";
    return snprintf(out->path, sizeof(out->path), "%s%.*s", owner, (int)path_len, path) <
               (int)sizeof(out->path) &&
           img_is_repository(out->path) && reference[0] != '.' &&
           (*mark != '@' || plug_is_digest(reference)) &&
           copy_word(reference, strlen(reference), *mark == '@' ? ":" : "._-",
                     out->reference, sizeof(out->reference));
}

bool img_decode_login_wish(const char *text, size_t len, struct img_login_wish *out)
{
    json_auto_t *root = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
    const char *project = text_of(root, "project"), *image = text_of(root, "image");
    const char *config = text_of(root, "docker_config");
    struct img_source source;
    if (project == NULL || project[0] != '/' || strlen(project) >= MU_APP_ID_MAX ||
        image == NULL || config == NULL || !img_parse_source(image, &source)) {
        return false;
    }
    *out = (struct img_login_wish){plug_strdup(project), plug_strdup(image),
                                   plug_strdup(config)};
    return true;
}

void img_login_wish_release(struct img_login_wish *wish)
{
    free(wish->project);
    free(wish->image);
    free(wish->config);
}

enum { INDEX_PLATFORMS_MAX = 32 };

bool img_decode_index(const char *text,
                      size_t len,
                      const char *platform,
                      struct img_image *image)
{
    json_auto_t *root = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
    const json_t *entries = json_object_get(root, "manifests"), *entry;
    size_t i;
    bool is_plain = false;
    json_array_foreach (entries, i, entry) {
        const json_t *about = json_object_get(entry, "platform");
        const char *cpu = text_of(about, "architecture");
        char name[IMG_PLATFORM_SIZE];
        /* Attestations have the system "unknown". */
        if (!plug_same_text(text_of(about, "os"), "linux") || cpu == NULL ||
            !plug_is_digest(text_of(entry, "digest")) ||
            snprintf(name, sizeof(name), "linux/%s", cpu) >= (int)sizeof(name)) {
            continue;
        }
        if (!plug_is_listed(&image->platforms, name) &&
            image->platforms.count < INDEX_PLATFORMS_MAX) {
            mu_strings_add(&image->platforms, name);
        }
        /* Hosts do not tell their variant. An image without one runs on all of them, and
         * otherwise builders list the oldest one first. */
        bool has_variant = text_of(about, "variant") != NULL;
        bool is_better = image->platform[0] == '\0' || (!is_plain && !has_variant);
        if (strcmp(name, platform) == 0 && is_better &&
            img_parse_digest(text_of(entry, "digest"), image->manifest)) {
            memcpy(image->platform, name, strlen(name) + 1);
            is_plain = !has_variant;
        }
    }
    return json_is_array(entries);
}

static int add_blob(struct img_image *image, const json_t *from, struct mu_error *err)
{
    json_int_t size = json_integer_value(json_object_get(from, "size"));
    struct img_blob blob = {.size = (uint64_t)size};
    if (!img_parse_digest(text_of(from, "digest"), blob.hex) || size <= 0 ||
        blob.size > IMG_SIZE_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "each blob needs a 'digest' with sha256, and a 'size' above 0");
    }
    for (size_t i = 0; i < image->count; i++) {
        if (strcmp(image->blobs[i].hex, blob.hex) == 0) { /* layers may repeat */
            return image->blobs[i].size == blob.size
                       ? 0
                       : mu_fail(err, MU_E_INVALID, "the blob %s has two sizes",
                                 blob.hex);
        }
    }
    if (image->count == IMG_BLOBS_MAX) {
        return mu_fail(err, MU_E_INVALID, "it has more than %d blobs", IMG_BLOBS_MAX);
    }
    image->blobs = plug_realloc(image->blobs, (image->count + 1) * sizeof(blob));
    image->blobs[image->count++] = blob;
    return 0;
}

static int
add_part(struct img_image *image, const json_t *part, bool is_layer, struct mu_error *err)
{
    static const char *const configs[] = {
        OCI "config.v1+json", DOCKER "container.image.v1+json", PLUG_PACKED_CONFIG_TYPE};
    static const char *const layers[] = {OCI "layer.v1.tar",
                                         OCI "layer.v1.tar+gzip",
                                         OCI "layer.v1.tar+zstd",
                                         DOCKER "image.rootfs.diff.tar",
                                         DOCKER "image.rootfs.diff.tar.gzip",
                                         PLUG_PACKED_LAYER_TYPE};
    const char *type = text_of(part, "mediaType");
    if (type == NULL ||
        !(is_layer ? plug_is_among(type, layers, PLUG_COUNT_OF(layers))
                   : plug_is_among(type, configs, PLUG_COUNT_OF(configs)))) {
        return mu_fail(err, MU_E_INVALID, "its %s has the unknown media type '%.100s'",
                       is_layer ? "layer" : "config", type != NULL ? type : "");
    }
    /* Engines are written in Go, which matches the names of members in any case, and with
     * Unicode's folding. So only a list of known names keeps "urls" out. */
    static const char *const known[] = {"mediaType", "digest", "size", "annotations"};
    size_t known_count = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(known); i++) {
        known_count += json_object_get(part, known[i]) != NULL;
    }
    return known_count == json_object_size(part)
               ? add_blob(image, part, err)
               : mu_fail(err, MU_E_INVALID,
                         "a blob has 'urls' or another unknown member");
}

int img_decode_manifest(const char *text,
                        size_t len,
                        struct img_image *image,
                        struct mu_error *err)
{
    static const char *const types[] = {OCI "manifest.v1+json",
                                        DOCKER "distribution.manifest.v2+json"};
    json_t *root = len <= IMG_MANIFEST_MAX
                       ? json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL)
                       : NULL;
    const json_t *layers = json_object_get(root, "layers");
    const char *type = text_of(root, "mediaType");
    size_t members = 3U + (json_object_get(root, "annotations") != NULL) + (type != NULL);
    int rc = 0;
    if (json_integer_value(json_object_get(root, "schemaVersion")) != 2 ||
        !json_is_array(layers) || json_object_size(root) != members ||
        (type != NULL && !plug_is_among(type, types, PLUG_COUNT_OF(types)))) {
        rc = mu_fail(err, MU_E_INVALID,
                     "it is no manifest of one image, in OCI's or Docker's format");
    }
    release_blobs(image);
    image->media_type = types[plug_same_text(type, types[1])];
    image->blobs = PLUG_NEW(struct img_blob);
    image->blobs[image->count++].size = len;
    memcpy(image->blobs[0].hex, image->manifest, sizeof(image->manifest));
    image->is_packed = plug_same_text(
        text_of(json_object_get(root, "config"), "mediaType"), PLUG_PACKED_CONFIG_TYPE);
    rc = rc < 0 ? rc : add_part(image, json_object_get(root, "config"), false, err);
    for (size_t i = 0; rc == 0 && i < json_array_size(layers); i++) {
        rc = add_part(image, json_array_get(layers, i), true, err);
    }
    if (rc < 0) {
        img_image_release(image);
    }
    json_decref(root);
    return rc;
}

enum { BUILD_DEPTH_MAX = 8 };

/* One deeply nested record would make the list of images unreadable for all clients. */
/* NOLINTNEXTLINE(misc-no-recursion): at most `levels` deep */
static bool is_shallow(json_t *value, int levels)
{
    size_t i;
    const char *key;
    json_t *inner;
    bool fits = levels > 0;
    json_array_foreach (value, i, inner) {
        fits = fits && is_shallow(inner, levels - 1);
    }
    json_object_foreach (value, key, inner) {
        fits = fits && is_shallow(inner, levels - 1);
    }
    return fits;
}

static int decode_build(json_t *build, struct img_image *image, struct mu_error *err)
{
    size_t len = json_dumpb(build, NULL, 0, JSON_COMPACT);
    bool is_valid = len <= PLUG_BUILD_RECORD_MAX &&
                    json_is_object(json_object_get(build, "inputs")) &&
                    json_is_object(json_object_get(build, "facts")) &&
                    text_of(build, "platform") != NULL;
    if (!is_valid || !is_shallow(build, BUILD_DEPTH_MAX)) {
        return mu_fail(err, MU_E_INVALID,
                       "'build' needs 'inputs', 'platform' and 'facts', in at most %d "
                       "bytes and %d levels",
                       PLUG_BUILD_RECORD_MAX, BUILD_DEPTH_MAX);
    }
    image->build = json_dumps(build, JSON_COMPACT);
    return 0;
}

int img_decode(const char *text, size_t len, struct img_image *out, struct mu_error *err)
{
    json_t *root = len <= IMG_MANIFEST_MAX ? json_loadb(text, len, 0, NULL) : NULL;
    const char *repository = text_of(root, "repository");
    const char *manifest = text_of(root, "manifest");
    const char *id = text_of(root, "image_id");
    const json_t *blobs = json_object_get(root, "blobs");
    int rc = 0;
    *out = (struct img_image){.pushed_ms =
                                  json_integer_value(json_object_get(root, "pushed_ms"))};
    if (!img_is_repository(repository)) {
        rc = mu_fail(err, MU_E_INVALID,
                     "it needs a 'repository' such as \"shop/web\", of at most %d "
                     "lower-case letters, digits and separators",
                     IMG_REPOSITORY_MAX);
    } else if (manifest != NULL && !img_parse_digest(manifest, out->manifest)) {
        rc = mu_fail(err, MU_E_INVALID, "'manifest' is no digest with sha256");
    } else if (id != NULL && strlen(id) >= sizeof(out->id)) {
        rc = mu_fail(err, MU_E_INVALID, "'image_id' is longer than a digest");
    } else if (manifest == NULL && !json_is_array(blobs)) {
        rc = mu_fail(err, MU_E_INVALID, "it has neither 'manifest' nor 'blobs'");
    } else {
        (void)snprintf(out->repository, sizeof(out->repository), "%s", repository);
        (void)snprintf(out->id, sizeof(out->id), "%s", id != NULL ? id : "");
    }
    if (rc == 0 && json_object_get(root, "build") != NULL) {
        rc = decode_build(json_object_get(root, "build"), out, err);
    }
    for (size_t i = 0; rc == 0 && i < json_array_size(blobs); i++) {
        rc = add_blob(out, json_array_get(blobs, i), err);
    }
    json_decref(root);
    return rc;
}

int img_decode_record(const char *text, size_t len, struct img_image *out)
{
    int rc = img_decode(text, len, out, NULL);
    json_auto_t *root = rc == 0 ? json_loadb(text, len, 0, NULL) : NULL;
    if (!img_parse_digest(text_of(root, "copy_of"), out->copy_of)) {
        return rc;
    }
    const char *platform = text_of(root, "platform");
    (void)snprintf(out->platform, sizeof(out->platform), "%s",
                   platform != NULL ? platform : "");
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(root, "platforms"), i, name) {
        if (json_is_string(name)) {
            mu_strings_add(&out->platforms, json_string_value(name));
        }
    }
    return rc;
}

void img_write_digest(struct mu_jw *w, const char *key, const char *hex)
{
    mu_auto_free char *digest = plug_format(IMG_SHA "%s", hex);
    mu_jw_kv_string(w, key, digest);
}

void img_write_build(struct mu_jw *w, const struct img_image *image)
{
    if (image->build != NULL) {
        mu_jw_key(w, "build");
        mu_jw_raw(w, image->build, strlen(image->build));
    }
}

void img_encode(const struct img_image *image, struct mu_buf *out)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "repository", image->repository);
    img_write_digest(&w, "manifest", image->manifest);
    mu_jw_kv_string(&w, "image_id", image->id);
    mu_jw_kv_int(&w, "pushed_ms", image->pushed_ms);
    img_write_build(&w, image);
    if (image->copy_of[0] != '\0') {
        img_write_digest(&w, "copy_of", image->copy_of);
        mu_jw_kv_string(&w, "platform", image->platform);
        plug_kv_array(&w, "platforms");
        for (size_t i = 0; i < image->platforms.count; i++) {
            mu_jw_string(&w, image->platforms.v[i]);
        }
        mu_jw_array_end(&w);
    }
    plug_kv_array(&w, "blobs");
    for (size_t i = 0; i < image->count; i++) {
        mu_jw_object_begin(&w);
        img_write_digest(&w, "digest", image->blobs[i].hex);
        plug_kv_uint(&w, "size", image->blobs[i].size);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
}
