#include "codec_images.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "containers/docker/text.h"
#include "containers/images/built.h"
#include "containers/images/pins.h"
#include "containers/images/repo_digests.h"
#include "kit/alloc.h"

/* Parse JSON with all numbers as doubles, because an engine may write numbers that do not
 * fit into an integer. */
static json_t *
load(const char *text, size_t len, json_type type, const char *what, struct mu_error *err)
{
    json_error_t where;
    json_t *root = json_loadb(text, len, JSON_DECODE_INT_AS_REAL, &where);
    if (root == NULL) {
        (void)mu_fail(err, MU_E_INVALID, "%s: not valid JSON at line %d, column %d", what,
                      where.line, where.column);
        return NULL;
    }
    if (json_typeof(root) != type) {
        (void)mu_fail(err, MU_E_INVALID, "%s has an unexpected form", what);
        json_decref(root);
        return NULL;
    }
    return root;
}

/* Return a string member, or "" if the member is missing. */
static const char *text_of(const json_t *object, const char *name)
{
    const char *s = json_string_value(json_object_get(object, name));
    return s == NULL ? "" : s;
}

/* Returns false if the id is missing or too long. */
static bool copy_id(char out[DKR_ENGINE_ID_SIZE], const char *id)
{
    bool fits = *id != '\0' && strlen(id) < DKR_ENGINE_ID_SIZE;
    (void)snprintf(out, DKR_ENGINE_ID_SIZE, "%s", fits ? id : "");
    return fits;
}

/* ---- the engine's answers ---- */

int dkr_decode_storage(const char *body,
                       size_t len,
                       struct dkr_storage *out,
                       struct mu_error *err)
{
    json_auto_t *root = load(body, len, JSON_OBJECT, "info", err);
    const char *dir = text_of(root, "DockerRootDir");
    if (root == NULL || dir[0] != '/') {
        return root == NULL ? MU_E_INVALID
                            : mu_fail(err, MU_E_INVALID, "info names no DockerRootDir");
    }
    size_t index = 0;
    json_t *pair = NULL;
    bool is_containerd = false;
    json_array_foreach (json_object_get(root, "DriverStatus"), index, pair) {
        const char *value = json_string_value(json_array_get(pair, 1));
        is_containerd =
            is_containerd || (value != NULL && dkr_equal(value, DKR_SNAPSHOTTERS));
    }
    out->data_root = plug_strdup(dir);
    out->snapshotter = is_containerd ? plug_strdup(text_of(root, "Driver")) : NULL;
    return 0;
}

char *dkr_decode_containerd_root(const char *toml)
{
    /* The key "root" also occurs in tables. Only the one before the first table counts.
     */
    for (const char *at = toml; *at != '\0'; at += strcspn(at, "\n")) {
        at += strspn(at, " \t\r\n");
        if (*at == '[') {
            break;
        }
        if (!dkr_starts_with(at, "root")) {
            continue;
        }
        const char *quote = at + strlen("root");
        quote += strspn(quote, " \t=");
        if ((*quote == '"' || *quote == '\'') && quote[1] == '/') {
            size_t len = strcspn(quote + 1, *quote == '"' ? "\"\n" : "'\n");
            return plug_format("%.*s", (int)len, quote + 1);
        }
    }
    return plug_strdup("/var/lib/containerd");
}

/* Returns false if the image has no id. */
static bool take_image(const json_t *object, struct dkr_image_seen *out)
{
    struct dkr_image_seen seen = {0};
    const char *parent = text_of(object, "ParentId");
    json_t *tags = json_object_get(object, "RepoTags");
    size_t index = 0;
    json_t *tag = NULL;
    const char *first = "";

    if (!copy_id(seen.id, text_of(object, "Id"))) {
        return false;
    }
    /* The member is called "ParentId" in the list of images, and "Parent" in the answer
     * about one image. */
    (void)copy_id(seen.parent, *parent != '\0' ? parent : text_of(object, "Parent"));
    json_array_foreach (tags, index, tag) {
        const char *name = json_string_value(tag);
        if (name != NULL && !dkr_equal(name, "<none>:<none>")) {
            /* Older engines write "<none>:<none>" for an image without a name. */
            first = seen.tag_count == 0 ? name : first;
            seen.tag_count++;
            mu_strings_add(&seen.names, name);
        }
    }
    json_array_foreach (json_object_get(object, "RepoDigests"), index, tag) {
        const char *name = json_string_value(tag);
        if (name != NULL && !dkr_equal(name, "<none>@<none>")) {
            mu_strings_add(&seen.names, name);
        }
    }
    seen.tag = plug_strdup(first);
    *out = seen;
    return true;
}

int dkr_decode_image(const char *body,
                     size_t len,
                     struct dkr_image_seen *out,
                     struct mu_error *err)
{
    json_auto_t *root = load(body, len, JSON_OBJECT, "image", err);
    if (root == NULL) {
        return MU_E_INVALID;
    }
    return take_image(root, out) ? 0 : mu_fail(err, MU_E_INVALID, "image without an id");
}

char *dkr_decode_image_of_container(const char *body, size_t len)
{
    json_auto_t *root = load(body, len, JSON_OBJECT, "container", NULL);
    char id[DKR_ENGINE_ID_SIZE];
    return copy_id(id, text_of(root, "Image")) ? plug_strdup(id) : NULL;
}

void dkr_decode_digest(const char *body,
                       size_t len,
                       const char *ref,
                       struct dkr_digest *out)
{
    json_auto_t *root = load(body, len, JSON_OBJECT, "image", NULL);
    const json_t *names = json_object_get(root, "RepoDigests");
    const char *digest =
        names == NULL ? text_of(json_object_get(root, "Descriptor"), "digest") : "";
    for (size_t i = 0; i < json_array_size(names) && digest[0] == '\0'; i++) {
        const char *own =
            plug_repo_digest(json_string_value(json_array_get(names, i)), ref);
        digest = own != NULL ? own : "";
    }
    (void)copy_id(out->s, plug_is_digest(digest) ? digest : "");
    out->may_be_local = dkr_equal(digest, text_of(root, "Id"));
}

int dkr_decode_images(const char *body,
                      size_t len,
                      struct dkr_stock *stock,
                      struct mu_error *err)
{
    json_auto_t *root = load(body, len, JSON_ARRAY, "list of images", err);
    size_t index = 0;
    json_t *image = NULL;
    if (root == NULL) {
        return MU_E_INVALID;
    }
    stock->images = plug_alloc_array(json_array_size(root), sizeof(stock->images[0]));
    json_array_foreach (root, index, image) {
        stock->image_count += take_image(image, &stock->images[stock->image_count]);
    }
    return 0;
}

int dkr_decode_used_images(const char *body,
                           size_t len,
                           struct dkr_stock *stock,
                           struct mu_error *err)
{
    json_auto_t *root = load(body, len, JSON_ARRAY, "list of containers", err);
    size_t index = 0;
    json_t *container = NULL;
    if (root == NULL) {
        return MU_E_INVALID;
    }
    stock->used = plug_alloc_array(json_array_size(root), sizeof(stock->used[0]));
    json_array_foreach (root, index, container) {
        if (!copy_id(stock->used[stock->used_count], text_of(container, "ImageID"))) {
            /* Without the id of this container's image, any image could be in use. So
             * fail, and no image is removed. */
            return mu_fail(err, MU_E_INVALID, "a container does not name its image");
        }
        stock->used_count++;
    }
    return 0;
}

/* ---- the list of pulled images ---- */

char *dkr_encode_pulled(const struct dkr_pulled_list *l)
{
    json_auto_t *list = json_array();
    for (size_t i = 0; i < l->count; i++) {
        const struct dkr_pulled *image = &l->v[i];
        (void)json_array_append_new(list, json_pack("{s:s,s:s,s:s,s:I}", "id", image->id,
                                                    "ref", image->ref, "tag", image->tag,
                                                    "used", (json_int_t)image->used_ms));
    }
    json_auto_t *runs = json_object();
    for (size_t i = 0; i < l->runs.count; i++) {
        (void)json_object_set_new(runs, l->runs.v[i].key,
                                  json_string(l->runs.v[i].value));
    }
    json_auto_t *root = json_pack("{s:O,s:O}", "images", list, "runs", runs);
    return json_dumps(root, JSON_INDENT(1));
}

int dkr_decode_pulled(const char *text,
                      size_t len,
                      struct dkr_pulled_list *out,
                      struct mu_error *err)
{
    json_auto_t *root = load(text, len, JSON_OBJECT, "list of pulled images", err);
    size_t index = 0;
    json_t *entry = NULL;
    if (root == NULL) {
        return MU_E_INVALID;
    }
    json_array_foreach (json_object_get(root, "images"), index, entry) {
        char id[DKR_ENGINE_ID_SIZE];
        double used_ms = json_number_value(json_object_get(entry, "used"));
        /* A double holds whole numbers exactly up to 2^53. Skip damaged entries and keep
         * the others. */
        if (copy_id(id, text_of(entry, "id")) && used_ms >= 0 && used_ms < 0x1p53) {
            dkr_pulled_add(out, id, text_of(entry, "ref"), text_of(entry, "tag"),
                           (int64_t)used_ms);
        }
    }
    const char *key;
    json_object_foreach (json_object_get(root, "runs"), key, entry) {
        char id[DKR_ENGINE_ID_SIZE];
        if (json_is_string(entry) && copy_id(id, json_string_value(entry))) {
            mu_pairs_add(&out->runs, key, id);
        }
    }
    return 0;
}

static void list_keys(json_t *object, struct mu_strings *out)
{
    for (void *at = json_object_iter(object); at != NULL;
         at = json_object_iter_next(object, at)) {
        mu_strings_add(out, json_object_iter_key(at));
    }
}

/* Has a build of `muster apply` given the image this name? */
static bool is_built_as(const json_t *image, const char *name)
{
    size_t i;
    const json_t *tag;
    mu_auto_free char *mark = plug_mark_of_name(name);
    json_array_foreach (json_object_get(image, "RepoTags"), i, tag) {
        const char *text = json_string_value(tag);
        if (plug_image_is_mark(text) && strstr(text, mark) != NULL) {
            return true;
        }
    }
    return false;
}

void dkr_report_facts(
    const char *name, const char *text, size_t len, mu_inspected_cb cb, void *arg)
{
    json_auto_t *root = load(text, len, JSON_OBJECT, "the image", NULL);
    if (root == NULL) {
        cb(arg, MU_E_UNAVAILABLE, "the engine's description is not understood", NULL);
        return;
    }
    json_t *config = json_object_get(root, "Config");
    /* Podman has the check beside the configuration. */
    json_t *check = json_object_get(config, "Healthcheck");
    check = check != NULL ? check : json_object_get(root, "Healthcheck");
    mu_auto_free char *healthcheck = json_dumps(check, JSON_COMPACT);
    const char *id = text_of(root, "Id");
    const char *system = text_of(root, "Os"), *processor = text_of(root, "Architecture");
    mu_auto_free char *platform = system[0] != '\0' && processor[0] != '\0'
                                      ? plug_format("%s/%s", system, processor)
                                      : NULL;
    struct mu_image_facts facts = {.struct_size = sizeof(facts),
                                   .user = text_of(config, "User"),
                                   .platform = platform,
                                   .healthcheck = healthcheck,
                                   .id = id[0] != '\0' ? id : NULL,
                                   .is_built = is_built_as(root, name)};
    list_keys(json_object_get(config, "Volumes"), &facts.volumes);
    list_keys(json_object_get(config, "ExposedPorts"), &facts.exposed_ports);
    size_t i;
    const json_t *digest;
    json_array_foreach (json_object_get(root, "RepoDigests"), i, digest) {
        if (json_is_string(digest)) {
            mu_strings_add(&facts.digests, json_string_value(digest));
        }
    }
    cb(arg, 0, "", &facts);
    mu_strings_release(&facts.volumes);
    mu_strings_release(&facts.exposed_ports);
    mu_strings_release(&facts.digests);
}
