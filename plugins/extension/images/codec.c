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

static int
add_blob(struct img_image *image, const char *hex, int64_t size, struct mu_error *err)
{
    struct img_blob blob = {.size = (uint64_t)size};
    if (hex[0] == '\0' || size <= 0 || blob.size > IMG_SIZE_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "each blob needs a 'digest' with sha256, and a 'size' above 0");
    }
    memcpy(blob.hex, hex, sizeof(blob.hex));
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

static int load_manifest(const char *text,
                         size_t len,
                         plug_oci_hash_cb hash,
                         struct plug_oci_manifest *out,
                         struct mu_error *err)
{
    if (len > IMG_MANIFEST_MAX) {
        return mu_fail(err, MU_E_INVALID, "it has more than %d bytes", IMG_MANIFEST_MAX);
    }
    return plug_oci_decode_manifest(text, len, hash, out, err);
}

static int list_blobs(const struct plug_oci_manifest *m,
                      size_t manifest_bytes,
                      struct img_image *image,
                      struct mu_error *err)
{
    release_blobs(image);
    image->media_type = m->media_type;
    image->is_packed = strcmp(m->config.media_type, PLUG_PACKED_CONFIG_TYPE) == 0;
    int rc = add_blob(image, image->manifest, (int64_t)manifest_bytes, err);
    rc = rc < 0 ? rc : add_blob(image, m->config.hex, m->config.size_bytes, err);
    for (size_t i = 0; rc == 0 && i < m->layer_count; i++) {
        rc = add_blob(image, m->layers[i].hex, m->layers[i].size_bytes, err);
    }
    return rc;
}

int img_decode_manifest(const char *text,
                        size_t len,
                        plug_oci_hash_cb hash,
                        struct img_image *image,
                        struct mu_error *err)
{
    struct plug_oci_manifest m = {0};
    int rc = load_manifest(text, len, hash, &m, err);
    if (rc == 0) {
        rc = m.is_index ? mu_fail(err, MU_E_INVALID, "it is an index of several images")
                        : list_blobs(&m, len, image, err);
    }
    if (rc < 0) {
        img_image_release(image);
    }
    plug_oci_manifest_release(&m);
    return rc;
}

enum { INDEX_PLATFORMS_MAX = 32, SEARCH_INDEXES_MAX = 16 };

/* Hosts do not tell their variant. */
static void list_platforms(const struct plug_oci_manifest *index, struct mu_strings *out)
{
    for (size_t i = 0; i < index->entry_count && out->count < INDEX_PLATFORMS_MAX; i++) {
        const struct plug_oci_platform *p = &index->entries[i].platform;
        char name[IMG_PLATFORM_SIZE];
        (void)snprintf(name, sizeof(name), "linux/%s", p->architecture);
        if ((p->os[0] == '\0' || strcmp(p->os, "linux") == 0) &&
            !plug_is_listed(out, name)) {
            mu_strings_add(out, name);
        }
    }
}

const char *img_best_platform(const struct mu_strings *platforms, const char *host)
{
    const struct plug_oci_platform own = plug_oci_parse_platform(host);
    const char *best = NULL;
    for (size_t i = 0; i < platforms->count; i++) {
        const struct plug_oci_platform p = plug_oci_parse_platform(platforms->v[i]);
        if (strcmp(platforms->v[i], host) == 0) {
            return platforms->v[i];
        }
        if (plug_oci_runs_on(&p, &own) && (best == NULL || p.architecture[0] != '\0')) {
            best = platforms->v[i];
        }
    }
    return best;
}

/* An inner index without the platform sends the search back to the outer one. */
static int
choose_entry(struct img_search *s, const char *platform, struct img_image *image)
{
    const struct plug_oci_platform host = plug_oci_parse_platform(platform);
    for (; s->depth > 0; s->depth--) {
        struct img_search_level *l = &s->levels[s->depth - 1];
        const struct plug_oci_descriptor *next;
        if (plug_oci_choose(&l->index, &host, l->entry, &next, NULL) == 0) {
            l->entry = next;
            memcpy(image->manifest, l->entry->hex, sizeof(image->manifest));
            (void)snprintf(image->platform, sizeof(image->platform), "%s", platform);
            return IMG_SEARCH_GOES_ON;
        }
        plug_oci_manifest_release(&l->index);
    }
    return IMG_SEARCH_NO_PLATFORM;
}

int img_search_take(struct img_search *s,
                    struct mu_slice text,
                    const char *platform,
                    struct img_image *image,
                    struct mu_error *err)
{
    struct plug_oci_manifest m = {0};
    int rc = load_manifest(text.data, text.len, s->hash, &m, err);
    if (rc < 0) {
        return rc;
    }
    if (m.is_index && s->depth < PLUG_OCI_DEPTH_MAX && s->seen < SEARCH_INDEXES_MAX) {
        s->seen++;
        s->levels[s->depth++] = (struct img_search_level){.index = m};
        list_platforms(&m, &image->platforms);
        return choose_entry(s, platform, image);
    }
    rc = m.is_index ? mu_fail(err, MU_E_INVALID, "it has too many nested indexes")
                    : list_blobs(&m, text.len, image, err);
    plug_oci_manifest_release(&m);
    return rc < 0 ? rc : IMG_SEARCH_FOUND;
}

void img_search_release(struct img_search *s)
{
    while (s->depth > 0) {
        plug_oci_manifest_release(&s->levels[--s->depth].index);
    }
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
        const json_t *blob = json_array_get(blobs, i);
        char hex[IMG_HEX + 1] = "";
        (void)img_parse_digest(text_of(blob, "digest"), hex); /* "" is refused below */
        rc = add_blob(out, hex, json_integer_value(json_object_get(blob, "size")), err);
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
