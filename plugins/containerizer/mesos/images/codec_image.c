#include "codec_image.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "kit/alloc.h"

#define PREFIX "sha256:"

static json_t *load(const char *text, size_t len, const char *what, struct mu_error *err)
{
    json_error_t where;
    json_t *root = json_loadb(text, len, 0, &where);
    if (root == NULL) {
        (void)mu_fail(err, MU_E_INVALID, "%s: not valid JSON at line %d, column %d", what,
                      where.line, where.column);
    }
    return root;
}

/* ---- digests ---- */

bool nat_digest_find(const char *text, char out[static NAT_DIGEST_SIZE])
{
    const char *at = text;
    while ((at = strstr(at, PREFIX)) != NULL) {
        at += strlen(PREFIX);
        if (strspn(at, "0123456789abcdef") == NAT_DIGEST_SIZE - 1) {
            memcpy(out, at, NAT_DIGEST_SIZE - 1);
            out[NAT_DIGEST_SIZE - 1] = '\0';
            return true;
        }
    }
    return false;
}

/* The digest becomes part of a path, so accept only "sha256:" and 64 hexadecimal
 * digits. */
static int take_digest(const json_t *value,
                       const char *what,
                       char out[static NAT_DIGEST_SIZE],
                       struct mu_error *err)
{
    const char *digest = json_string_value(value);
    if (digest == NULL || strncmp(digest, PREFIX, strlen(PREFIX)) != 0 ||
        strlen(digest) != strlen(PREFIX) + NAT_DIGEST_SIZE - 1 ||
        !nat_digest_find(digest, out)) {
        return mu_fail(err, MU_E_INVALID, "%s names no SHA-256 digest", what);
    }
    return 0;
}

/* Add the digests of a list to *out. */
static int take_digests(const json_t *list,
                        const char *what,
                        struct mu_strings *out,
                        struct mu_error *err)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        char digest[NAT_DIGEST_SIZE];
        if (take_digest(json_array_get(list, i), what, digest, err) < 0) {
            return MU_E_INVALID;
        }
        mu_strings_add(out, digest);
    }
    return 0;
}

static json_t *pack_digests(const struct mu_strings *digests)
{
    json_t *list = json_array();
    for (size_t i = 0; i < digests->count; i++) {
        (void)json_array_append_new(list, json_sprintf(PREFIX "%s", digests->v[i]));
    }
    return list;
}

static char *dump_and_free(json_t *root)
{
    char *text = json_dumps(root, JSON_COMPACT);
    json_decref(root);
    return text;
}

/* ---- the policy for signatures ---- */

bool nat_decode_accepts_all(const char *text, size_t len)
{
    json_auto_t *root = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
    json_auto_t *anything = json_pack("[{s:s}]", "type", "insecureAcceptAnything");
    const json_t *transports = json_object_get(root, "transports");
    return json_object_size(root) == (json_is_object(transports) ? 2 : 1) &&
           json_equal(json_object_get(root, "default"), anything) &&
           json_object_get(transports, "docker") == NULL;
}

/* ---- the store's list of layers ---- */

char *nat_encode_layer_list(const struct nat_layer_list *list)
{
    return dump_and_free(json_pack("{s:o, s:o}", "layers", pack_digests(&list->keys),
                                   "blobs", pack_digests(&list->blobs)));
}

int nat_decode_layer_list(const char *text,
                          size_t len,
                          struct nat_layer_list *out,
                          struct mu_error *err)
{
    static const char what[] = "the image's " NAT_LAYER_LIST;
    json_auto_t *root = load(text, len, what, err);
    const json_t *keys = json_object_get(root, "layers");
    if (json_array_size(keys) == 0) {
        return mu_fail(err, MU_E_INVALID, "%s is damaged", what);
    }
    int rc = take_digests(keys, what, &out->keys, err);
    return rc < 0 ? rc
                  : take_digests(json_object_get(root, "blobs"), what, &out->blobs, err);
}

void nat_layer_list_release(struct nat_layer_list *list)
{
    mu_strings_release(&list->keys);
    mu_strings_release(&list->blobs);
}
