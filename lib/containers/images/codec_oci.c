/* See codec_oci.h, and the OCI image format specification 1.1. */
#include "containers/images/codec_oci.h"

#include <ctype.h>
#include <limits.h>

#include <jansson.h>

#include "base/base64.h"
#include "base/utf8.h"
#include "containers/images/pins.h"
#include "interfaces/platforms.h"
#include "kit/alloc.h"
#include "kit/texts.h"

/* ---- platforms ---- */

/* Messages show these words, so they keep only printable ASCII. */
static void copy_word(char out[static PLUG_OCI_WORD_SIZE], const char *text, size_t len)
{
    memset(out, 0, PLUG_OCI_WORD_SIZE);
    for (size_t i = 0; i < len && i < PLUG_OCI_WORD_SIZE - 1; i++) {
        unsigned char c = (unsigned char)text[i];
        out[i] = (char)(c > ' ' && c <= '~' ? tolower(c) : '?');
    }
}

static void set_word(char out[static PLUG_OCI_WORD_SIZE], const char *text)
{
    copy_word(out, text, strlen(text));
}

static bool has_architecture(const struct plug_oci_platform *p, const char *name)
{
    return strcmp(p->architecture, name) == 0;
}

static void resolve_alias(struct plug_oci_platform *p)
{
    static const struct {
        const char *alias, *architecture, *variant;
    } rows[] = {{"x86_64", "amd64", NULL},  {"x86-64", "amd64", NULL},
                {"aarch64", "arm64", NULL}, {"i386", "386", NULL},
                {"armhf", "arm", "v7"},     {"armel", "arm", "v6"}};
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        if (has_architecture(p, rows[i].alias)) {
            set_word(p->architecture, rows[i].architecture);
            if (rows[i].variant != NULL) {
                set_word(p->variant, rows[i].variant);
            }
        }
    }
}

struct plug_oci_platform plug_oci_parse_platform(const char *text)
{
    struct plug_oci_platform p;
    char *const words[] = {p.os, p.architecture, p.variant};
    for (size_t i = 0; i < PLUG_COUNT_OF(words); i++) {
        size_t len = strcspn(text, "/");
        copy_word(words[i], text, len);
        text += len + (text[len] == '/');
    }
    resolve_alias(&p);
    return p;
}

void plug_oci_format_platform(const struct plug_oci_platform *platform,
                              char out[static PLUG_OCI_PLATFORM_SIZE])
{
    (void)snprintf(out, PLUG_OCI_PLATFORM_SIZE, "%s/%s%s%s", platform->os,
                   platform->architecture, platform->variant[0] != '\0' ? "/" : "",
                   platform->variant);
}

/* The levels of the x86-64 psABI. Other systems build only the CLI, which runs no images,
 * and their compilers may lack the support code. */
static const char *own_amd64_variant(void)
{
#if defined(__x86_64__) && defined(__GLIBC__) &&                                         \
    (!defined(__clang__) || __clang_major__ >= 19)
    if (__builtin_cpu_supports("x86-64-v4")) {
        return "v4";
    }
    if (__builtin_cpu_supports("x86-64-v3")) {
        return "v3";
    }
    if (__builtin_cpu_supports("x86-64-v2")) {
        return "v2";
    }
#endif
    return "v1";
}

struct plug_oci_platform plug_oci_own_platform(void)
{
    struct plug_platform name = plug_own_platform();
    struct plug_oci_platform own = plug_oci_parse_platform(name.s);
    struct utsname kernel;
    if (has_architecture(&own, "amd64")) {
        set_word(own.variant, own_amd64_variant());
    } else if (has_architecture(&own, "arm64")) {
        set_word(own.variant, "v8");
    } else if (uname(&kernel) == 0 && strncmp(kernel.machine, "armv", 4) == 0) {
        copy_word(own.variant, kernel.machine + strlen("arm"), 2); /* "armv7l" */
    }
    return own;
}

enum { LEVEL_LIMIT = 10000, RANK_NONE = INT_MAX };

/* Orders the variants of one architecture: "v8.2" is 802. Returns LEVEL_LIMIT - 1 for a
 * variant of another form. */
static int level_of(const struct plug_oci_platform *p)
{
    if (p->variant[0] == '\0') {
        if (has_architecture(p, "arm")) {
            return 700;
        }
        return has_architecture(p, "arm64") ? 800 : 100;
    }
    const char *at = p->variant + (p->variant[0] == 'v');
    int level = 0;
    if (isdigit((unsigned char)at[0])) {
        level = 100 * (*at++ - '0');
    }
    if (at[0] == '.' && isdigit((unsigned char)at[1])) {
        level += at[1] - '0';
        at += 2;
    }
    return *at == '\0' ? level : LEVEL_LIMIT - 1;
}

/* A host prefers the image with the lowest rank. RANK_NONE: it cannot run the image. */
static int rank_of(const struct plug_oci_platform *image,
                   const struct plug_oci_platform *host)
{
    if (image->os[0] != '\0' && strcmp(image->os, host->os) != 0) {
        return RANK_NONE;
    }
    if (image->architecture[0] == '\0') {
        return 3 * LEVEL_LIMIT;
    }
    int level = level_of(image);
    if (has_architecture(image, host->architecture)) {
        if (host->variant[0] == '\0') {
            return level;
        }
        return level <= level_of(host) ? LEVEL_LIMIT - level : RANK_NONE;
    }
    bool is_ancestor =
        (has_architecture(host, "amd64") && has_architecture(image, "386")) ||
        (has_architecture(host, "arm64") && has_architecture(image, "arm"));
    return is_ancestor ? 2 * LEVEL_LIMIT - level : RANK_NONE;
}

bool plug_oci_runs_on(const struct plug_oci_platform *image,
                      const struct plug_oci_platform *host)
{
    return rank_of(image, host) != RANK_NONE;
}

static int fail_with_platforms(const struct plug_oci_manifest *index,
                               const struct plug_oci_platform *host,
                               struct mu_error *err)
{
    char name[PLUG_OCI_PLATFORM_SIZE];
    struct mu_strings seen = {0};
    struct mu_buf list;
    mu_buf_init(&list, 2 * sizeof(err->text));
    for (size_t i = 0; i < index->entry_count && mu_buf_ok(&list); i++) {
        const struct plug_oci_platform *p = &index->entries[i].platform;
        plug_oci_format_platform(p, name);
        if (p->architecture[0] != '\0' && !plug_is_listed(&seen, name)) {
            /* The error's text is shorter than a full buffer. */
            (void)mu_buf_printf(&list, "%s%s", seen.count > 0 ? ", " : ", only for ",
                                name);
            mu_strings_add(&seen, name);
        }
    }
    plug_oci_format_platform(host, name);
    int rc = mu_fail(err, MU_E_NOT_FOUND, "the image has no manifest for %s%s", name,
                     mu_buf_str(&list));
    mu_strings_release(&seen);
    mu_buf_release(&list);
    return rc;
}

int plug_oci_choose(const struct plug_oci_manifest *index,
                    const struct plug_oci_platform *host,
                    const struct plug_oci_descriptor *after,
                    const struct plug_oci_descriptor **out,
                    struct mu_error *err)
{
    int best = RANK_NONE, passed = after != NULL ? rank_of(&after->platform, host) : -1;
    for (size_t i = 0; i < index->entry_count; i++) {
        const struct plug_oci_descriptor *entry = &index->entries[i];
        int rank = rank_of(&entry->platform, host);
        /* Entries of one rank count in the order of the index. */
        if (rank < best && (rank > passed || (rank == passed && entry > after))) {
            best = rank;
            *out = entry;
        }
    }
    return best != RANK_NONE ? 0 : fail_with_platforms(index, host, err);
}

/* ---- JSON, as Go reads it ---- */

/* Keeps the first error. The functions below go on after it, and return what a missing
 * member would give. */
struct oci_reader {
    struct mu_error error;
    plug_oci_hash_cb hash;
};

static struct mu_error *first_error(struct oci_reader *r)
{
    return r->error.code == 0 ? &r->error : NULL;
}

static int
report_error(const struct oci_reader *r, const char *what, struct mu_error *err)
{
    return mu_fail(err, r->error.code, "the image's %s %s", what, r->error.text);
}

static json_t *
load_document(struct oci_reader *r, const char *text, size_t len, size_t flags)
{
    /* Go replaces each byte that is not UTF-8, where jansson would refuse the text. */
    static const char replacement[] = "\xef\xbf\xbd";
    struct mu_buf valid;
    mu_buf_init(&valid, len * strlen(replacement) + 1); /* so no append fails */
    for (size_t at = 0; at < len;) {
        size_t step = mu_utf8_sequence(text + at, len - at);
        if (step == 0) {
            (void)mu_buf_puts(&valid, replacement);
            at++;
        } else {
            (void)mu_buf_append(&valid, text + at, step);
            at += step;
        }
    }
    json_error_t where;
    json_t *root =
        json_loadb(mu_buf_str(&valid), valid.len, flags | JSON_ALLOW_NUL, &where);
    mu_buf_release(&valid);
    if (root == NULL) {
        bool is_repeated = json_error_code(&where) == json_error_duplicate_key;
        (void)mu_fail(first_error(r), MU_E_INVALID, "%s at line %d, column %d",
                      is_repeated ? "repeats a key" : "is not valid JSON", where.line,
                      where.column);
    } else if (!json_is_object(root)) {
        (void)mu_fail(first_error(r), MU_E_INVALID, "is not a JSON object");
    }
    return root;
}

/* `name` is ASCII. Unicode's simple case folding maps two other letters to ASCII. */
static bool folds_to(const char *key, const char *name)
{
    static const char long_s[] = "\xc5\xbf", kelvin[] = "\xe2\x84\xaa";
    for (; *name != '\0'; name++) {
        int letter = tolower((unsigned char)*name);
        if (letter == 's' && strncmp(key, long_s, strlen(long_s)) == 0) {
            key += strlen(long_s);
        } else if (letter == 'k' && strncmp(key, kelvin, strlen(kelvin)) == 0) {
            key += strlen(kelvin);
        } else if (tolower((unsigned char)*key) == letter) {
            key++;
        } else {
            return false;
        }
    }
    return *key == '\0';
}

/* Returns NULL if the member is missing or null, or if `object` is no object. */
static json_t *find_member(struct oci_reader *r, json_t *object, const char *name)
{
    const char *key;
    json_t *value, *found = NULL;
    json_object_foreach (object, key, value) {
        if (!folds_to(key, name)) {
            continue;
        }
        if (found != NULL) {
            (void)mu_fail(first_error(r), MU_E_INVALID,
                          "has the key '%s' in two spellings", name);
        }
        found = value;
    }
    return json_is_null(found) ? NULL : found;
}

/* Returns NULL for null and for another type. A C string would end at a NUL, and the user
 * "\0app" would become root. */
static json_t *
of_type(struct oci_reader *r, json_t *value, const char *name, json_type type)
{
    static const char *const kinds[] = {[JSON_OBJECT] = "an object",
                                        [JSON_ARRAY] = "a list",
                                        [JSON_STRING] = "a string",
                                        [JSON_INTEGER] = "an integer"};
    if (value == NULL || json_is_null(value)) {
        return NULL;
    }
    if (json_typeof(value) != type) {
        (void)mu_fail(first_error(r), MU_E_INVALID, "has a value in '%s' that is not %s",
                      name, kinds[type]);
        return NULL;
    }
    if (type == JSON_STRING &&
        strlen(json_string_value(value)) != json_string_length(value)) {
        (void)mu_fail(first_error(r), MU_E_INVALID, "has a NUL character in '%s'", name);
        return NULL;
    }
    return value;
}

static json_t *
read_member(struct oci_reader *r, json_t *object, const char *name, json_type type)
{
    return of_type(r, find_member(r, object, name), name, type);
}

/* Returns "" if the value is missing. */
static const char *as_text(struct oci_reader *r, json_t *value, const char *name)
{
    const char *text = json_string_value(of_type(r, value, name, JSON_STRING));
    return text != NULL ? text : "";
}

static const char *read_text(struct oci_reader *r, json_t *object, const char *name)
{
    return as_text(r, find_member(r, object, name), name);
}

static void
read_texts(struct oci_reader *r, json_t *object, const char *name, struct mu_strings *out)
{
    json_t *list = read_member(r, object, name, JSON_ARRAY);
    for (size_t i = 0; i < json_array_size(list); i++) {
        mu_strings_add(out, as_text(r, json_array_get(list, i), name));
    }
}

/* Digests become parts of paths and URLs. */
static void take_hex(struct oci_reader *r,
                     const char *digest,
                     const char *name,
                     char out[static PLUG_OCI_HEX_SIZE])
{
    if (plug_is_digest(digest)) {
        memcpy(out, digest + strlen("sha256:"), PLUG_OCI_HEX_SIZE);
    } else {
        (void)mu_fail(first_error(r), MU_E_INVALID,
                      "has a digest in '%s' that is not a SHA-256", name);
    }
}

static struct plug_oci_platform read_platform(struct oci_reader *r, json_t *object)
{
    struct plug_oci_platform p;
    set_word(p.os, read_text(r, object, "os"));
    set_word(p.architecture, read_text(r, object, "architecture"));
    set_word(p.variant, read_text(r, object, "variant"));
    resolve_alias(&p);
    return p;
}

/* ---- manifests and indexes ---- */

static bool names_index(const char *type)
{
    return strcmp(type, PLUG_OCI_INDEX) == 0 || strcmp(type, PLUG_DOCKER_LIST) == 0;
}

static bool names_manifest(const char *type)
{
    return strcmp(type, PLUG_OCI_MANIFEST) == 0 ||
           strcmp(type, PLUG_DOCKER_MANIFEST) == 0;
}

/* An engine may use the embedded content in place of the blob. */
static void
check_data(struct oci_reader *r, const char *data, const struct plug_oci_descriptor *d)
{
    if (data[0] == '\0' || r->hash == NULL) {
        return;
    }
    char hex[PLUG_OCI_HEX_SIZE] = "";
    struct mu_buf content;
    mu_buf_init(&content, strlen(data));
    if (base64_decode(data, strlen(data), BASE64_PADDED, &content) == 0 &&
        content.len == (uint64_t)d->size_bytes) {
        r->hash(mu_buf_str(&content), content.len, hex);
    }
    mu_buf_release(&content);
    if (strcmp(hex, d->hex) != 0) {
        (void)mu_fail(first_error(r), MU_E_INVALID,
                      "embeds 'data' that is not the blob sha256:%s", d->hex);
    }
}

static struct plug_oci_descriptor
read_descriptor(struct oci_reader *r, json_t *value, const char *name)
{
    json_t *object = of_type(r, value, name, JSON_OBJECT);
    struct plug_oci_descriptor d = {
        .size_bytes = json_integer_value(read_member(r, object, "size", JSON_INTEGER))};
    take_hex(r, read_text(r, object, "digest"), name, d.hex);
    (void)snprintf(d.media_type, sizeof(d.media_type), "%s",
                   read_text(r, object, "mediaType"));
    if (d.size_bytes < 0) {
        (void)mu_fail(first_error(r), MU_E_INVALID, "has a negative size in '%s'", name);
    }
    /* An engine would download the blob from any address that the image names. */
    if (find_member(r, object, "urls") != NULL) {
        (void)mu_fail(first_error(r), MU_E_IMAGE,
                      "has 'urls' in '%s', but blobs must come from the registry", name);
    }
    check_data(r, read_text(r, object, "data"), &d);
    return d;
}

static struct plug_oci_descriptor *
allocate_parts(struct oci_reader *r, const json_t *list, const char *name)
{
    if (json_array_size(list) > PLUG_OCI_PARTS_MAX) {
        (void)mu_fail(first_error(r), MU_E_INVALID, "has more than %d %s",
                      PLUG_OCI_PARTS_MAX, name);
        return NULL;
    }
    return plug_alloc_array(json_array_size(list) + 1,
                            sizeof(struct plug_oci_descriptor));
}

/* Builders mix the media types of layers, and the content shows the compression. So only
 * types that no host could unpack are refused. */
static void read_layers(struct oci_reader *r, json_t *list, struct plug_oci_manifest *m)
{
    m->layers = allocate_parts(r, list, "layers");
    for (size_t i = 0; m->layers != NULL && i < json_array_size(list); i++) {
        struct plug_oci_descriptor *layer = &m->layers[m->layer_count++];
        *layer = read_descriptor(r, json_array_get(list, i), "layers");
        if (strstr(layer->media_type, "+encrypted") != NULL) {
            (void)mu_fail(first_error(r), MU_E_IMAGE, "has an encrypted layer");
        } else if (strstr(layer->media_type, "+json") != NULL) {
            (void)mu_fail(first_error(r), MU_E_IMAGE,
                          "has a JSON document as a layer, so it describes an artifact "
                          "such as an attestation");
        }
    }
}

/* Can this entry of an index lead to an image? */
static bool
is_image_entry(struct oci_reader *r, json_t *object, const struct plug_oci_descriptor *d)
{
    static const char *const artifacts[] = {
        "", "application/vnd.oci.image.config.v1+json",
        "application/vnd.docker.container.image.v1+json"};
    /* The keys of annotations are data, so their case counts. */
    const json_t *reference = json_object_get(
        read_member(r, object, "annotations", JSON_OBJECT), "vnd.docker.reference.type");
    bool is_attestation =
        plug_same_text(json_string_value(reference), "attestation-manifest") ||
        strcmp(d->platform.os, "unknown") == 0;
    bool is_artifact = !plug_is_among(read_text(r, object, "artifactType"), artifacts,
                                      PLUG_COUNT_OF(artifacts));
    /* This includes schema 1, whose manifest then gets its own error. */
    bool is_document = d->media_type[0] == '\0' || names_index(d->media_type) ||
                       strstr(d->media_type, ".manifest.v") != NULL;
    bool has_platform = d->platform.architecture[0] != '\0';
    return is_document && !is_attestation && (has_platform || !is_artifact);
}

static void read_entries(struct oci_reader *r, json_t *list, struct plug_oci_manifest *m)
{
    m->entries = allocate_parts(r, list, "manifests");
    for (size_t i = 0; m->entries != NULL && i < json_array_size(list); i++) {
        json_t *object = json_array_get(list, i);
        struct plug_oci_descriptor entry = read_descriptor(r, object, "manifests");
        entry.platform =
            read_platform(r, read_member(r, object, "platform", JSON_OBJECT));
        if (is_image_entry(r, object, &entry)) {
            m->entries[m->entry_count++] = entry;
        }
    }
}

int plug_oci_decode_manifest(const char *text,
                             size_t len,
                             plug_oci_hash_cb hash,
                             struct plug_oci_manifest *out,
                             struct mu_error *err)
{
    struct oci_reader r = {.hash = hash};
    json_auto_t *root = load_document(&r, text, len, JSON_REJECT_DUPLICATES);
    json_int_t schema =
        json_integer_value(read_member(&r, root, "schemaVersion", JSON_INTEGER));
    const char *type = read_text(&r, root, "mediaType");
    json_t *entries = read_member(&r, root, "manifests", JSON_ARRAY);
    json_t *layers = read_member(&r, root, "layers", JSON_ARRAY);
    json_t *config = read_member(&r, root, "config", JSON_OBJECT);
    struct plug_oci_manifest m = {.is_index = entries != NULL || names_index(type)};
    if (schema == 1) {
        (void)mu_fail(first_error(&r), MU_E_UNSUPPORTED,
                      "has Docker's obsolete schema 1: push the image again with a "
                      "current Docker");
    } else if (schema != 0 && schema != 2) {
        (void)mu_fail(first_error(&r), MU_E_INVALID, "has an unknown 'schemaVersion'");
    } else if (m.is_index && (config != NULL || layers != NULL || names_manifest(type))) {
        /* One digest would name two images, depending on the reader. */
        (void)mu_fail(first_error(&r), MU_E_INVALID, "is also an index");
    } else if (m.is_index) {
        m.media_type =
            strcmp(type, PLUG_DOCKER_LIST) == 0 ? PLUG_DOCKER_LIST : PLUG_OCI_INDEX;
        read_entries(&r, entries, &m);
    } else if (config == NULL) {
        (void)mu_fail(first_error(&r), MU_E_INVALID,
                      "has neither 'config' nor 'manifests'");
    } else {
        m.media_type = strcmp(type, PLUG_DOCKER_MANIFEST) == 0 ? PLUG_DOCKER_MANIFEST
                                                               : PLUG_OCI_MANIFEST;
        m.config = read_descriptor(&r, config, "config");
        read_layers(&r, layers, &m);
        /* containerd goes by the type, and would follow the "urls" in such a document. */
        if (names_index(m.config.media_type) || names_manifest(m.config.media_type)) {
            (void)mu_fail(first_error(&r), MU_E_INVALID,
                          "has a manifest as its 'config'");
        }
    }
    if (r.error.code < 0) {
        plug_oci_manifest_release(&m);
        return report_error(&r, "manifest", err);
    }
    *out = m;
    return 0;
}

void plug_oci_manifest_release(struct plug_oci_manifest *manifest)
{
    free(manifest->layers);
    free(manifest->entries);
    *manifest = (struct plug_oci_manifest){0};
}

/* ---- configurations ---- */

static void read_diff_ids(struct oci_reader *r, json_t *rootfs, struct mu_strings *out)
{
    json_t *list = read_member(r, rootfs, "diff_ids", JSON_ARRAY);
    for (size_t i = 0; i < json_array_size(list); i++) {
        char hex[PLUG_OCI_HEX_SIZE] = "";
        take_hex(r, as_text(r, json_array_get(list, i), "diff_ids"), "diff_ids", hex);
        mu_strings_add(out, hex);
    }
}

/* Docker takes a single string as a command of one word. */
static void read_command(struct oci_reader *r,
                         json_t *settings,
                         const char *name,
                         struct mu_strings *out)
{
    if (json_is_string(find_member(r, settings, name))) {
        mu_strings_add(out, read_text(r, settings, name));
    } else {
        read_texts(r, settings, name, out);
    }
}

static void read_env(struct oci_reader *r, json_t *settings, struct mu_pairs *out)
{
    struct mu_strings list = {0};
    read_texts(r, settings, "Env", &list);
    for (size_t i = 0; i < list.count; i++) {
        char *equals = strchr(list.v[i], '=');
        /* As in Docker, an entry without a value or a name has no effect. */
        if (equals != NULL && equals != list.v[i]) {
            *equals = '\0';
            mu_pairs_set(out, list.v[i], equals + 1);
        }
    }
    mu_strings_release(&list);
}

static void read_keys(struct oci_reader *r,
                      json_t *settings,
                      const char *name,
                      struct mu_strings *out)
{
    json_t *set = read_member(r, settings, name, JSON_OBJECT);
    for (void *at = json_object_iter(set); at != NULL;
         at = json_object_iter_next(set, at)) {
        mu_strings_add(out, json_object_iter_key(at));
    }
}

static char *copy_setting(struct oci_reader *r, json_t *settings, const char *name)
{
    const char *text = read_text(r, settings, name);
    return text[0] != '\0' ? plug_strdup(text) : NULL;
}

static char *copy_healthcheck(struct oci_reader *r, json_t *settings)
{
    static const char *const numbers[] = {"Interval", "Timeout", "StartPeriod",
                                          "StartInterval", "Retries"};
    json_t *check = read_member(r, settings, "Healthcheck", JSON_OBJECT);
    if (check == NULL) {
        return NULL;
    }
    json_auto_t *canonical = json_object(), *words = json_array();
    json_t *test = read_member(r, check, "Test", JSON_ARRAY);
    for (size_t i = 0; i < json_array_size(test); i++) {
        (void)json_array_append_new(
            words, json_string(as_text(r, json_array_get(test, i), "Test")));
    }
    /* jansson sets no member for NULL. */
    (void)json_object_set(canonical, "Test", test != NULL ? words : NULL);
    for (size_t i = 0; i < PLUG_COUNT_OF(numbers); i++) {
        (void)json_object_set(canonical, numbers[i],
                              read_member(r, check, numbers[i], JSON_INTEGER));
    }
    return json_dumps(canonical, JSON_COMPACT);
}

/* Of repeated keys the last one wins, also in Go. But Go merges repeated objects and
 * skips a null, so a repetition of these keys could hide the user. */
static bool may_repeat_user(const char *text, size_t len)
{
    static const char *const keys[] = {"\"config\"", "\"user\""};
    for (size_t k = 0; k < PLUG_COUNT_OF(keys); k++) {
        size_t size = strlen(keys[k]), count = 0;
        for (size_t at = 0; at + size <= len; at++) {
            count += text[at] == '"' && strncasecmp(text + at, keys[k], size) == 0;
        }
        if (count > 1) {
            return true;
        }
    }
    return false;
}

int plug_oci_decode_config(const char *text,
                           size_t len,
                           struct plug_oci_config *out,
                           struct mu_error *err)
{
    struct oci_reader r = {0};
    bool is_strict = may_repeat_user(text, len);
    json_auto_t *root =
        load_document(&r, text, len, is_strict ? JSON_REJECT_DUPLICATES : 0);
    json_t *settings = read_member(&r, root, "config", JSON_OBJECT);
    struct plug_oci_config c = {.platform = read_platform(&r, root)};
    read_diff_ids(&r, read_member(&r, root, "rootfs", JSON_OBJECT), &c.diff_ids);
    read_command(&r, settings, "Entrypoint", &c.entrypoint);
    read_command(&r, settings, "Cmd", &c.cmd);
    read_env(&r, settings, &c.env);
    read_keys(&r, settings, "Volumes", &c.volumes);
    read_keys(&r, settings, "ExposedPorts", &c.exposed_ports);
    c.workdir = copy_setting(&r, settings, "WorkingDir");
    c.user = copy_setting(&r, settings, "User");
    c.stop_signal = copy_setting(&r, settings, "StopSignal");
    c.healthcheck = copy_healthcheck(&r, settings);
    if (r.error.code < 0) {
        plug_oci_config_release(&c);
        return report_error(&r, "configuration", err);
    }
    *out = c;
    return 0;
}

void plug_oci_config_release(struct plug_oci_config *config)
{
    mu_strings_release(&config->diff_ids);
    mu_strings_release(&config->entrypoint);
    mu_strings_release(&config->cmd);
    mu_strings_release(&config->volumes);
    mu_strings_release(&config->exposed_ports);
    mu_pairs_release(&config->env);
    free(config->workdir);
    free(config->user);
    free(config->stop_signal);
    free(config->healthcheck);
    *config = (struct plug_oci_config){0};
}
