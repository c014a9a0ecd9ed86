/* The parts of the extension `images` that need no cluster. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cmocka.h>

#include "containers/compose_labels.h"
#include "containers/images/repository.h"
#include "extension/images/codec.h"
#include "extension/images/keeping.h"
#include "extension/images/shelf.h"
#include "extension/images/surplus.h"
#include "extension/images/trees.h"
#include "kit/alloc.h"
#include "kit/tree.h"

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

static void a_manifest_names_only_blobs_of_its_registry(void **state)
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
        {MANIFEST("", PART("application/vnd.docker.image.rootfs.diff.tar.zstd", "b",
                           "\"size\":1")),
         3},
        {MANIFEST("\"subject\":{},\"artifactType\":\"a/b\",", LAYER("\"size\":1")), 3},
        {"{\"manifests\":[]}", 0},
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
        int rc =
            img_decode_manifest(cases[i].text, strlen(cases[i].text), NULL, &image, NULL);
        assert_int_equal(rc == 0, cases[i].count > 0);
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

/* One letter for each enum img_need. */
static const char needs[] = "sopcawr";

static void the_last_good_versions_are_the_way_back(void **state)
{
    /* The newest version comes first. A digit is a good image, and a letter a bad one. */
    static const struct {
        const char *versions;
        bool is_deploying;
        const char *needs;
    } rows[] = {
        {"4321", false, "wwoo"},       {"333321", false, "wwwwwo"},
        {"3b3a321", false, "wswswwo"}, {"ba321", false, "sswwo"},
        {"cb3a21", true, "wwwswo"},    {"354321", false, "wwowpo"},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct img_version v[8];
        char found[8] = "";
        size_t count = strlen(rows[i].versions);
        for (size_t k = 0; k < count; k++) {
            char image = rows[i].versions[k];
            v[k] =
                (struct img_version){.images = (uint64_t)image, .is_good = image <= '9'};
        }
        img_judge_versions(v, count, rows[i].is_deploying);
        for (size_t k = 0; k < count; k++) {
            found[k] = needs[v[k].need];
        }
        assert_string_equal(found, rows[i].needs);
    }
}

struct store {
    struct img_blob blobs[4][4];
    struct img_image images[4];
    struct img_stored v[4];
    size_t count;
};

/* Each text has the letter of its need, and a capital for each blob of ten bytes. */
static void fill_store(struct store *s, const char *const texts[4])
{
    *s = (struct store){0};
    for (size_t i = 0; i < 4 && texts[i] != NULL; i++) {
        s->images[i] =
            (struct img_image){.blobs = s->blobs[i], .count = strlen(texts[i]) - 1};
        for (size_t k = 0; k < s->images[i].count; k++) {
            s->blobs[i][k] = (struct img_blob){{texts[i][k + 1]}, 10};
        }
        enum img_need need = (enum img_need)(strchr(needs, texts[i][0]) - needs);
        s->v[s->count++] = (struct img_stored){texts[i], &s->images[i], need, (int64_t)i};
    }
}

static void only_as_many_images_give_way_as_help(void **state)
{
    static const struct {
        const char *images[4];
        struct img_amount excess;
        size_t count;
        const char *first;
    } rows[] = {
        {{"oB", "oA", "rC"}, {10, 0}, 1, "oB"},
        {{"pA", "oB", "sC"}, {11, 0}, 2, "sC"},
        {{"oA", "oA", "oB"}, {10, 0}, 2, "oA"},
        {{"oAB", "rA"}, {11, 0}, 0, "oAB"},
        {{"oN", "oA"}, {10, 0}, 2, "oN"},
        {{"aA", "wB", "rC", "oD"}, {11, 0}, 0, "oD"},
        {{"oA", "oA", "rA"}, {0, 1}, 1, "oA"},
        {{"cA", "rB", "oC"}, {11, 0}, 2, "oC"},
    };
    const struct img_image coming = {.blobs = &(struct img_blob){"N", 10}, .count = 1};
    struct store s;
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        fill_store(&s, rows[i].images);
        assert_int_equal(img_choose_surplus(s.v, s.count, &coming, rows[i].excess),
                         rows[i].count);
        assert_string_equal(s.v[0].name, rows[i].first);
    }
}

static void copies_give_way_to_a_copy_only_if_that_helps(void **state)
{
    static const struct {
        const char *images[4];
        const char *kinds; /* of each image: a copy, or pushed */
        uint64_t excess_bytes;
        size_t count;
        const char *first;
    } rows[] = {
        {{"oA", "sB", "cC"}, "ccc", 10, 1, "sB"},
        {{"oA", "sB", "cC"}, "ccc", 20, 2, "sB"},
        {{"oA", "sB", "cC"}, "ccc", 21, 0, "sB"},
        {{"sA", "oB"}, "pc", 10, 1, "oB"},
        {{"sA", "oB"}, "pc", 11, 0, "oB"},
        {{"sA", "oA"}, "pc", 1, 0, "oA"},
    };
    const struct img_image coming = {.blobs = &(struct img_blob){"N", 10}, .count = 1};
    struct store s;
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        const struct img_amount excess = {rows[i].excess_bytes, 0};
        fill_store(&s, rows[i].images);
        for (size_t k = 0; k < s.count; k++) {
            s.images[k].copy_of[0] = rows[i].kinds[k] == 'c' ? 'a' : '\0';
        }
        assert_int_equal(img_choose_surplus_copies(s.v, s.count, &coming, excess),
                         rows[i].count);
        assert_string_equal(s.v[0].name, rows[i].first);
    }
}

static uint64_t hash_of_tag(const char *digest)
{
    struct mu_app app = {.has_container = true, .image = (char[]){"web:1"}};
    mu_pairs_set(&app.image_digests, "", digest);
    uint64_t hash = img_hash_images(&app);
    mu_pairs_release(&app.image_digests);
    return hash;
}

static void a_moved_tag_is_another_image(void **state)
{
    (void)state;
    assert_int_equal(hash_of_tag(SHA("a")), hash_of_tag(SHA("a")));
    assert_int_not_equal(hash_of_tag(SHA("a")), hash_of_tag(SHA("b")));
}

static void a_definition_needs_a_build_only_without_a_digest(void **state)
{
    static const struct {
        const char *image, *digest, *id;
        bool is_needed;
    } rows[] = {
        {"shop-web", NULL, NULL, true},
        {"docker.io/library/shop-web:latest", NULL, NULL, true},
        {"shop-web", MU_DIGEST_PENDING, NULL, true},
        {"other", NULL, SHA("a"), true},
        {SHA("a"), NULL, NULL, true},
        {"shop-web:2", NULL, SHA("b"), false},
        {"shop-web", SHA("b"), SHA("a"), false},
        {"localhost:5052/shop/web@" SHA("a"), NULL, NULL, false},
    };
    struct mu_strings names = {0};
    (void)state;
    mu_strings_add(&names, SHA("a"));
    mu_strings_add(&names, "shop-web:latest");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        mu_auto_free char *image = plug_strdup(rows[i].image);
        struct mu_app app = {.has_container = true, .image = image};
        if (rows[i].digest != NULL) {
            mu_pairs_add(&app.image_digests, "", rows[i].digest);
        }
        if (rows[i].id != NULL) {
            mu_pairs_add(&app.labels, PLUG_LABEL_IMAGE_ID, rows[i].id);
        }
        assert_int_equal(img_names_build(&app, &names), rows[i].is_needed);
        mu_pairs_release(&app.image_digests);
        mu_pairs_release(&app.labels);
    }
    mu_strings_release(&names);
}

static void a_blob_with_a_receipt_is_not_of_a_lost_registry(void **state)
{
    static const struct {
        const char *files[3];
        bool is_unknown;
    } rows[] = {
        {{HEX("a")}, false},
        {{HEX("a"), HEX("b")}, true},
        {{HEX("b"), HEX("b") "." HEX("f")}, false},
        {{HEX("b"), HEX("b") "." HEX("f") ".part"}, true},
        {{HEX("b"), HEX("b") "." HEX("f"), HEX("c")}, true},
    };
    struct img_file file = {0};
    struct mu_map wanted = {0};
    (void)state;
    (void)mu_map_put(&wanted, HEX("a"), &file);
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct img_shelf shelf = {0};
        for (size_t k = 0; k < 3 && rows[i].files[k] != NULL; k++) {
            (void)mu_map_put(&shelf.files, rows[i].files[k], &file);
        }
        assert_int_equal(img_shelf_has_unknown_blobs(&shelf, &wanted),
                         rows[i].is_unknown);
        mu_map_release(&shelf.files);
    }
    mu_map_release(&wanted);
}

static void a_redirect_never_leaves_tls(void **state)
{
    static const char *const rows[][3] = {
        {"https://a.test/v2/x", "https://b.test/y?z", "https://b.test/y?z"},
        {"https://a.test/v2/x", "http://b.test/y", ""},
        {"HTTPS://a.test/v2/x", "HTTP://a.test/y", ""},
        {"http://a.test/v2/x", "http://b.test/y", "http://b.test/y"},
        {"http://a.test/v2/x", "file:///y", ""},
        {"https://a.test/v2/x", "//b.test/y", "https://b.test/y"},
        {"https://a.test:1/v2/x", "/y:z", "https://a.test:1/y:z"},
        {"https://a.test/v2/x?q=/", "y", "https://a.test/v2/y"},
        {"https://a.test/v2/x?q", "?r", "https://a.test/v2/x?r"},
        {"https://a.test", "y", "https://a.test/y"},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        mu_auto_free char *url = plug_registry_redirect(rows[i][0], rows[i][1]);
        assert_string_equal(url != NULL ? url : "", rows[i][2]);
    }
}

static void the_warning_comes_before_a_release_is_refused(void **state)
{
    static const struct {
        const char *images[4];
        uint64_t limit_bytes;
        bool warns;
    } rows[] = {
        {{"oA", "wB", "rC"}, 30, false}, {{"wB", "rC"}, 29, true},
        {{"wAB", "rAC"}, 40, false},     {{"aAB", "rCD"}, 50, false},
        {{"aAB", "rCD"}, 48, true},
    };
    struct store s;
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        fill_store(&s, rows[i].images);
        assert_int_equal(img_look_ahead(s.v, s.count, rows[i].limit_bytes).lacks_bytes,
                         rows[i].warns);
    }
}

/* Replaces the C library's function. */
int syncfs(int fd)
{
    (void)fd;
    errno = mock_type(int);
    return errno != 0 ? -1 : 0;
}

static void a_tree_is_complete_only_after_its_sync(void **state)
{
    static const char layer[] = "d 493 0 0 0 0 0 0 * *\0root\0\0";
    char dir[] = "muster-trees-XXXXXX";
    struct mu_error err;
    (void)state;
    assert_non_null(mkdtemp(dir));
    mu_auto_free char *tree = plug_format("%s/tree", dir);
    struct vf_budget budget;
    assert_int_equal(img_tree_begin(tree, sizeof(layer), &budget, &err), 0);
    assert_int_equal(img_tree_add_layer(tree, (struct mu_slice){layer, sizeof(layer) - 1},
                                        &budget, &err),
                     0);
    will_return(syncfs, EIO);
    assert_int_equal(img_tree_complete(tree, &err), -EIO);
    assert_int_equal(access(tree, F_OK), -1);
    will_return(syncfs, 0);
    assert_int_equal(img_tree_complete(tree, &err), 0);
    assert_int_equal(access(tree, F_OK), 0);
    int here = open(".", O_RDONLY | O_CLOEXEC);
    assert_int_equal(plug_tree_remove(here, dir, NULL, NULL), 0);
    assert_int_equal(close(here), 0);
}

/* Replaces the C library's function: 1 MiB is free. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): reserved names */
int statvfs(const char *path, struct statvfs *out)
{
    (void)path;
    *out = (struct statvfs){.f_frsize = 1024, .f_bavail = 1024};
    return 0;
}

static int add_order(const char *tree, struct vf_entry order, struct vf_budget *budget)
{
    struct mu_buf layer = {.max = 1 << 16};
    order.mode = 0755;
    vf_encode(&order, &layer);
    int rc = img_tree_add_layer(tree, (struct mu_slice){mu_buf_str(&layer), layer.len},
                                budget, NULL);
    mu_buf_release(&layer);
    return rc;
}

static void the_layers_of_a_tree_share_its_limits(void **state)
{
    char dir[] = "muster-trees-XXXXXX", deep[PATH_MAX + 2] = "";
    for (size_t i = 0; i <= PATH_MAX; i++) {
        deep[i] = i % 2 == 0 ? 'a' : '/';
    }
    const struct vf_entry first = {
        .kind = VF_PIECE, .path = VF_PART "1", .data = "123", .len = 3};
    const struct {
        struct vf_entry second;
        int paths, want;
    } rows[] = {
        {{VF_PIECE, .path = first.path, .offset = 3, .data = "4", .len = 1}, 1, 0},
        {{VF_PIECE, .path = first.path, .offset = 3, .data = "45", .len = 2},
         1,
         MU_E_LIMIT},
        {{VF_PIECE, .path = VF_PART "2"}, 1, MU_E_LIMIT},
        {{VF_LINK, .path = "a", .target = "b"}, 1, MU_E_LIMIT},
        {{VF_DIRECTORY, .path = "a/b/c"}, 4, 0},
        {{VF_DIRECTORY, .path = "a/b/c"}, 3, MU_E_LIMIT},
        {{VF_DIRECTORY, .path = deep}, 9, -ENAMETOOLONG},
        {{VF_FILE, .path = "a", .target = first.path, .size = 3}, 1, 0},
        {{VF_FILE, .path = "a", .target = first.path, .size = 3, .is_in_place = true},
         1,
         -EINVAL},
    };
    struct vf_budget budget;
    (void)state;
    assert_non_null(mkdtemp(dir));
    mu_auto_free char *tree = plug_format("%s/tree", dir);
    mu_auto_free char *part = plug_format("%s.part", tree);
    assert_int_equal(img_tree_begin(tree, UINT64_C(2) << 30, &budget, NULL), MU_E_LIMIT);
    assert_int_equal(img_tree_begin(tree, 2 << 20, &budget, NULL), -ENOSPC);
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        assert_int_equal(img_tree_begin(tree, 4, &budget, NULL), 0);
        budget.paths = rows[i].paths;
        assert_int_equal(add_order(tree, first, &budget), 0);
        assert_int_equal(add_order(tree, rows[i].second, &budget), rows[i].want);
        assert_int_equal(access(part, F_OK), rows[i].want == 0 ? 0 : -1);
    }
    assert_int_equal(rmdir(dir), 0);
}

static void a_private_image_is_copied_or_reported(void **state)
{
#define FREE .may_test = true, .may_download = true
#define LACKING .access = IMG_PRIVATE, .lacks_platform = true
    static const struct {
        struct img_keep_facts facts;
        enum img_keep_action action;
        enum img_keep_risk risk;
    } rows[] = {
        {{FREE, .is_due = true, .lacks_platform = true}, IMG_KEEP_TEST, IMG_RISK_NONE},
        {{.may_download = true, .is_due = true}, IMG_KEEP_WAIT, IMG_RISK_NONE},
        /* The leader cannot reach the registry. */
        {{FREE, .has_failed = true}, IMG_KEEP_WAIT, IMG_RISK_FAILED},
        {{FREE, .access = IMG_PUBLIC, .lacks_platform = true},
         IMG_KEEP_WAIT,
         IMG_RISK_NONE},
        {{FREE, .access = IMG_PUBLIC, .has_failed = true, .is_due = true},
         IMG_KEEP_TEST,
         IMG_RISK_NONE},
        {{FREE, LACKING, .is_due = true}, IMG_KEEP_DOWNLOAD, IMG_RISK_PENDING},
        {{FREE, LACKING, .is_due = true, .is_under_way = true},
         IMG_KEEP_WAIT,
         IMG_RISK_PENDING},
        {{LACKING, .may_test = true, .is_due = true}, IMG_KEEP_WAIT, IMG_RISK_PENDING},
        /* The credentials expire during the download, and are renewed. */
        {{FREE, LACKING, .has_failed = true}, IMG_KEEP_WAIT, IMG_RISK_FAILED},
        {{FREE, LACKING, .has_failed = true, .has_new_login = true},
         IMG_KEEP_DOWNLOAD,
         IMG_RISK_FAILED},
        /* A new leader knows only the records, and needs no registry for them. */
        {{FREE, .has_any_copy = true, .is_due = true, .has_new_login = true},
         IMG_KEEP_WAIT,
         IMG_RISK_NONE},
        /* A host with another CPU joins. */
        {{FREE, .has_any_copy = true, .lacks_platform = true, .is_due = true},
         IMG_KEEP_DOWNLOAD,
         IMG_RISK_PENDING},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        const struct img_keep_decision d = img_keep_decide(&rows[i].facts);
        if (d.action != rows[i].action || d.risk != rows[i].risk) {
            fail_msg("row %zu: action %d, risk %d", i, d.action, d.risk);
        }
    }
    assert_true(img_keep_pause_ms(1) < img_keep_pause_ms(2));
    assert_int_equal(img_keep_pause_ms(1000), img_keep_pause_ms(100));
    assert_true(img_need_of_copy(IMG_RUNNING) < IMG_AWAITED);
    assert_true(img_need_of_copy(IMG_WAY_BACK) < img_need_of_copy(IMG_RUNNING));
}

static void an_index_gives_each_platform_its_manifest(void **state)
{
#define ENTRY(c, os, cpu, rest)                                                          \
    "{\"digest\":\"" SHA(c) "\",\"platform\":{\"os\":\"" os "\",\"architecture\":\"" cpu \
                            "\"" rest "}}"
#define NESTED(c) "{\"digest\":\"" SHA(c) "\"}"
    /* The text whose digest begins with a digit. Those with a letter are manifests. */
    /* clang-format off */
    static const char *const indexes[] = {
        "{\"manifests\":["
        ENTRY("a", "unknown", "unknown", "") ","
        ENTRY("b", "windows", "amd64", "") ","
        ENTRY("c", "linux", "amd64", ",\"variant\":\"v3\"") ","
        ENTRY("d", "linux", "amd64", "") ","
        ENTRY("e", "linux", "arm64", ",\"variant\":\"v8\"") "]}",
        "{\"manifests\":[" ENTRY("f", "linux", "386", "") "]}",
        "{\"manifests\":[" NESTED("1") "," NESTED("0") "]}",
        "{\"manifests\":[" NESTED("3") "]}",
    };
    /* clang-format on */
    static const struct {
        const char *top, *platform, *manifest;
        int result;
    } rows[] = {
        {HEX("0"), "linux/amd64", HEX("d"), IMG_SEARCH_FOUND},
        {HEX("0"), "linux/arm64", HEX("e"), IMG_SEARCH_FOUND},
        {HEX("0"), "linux/riscv64", NULL, IMG_SEARCH_NO_PLATFORM},
        {HEX("2"), "linux/amd64", HEX("f"), IMG_SEARCH_FOUND},
        {HEX("2"), "linux/arm64", HEX("e"), IMG_SEARCH_FOUND},
        {HEX("2"), "linux/riscv64", NULL, IMG_SEARCH_NO_PLATFORM},
        {HEX("3"), "linux/amd64", NULL, MU_E_INVALID},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct img_image image = {0};
        struct img_search search = {0};
        int rc = IMG_SEARCH_GOES_ON;
        memcpy(image.manifest, rows[i].top, sizeof(image.manifest));
        while (rc == IMG_SEARCH_GOES_ON) {
            char c = image.manifest[0];
            const char *text = c < 'a' ? indexes[c - '0'] : MANIFEST("", "");
            rc = img_search_take(&search, (struct mu_slice){text, strlen(text)},
                                 rows[i].platform, &image, NULL);
        }
        assert_int_equal(rc, rows[i].result);
        if (rc == IMG_SEARCH_FOUND) {
            assert_string_equal(image.blobs[0].hex, rows[i].manifest);
            assert_string_equal(image.platform, rows[i].platform);
            assert_non_null(img_best_platform(&image.platforms, rows[i].platform));
        }
        img_search_release(&search);
        img_image_release(&image);
    }
}

static void a_host_prefers_its_own_platform_and_then_an_older_one(void **state)
{
    struct mu_strings all = {0};
    (void)state;
    mu_strings_add(&all, "linux/arm");
    mu_strings_add(&all, "linux/386");
    mu_strings_add(&all, "linux/amd64");
    assert_null(img_best_platform(&all, "linux/s390x"));
    mu_strings_add(&all, "linux/");
    assert_string_equal(img_best_platform(&all, "linux/amd64"), "linux/amd64");
    assert_string_equal(img_best_platform(&all, "linux/arm64"), "linux/arm");
    assert_string_equal(img_best_platform(&all, "linux/s390x"), "linux/");
    mu_strings_release(&all);
}

static void only_a_record_can_be_a_copy(void **state)
{
    static const char text[] =
        "{\"repository\":\"shop/web\",\"manifest\":\"" SHA("a") "\",\"copy_of\":\"" SHA(
            "b") "\",\"platform\":\"linux/arm64\",\"platforms\":[\"linux/arm64\"]}";
    struct img_image image;
    MU_AUTO_BUF(again, IMG_MANIFEST_MAX);
    (void)state;
    assert_int_equal(img_decode(text, strlen(text), &image, NULL), 0);
    assert_string_equal(image.copy_of, "");
    assert_int_equal(img_decode_record(text, strlen(text), &image), 0);
    img_encode(&image, &again);
    img_image_release(&image);
    assert_int_equal(img_decode_record(again.data, again.len, &image), 0);
    assert_string_equal(image.copy_of, HEX("b"));
    assert_string_equal(image.platform, "linux/arm64");
    assert_int_equal(image.platforms.count, 1);
    img_image_release(&image);
}

static void a_source_is_safe_in_a_url(void **state)
{
    static const char *const rows[][2] = {
        {"redis", "docker.io library/redis latest"},
        {"index.docker.io/acme/web:1.4", "docker.io acme/web 1.4"},
        {"reg.example:5000/web:1@" SHA("a"), "reg.example:5000 web " SHA("a")},
        {"reg.example/a/../b", NULL},
        {"reg.example/web:..", NULL},
        {"reg.example/web:1?x", NULL},
        {"reg.example#/web", NULL},
        {"web@sha256:1", NULL},
        {"", NULL},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct img_source s;
        assert_int_equal(img_parse_source(rows[i][0], &s), rows[i][1] != NULL);
        if (rows[i][1] != NULL) {
            mu_auto_free char *parts =
                plug_format("%s %s %s", s.registry, s.path, s.reference);
            assert_string_equal(parts, rows[i][1]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_has_a_repository_and_a_digest),
        cmocka_unit_test(a_group_is_the_exact_parent),
        cmocka_unit_test(a_manifest_names_only_blobs_of_its_registry),
        cmocka_unit_test(a_tree_is_complete_only_after_its_sync),
        cmocka_unit_test(the_layers_of_a_tree_share_its_limits),
        cmocka_unit_test(a_record_keeps_its_form),
        cmocka_unit_test(a_private_image_is_copied_or_reported),
        cmocka_unit_test(an_index_gives_each_platform_its_manifest),
        cmocka_unit_test(a_host_prefers_its_own_platform_and_then_an_older_one),
        cmocka_unit_test(only_a_record_can_be_a_copy),
        cmocka_unit_test(a_source_is_safe_in_a_url),
        cmocka_unit_test(the_last_good_versions_are_the_way_back),
        cmocka_unit_test(only_as_many_images_give_way_as_help),
        cmocka_unit_test(copies_give_way_to_a_copy_only_if_that_helps),
        cmocka_unit_test(a_moved_tag_is_another_image),
        cmocka_unit_test(a_definition_needs_a_build_only_without_a_digest),
        cmocka_unit_test(a_blob_with_a_receipt_is_not_of_a_lost_registry),
        cmocka_unit_test(a_redirect_never_leaves_tls),
        cmocka_unit_test(the_warning_comes_before_a_release_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
