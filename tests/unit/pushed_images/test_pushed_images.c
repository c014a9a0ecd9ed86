/* The pure parts of the extension `images`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/alloc.h"
#include "extension/images/codec.h"

#define HEX(c) c "123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define SHA(c) "sha256:" HEX(c)
#define OCI "application/vnd.oci.image."
#define PART(type, c, rest)                                                              \
    "{\"mediaType\":\"" type "\",\"digest\":\"" SHA(c) "\"," rest "}"
#define LAYER(rest) PART(OCI "layer.v1.tar+gzip", "b", rest)
#define MANIFEST(head, layers)                                                           \
    "{\"schemaVersion\":2," head                                                         \
    "\"config\":" PART(OCI "config.v1+json", "c", "\"size\":2") ",\"layers\":[" layers   \
                                                                "]}"

static void a_name_has_a_repository_and_a_digest(void **state)
{
    static const struct {
        const char *name, *repository;
    } cases[] = {
        {"localhost:5052/shop/web@" SHA("a"), "shop/web"},
        {"localhost:5052/a--b/c__d.e_f@" SHA("a"), "a--b/c__d.e_f"},
        {"localhost:5052/shop/web", NULL},
        {"localhost:5052/shop/web:1@" SHA("a"), NULL},
        {"localhost:5052/shop/web@" SHA("A"), NULL},
        {"localhost:5052/shop/web@" SHA("a") "0", NULL},
        {"localhost:5052/blog/../shop/web@" SHA("a"), NULL},
        {"localhost:5052/shop//web@" SHA("a"), NULL},
        {"localhost:5052/shop/@" SHA("a"), NULL},
        {"localhost:5052/Shop@" SHA("a"), NULL},
        {"localhost:5052/@" SHA("a"), NULL},
        {"localhost:5052/" HEX("a") HEX("a") HEX("a") "@" SHA("a"), NULL},
        {"localhost:50521/web@" SHA("a"), NULL},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        struct img_image image = {0};
        assert_int_equal(img_parse_name(cases[i].name, &image),
                         cases[i].repository != NULL);
        if (cases[i].repository != NULL) {
            mu_auto_free char *name = img_format_name(&image);
            assert_string_equal(image.repository, cases[i].repository);
            assert_string_equal(name, cases[i].name);
        }
    }
}

static void a_group_is_the_exact_parent(void **state)
{
    (void)state;
    assert_true(img_same_group("shop/web", "shop/db"));
    assert_true(img_same_group("web", "db"));
    assert_false(img_same_group("shop/web", "shop/a/web"));
    assert_false(img_same_group("shop/web", "shop"));
    assert_false(img_same_group("shop/web", "shops/web"));
}

static void a_manifest_names_only_blobs_of_known_types(void **state)
{
    static const struct {
        const char *text;
        size_t count; /* with the manifest; 0: refused */
    } cases[] = {
        {MANIFEST("", LAYER("\"size\":1")), 3},
        {MANIFEST("\"mediaType\":\"" OCI "manifest.v1+json\",\"annotations\":{},", ""),
         2},
        {MANIFEST("", LAYER("\"size\":1") "," LAYER("\"size\":1")), 3},
        {MANIFEST("", LAYER("\"size\":1") "," LAYER("\"size\":2")), 0},
        {MANIFEST("", LAYER("\"size\":-1")), 0},
        {MANIFEST("", LAYER("\"size\":1,\"urls\":[]")), 0},
        {MANIFEST("", LAYER("\"size\":1,\"URLs\":[]")), 0},
        {MANIFEST("", PART(OCI "layer.nondistributable.v1.tar", "b", "\"size\":1")), 0},
        {MANIFEST("\"mediaType\":\"" OCI "index.v1+json\",", ""), 0},
        {MANIFEST("\"manifests\":[],", ""), 0},
        {MANIFEST("\"Layers\":[],", ""), 0},
        {MANIFEST("\"layers\":[],", ""), 0},
        {"[]", 0},
        {"", 0},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        struct img_image image = {.manifest = HEX("a")};
        int rc = img_decode_manifest(cases[i].text, strlen(cases[i].text), &image, NULL);
        assert_int_equal(rc, cases[i].count > 0 ? 0 : MU_E_INVALID);
        assert_int_equal(image.count, cases[i].count);
        img_image_release(&image);
    }
}

/* Stored records must be read for ever, so never change this text. */
static void a_record_keeps_its_form(void **state)
{
    static const char text[] = "{\"repository\":\"shop/web\",\"manifest\":\"" SHA(
        "a") "\",\"image_id\":\"" SHA("c") "\",\"pushed_ms\":7,\"blobs\":[{\"digest\":"
                                           "\"" SHA("a") "\",\"size\":5000000000}]}";
    struct img_image image;
    struct mu_buf out;
    (void)state;
    mu_buf_init(&out, 4096);
    assert_int_equal(img_decode(text, strlen(text), &image, NULL), 0);
    img_encode(&image, &out);
    assert_string_equal(mu_buf_str(&out), text);
    img_image_release(&image);
    mu_buf_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_has_a_repository_and_a_digest),
        cmocka_unit_test(a_group_is_the_exact_parent),
        cmocka_unit_test(a_manifest_names_only_blobs_of_known_types),
        cmocka_unit_test(a_record_keeps_its_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
