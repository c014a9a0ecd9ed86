/* Manifests, indexes and configurations of images. The texts have ' in place of ". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "containers/images/codec_oci.h"
#include "credentials/digest.h"
#include "kit/alloc.h"

/* clang-format off */
#define HEX(c) c "123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST(c) "'digest':'sha256:" HEX(c) "'"
#define CONFIG "'config':{" DIGEST("c") ",'size':2}"
#define WITH_LAYER(rest) "{" CONFIG ",'layers':[{" DIGEST("b") "," rest "}]}"
/* The digest is that of "{}", which is "e30=" in Base64. */
#define EMBEDDED(rest) "{'config':{'digest':'sha256:" \
    "44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a'," rest "}}"
#define ENTRY(c, os, cpu, variant) "{" DIGEST(c) ",'platform':{'os':'" os \
    "','architecture':'" cpu "','variant':'" variant "'}}"
#define LONG_S "\xc5\xbf"

static const char whole_manifest[] =
    "{'SchemaVersion':2,'MEDIATYPE':'" PLUG_DOCKER_MANIFEST "','artifactType':'x',"
    "'subject':{},'Config':{'Digest':'sha256:" HEX("c") "','Size':2,'urls':null},"
    "'Layers':[{" DIGEST("a") ",'size':5000000000,'mediaType':'tar.zstd'},"
    "{" DIGEST("b") ",'annotations':{'a':'1','A':'2'}}]}";

static const char whole_index[] = "{'manifests':["
    ENTRY("0", "unknown", "unknown", "") ","
    "{" DIGEST("0") ",'annotations':{'vnd.docker.reference.type':'attestation-manifest'}},"
    "{" DIGEST("0") ",'artifactType':'application/spdx+json'},"
    "{" DIGEST("0") ",'mediaType':'application/xml'},"
    "{" DIGEST("1") ",'mediaType':'" PLUG_OCI_INDEX "'},"
    ENTRY("2", "windows", "amd64", "") ","
    ENTRY("3", "linux", "i386", "") ","
    ENTRY("4", "linux", "amd64", "v3") ","
    ENTRY("5", "Linux", "x86_64", "") ","
    ENTRY("6", "linux", "amd64", "v2") ","
    ENTRY("7", "linux", "arm", "v6") ","
    ENTRY("8", "linux", "arm", "") ","
    ENTRY("9", "linux", "arm64", "v9") ","
    ENTRY("a", "linux", "aarch64", "8") ","
    "{" DIGEST("b") "}]}";

static const char whole_config[] =
    "{'OS':'linux','Architecture':'arm','variant':'v6','author':'Ren\xe9',"
    "'history':[{'created_by':'\\u0000'}],'RootFS':{'Diff_IDs':['sha256:" HEX("d") "']},"
    "'Config':{'u" LONG_S "er':'app','env':['A=1','B','=2','A=x=y'],'entrypoint':'/run',"
    "'CMD':['a',null],'wor\xe2\x84\xaaingdir':'/srv','stopsignal':'SIGINT',"
    "'volumes':{'/a':{},'/A':null},'exposedports':{'80/tcp':{}},'Labels':{'a':'','A':''},"
    "'healthcheck':{'retries':3,'test':['CMD','x'],'timeout':null,'startperiod':7,'x':1}}}";
/* clang-format on */

static void hash(const char *data, size_t len, char out[PLUG_OCI_HEX_SIZE])
{
    struct digest d;
    digest_of(data, len, &d);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", d.bytes[i]);
    }
}

static char *to_json(const char *text)
{
    char *json = plug_strdup(text);
    for (char *at = json; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    return json;
}

static int decode_manifest(const char *text, struct plug_oci_manifest *out)
{
    mu_auto_free char *json = to_json(text);
    return plug_oci_decode_manifest(json, strlen(json), hash, out, NULL);
}

static int decode_config(const char *text, struct plug_oci_config *out)
{
    mu_auto_free char *json = to_json(text);
    return plug_oci_decode_config(json, strlen(json), out, NULL);
}

static void a_manifest_is_read_in_any_case(void **state)
{
    struct plug_oci_manifest m;
    (void)state;
    assert_int_equal(decode_manifest(whole_manifest, &m), 0);
    assert_false(m.is_index);
    assert_string_equal(m.media_type, PLUG_DOCKER_MANIFEST);
    assert_string_equal(m.config.hex, HEX("c"));
    assert_int_equal(m.layer_count, 2);
    assert_int_equal(m.layers[0].size_bytes, 5000000000);
    assert_string_equal(m.layers[0].media_type, "tar.zstd");
    assert_string_equal(m.layers[1].hex, HEX("b"));
    plug_oci_manifest_release(&m);
}

static void each_refusal_of_a_manifest_has_its_code(void **state)
{
    static const struct {
        const char *text;
        int code;
    } rows[] = {
        {"{" CONFIG ",'layers':null,'manifests':null}", 0},
        {"{'mediaType':'" PLUG_DOCKER_LIST "'}", 0},
        {EMBEDDED("'size':2,'data':'e30='"), 0},
        {EMBEDDED("'size':2,'Data':'W10='"), MU_E_INVALID},
        {EMBEDDED("'size':3,'data':'e30='"), MU_E_INVALID},
        {EMBEDDED("'size':2,'data':'{}'"), MU_E_INVALID},
        {"{'schemaVersion':1,'fsLayers':[]}", MU_E_UNSUPPORTED},
        {"{'schemaVersion':3," CONFIG "}", MU_E_INVALID},
        {WITH_LAYER("'urls':['x']"), MU_E_IMAGE},
        {"{'config':{" DIGEST("a") ",'mediaType':'" PLUG_OCI_INDEX "'}}", MU_E_INVALID},
        {WITH_LAYER("'URL" LONG_S "':['x']"), MU_E_IMAGE},
        {WITH_LAYER("'URLS':['x'],'urls':null"), MU_E_INVALID},
        {"{'manifests':[{" DIGEST("a") ",'Urls':['x']}]}", MU_E_IMAGE},
        {WITH_LAYER("'mediaType':'tar+gzip+encrypted'"), MU_E_IMAGE},
        {WITH_LAYER("'mediaType':'application/vnd.in-toto+json'"), MU_E_IMAGE},
        {WITH_LAYER("'size':-1"), MU_E_INVALID},
        {WITH_LAYER("'size':'1'"), MU_E_INVALID},
        {WITH_LAYER(DIGEST("a")), MU_E_INVALID},
        {"{'config':{" DIGEST("A") "}}", MU_E_INVALID},
        {"{'config':{'digest':'sha256:" HEX("a") "\\u0000'}}", MU_E_INVALID},
        {"{" CONFIG ",'layers':[null]}", MU_E_INVALID},
        {"{" CONFIG ",'layers':[],'Layers':[]}", MU_E_INVALID},
        {"{" CONFIG ",'Manifests':[]}", MU_E_INVALID},
        {"{" CONFIG ",'mediaType':'" PLUG_OCI_INDEX "'}", MU_E_INVALID},
        {"{'manifests':[],'mediaType':'" PLUG_OCI_MANIFEST "'}", MU_E_INVALID},
        {"{}", MU_E_INVALID},
        {"[]", MU_E_INVALID},
        {"", MU_E_INVALID},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct plug_oci_manifest m = {0};
        int rc = decode_manifest(rows[i].text, &m);
        plug_oci_manifest_release(&m);
        if (rc != rows[i].code) {
            fail_msg("%s: %d", rows[i].text, rc);
        }
    }
}

static void a_host_gets_the_entries_that_it_runs_best_first(void **state)
{
    /* The first digit of each choice's digest. */
    static const char *const rows[][2] = {
        {"linux/amd64/v4", "46531b"}, {"linux/amd64/v2", "6531b"},
        {"linux/amd64/v1", "531b"},   {"linux/amd64", "56431b"},
        {"linux/arm64/v8", "a871b"},  {"linux/arm/v7", "871b"},
        {"linux/arm/v6", "71b"},      {"linux/386", "31b"},
        {"linux/riscv64", "1b"},
    };
    struct plug_oci_manifest index;
    (void)state;
    assert_int_equal(decode_manifest(whole_index, &index), 0);
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct plug_oci_platform host = plug_oci_parse_platform(rows[i][0]);
        const struct plug_oci_descriptor *entry = NULL;
        char order[16] = "";
        for (size_t n = 0; n < sizeof(order) - 1 &&
                           plug_oci_choose(&index, &host, entry, &entry, NULL) == 0;
             n++) {
            order[n] = entry->hex[0];
        }
        assert_string_equal(order, rows[i][1]);
    }
    plug_oci_manifest_release(&index);
}

static void an_index_without_the_platform_names_its_own(void **state)
{
    /* clang-format off */
    static const char text[] = "{'manifests':["
        ENTRY("a", "linux", "arm", "v7") "," ENTRY("b", "unknown", "unknown", "") ","
        ENTRY("c", "linux", "s390x", "") "," ENTRY("d", "linux", "s390x", "") "]}";
    /* clang-format on */
    struct plug_oci_platform host = plug_oci_parse_platform("linux/amd64");
    struct plug_oci_manifest index;
    const struct plug_oci_descriptor *entry;
    struct mu_error err;
    (void)state;
    assert_int_equal(decode_manifest(text, &index), 0);
    assert_int_equal(plug_oci_choose(&index, &host, NULL, &entry, &err), MU_E_NOT_FOUND);
    assert_string_equal(strstr(err.text, "linux/arm"), "linux/arm/v7, linux/s390x");
    plug_oci_manifest_release(&index);
}

static void this_host_runs_the_baseline_of_its_architecture(void **state)
{
    struct plug_oci_platform own = plug_oci_own_platform(), image = own;
    (void)state;
    assert_string_equal(own.os, "linux");
    image.variant[0] = '\0';
    assert_true(plug_oci_runs_on(&image, &own));
    (void)snprintf(image.variant, sizeof(image.variant), "v20");
    assert_int_equal(plug_oci_runs_on(&image, &own), own.variant[0] == '\0');
}

static void a_configuration_is_read_in_any_case(void **state)
{
    struct plug_oci_config c;
    char platform[PLUG_OCI_PLATFORM_SIZE];
    (void)state;
    assert_int_equal(decode_config(whole_config, &c), 0);
    plug_oci_format_platform(&c.platform, platform);
    assert_string_equal(platform, "linux/arm/v6");
    assert_string_equal(c.diff_ids.v[0], HEX("d"));
    assert_string_equal(c.user, "app");
    assert_int_equal(c.env.count, 1);
    assert_string_equal(mu_pairs_get(&c.env, "A"), "x=y");
    assert_string_equal(c.entrypoint.v[0], "/run");
    assert_string_equal(c.cmd.v[1], "");
    assert_string_equal(c.workdir, "/srv");
    assert_string_equal(c.stop_signal, "SIGINT");
    assert_int_equal(c.volumes.count, 2);
    assert_string_equal(c.exposed_ports.v[0], "80/tcp");
    assert_string_equal(c.healthcheck,
                        "{\"Test\":[\"CMD\",\"x\"],\"StartPeriod\":7,\"Retries\":3}");
    plug_oci_config_release(&c);
    assert_int_equal(decode_config("{'config':{'User':null,'Cmd':null}}", &c), 0);
    assert_null(c.user);
    assert_null(c.healthcheck);
    assert_int_equal(
        decode_config("{'config':{'User':'app','Labels':{'a':'1','a':'2'}}}", &c), 0);
    assert_string_equal(c.user, "app");
    plug_oci_config_release(&c);
}

static void a_user_that_cannot_be_read_is_an_error(void **state)
{
    static const char *const texts[] = {
        "{'config':{'User':1000}}",
        "{'config':{'User':'\\u0000app'}}",
        "{'config':{'User':'app','user':''}}",
        "{'config':{'User':'app','User':null}}",
        "{'config':{'User':'app'},'Config':{}}",
        "{'config':{'User':'app'},'config':{}}",
        "{'config':[{'User':'app'}]}",
        "[{'config':{'User':'app'}}]",
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        struct plug_oci_config c;
        if (decode_config(texts[i], &c) != MU_E_INVALID) {
            fail_msg("%s", texts[i]);
        }
    }
}

/* Change a byte, remove a range, or insert a range of the text or a token. */
static void mutate(struct mu_prng *random, char **text)
{
    static const char *const tokens[] = {"null", "[]",      "{}",          "-1",
                                         "1e9",  "\\u0000", "\"urls\":1,", LONG_S};
    int len = (int)strlen(*text);
    int at = (int)mu_prng_below(random, (uint64_t)len + 1);
    int from = (int)mu_prng_below(random, (uint64_t)len + 1);
    int span = (int)mu_prng_below(random, 40), removed = 0;
    char byte[2] = {(char)mu_prng_range(random, 1, 255)};
    const char *inserted = *text + from;
    switch (mu_prng_below(random, 4)) {
    case 0:
        inserted = byte;
        removed = 1;
        break;
    case 1:
        inserted = "";
        removed = span;
        break;
    case 2:
        inserted = tokens[mu_prng_below(random, PLUG_COUNT_OF(tokens))];
        break;
    default:
        break;
    }
    char *changed = plug_format("%.*s%.*s%s", at, *text, span, inserted,
                                *text + (at + removed < len ? at + removed : len));
    free(*text);
    *text = changed;
}

static void assert_hex(const char *hex)
{
    assert_int_equal(strspn(hex, "0123456789abcdef"), PLUG_OCI_HEX_SIZE - 1);
    assert_int_equal(strlen(hex), PLUG_OCI_HEX_SIZE - 1);
}

static bool check_as_manifest(const char *text)
{
    struct plug_oci_platform host = plug_oci_parse_platform("linux/arm64/v8");
    struct plug_oci_manifest m;
    const struct plug_oci_descriptor *entry = NULL;
    struct mu_error err;
    if (plug_oci_decode_manifest(text, strlen(text), hash, &m, &err) < 0) {
        return false;
    }
    if (!m.is_index) {
        assert_hex(m.config.hex);
    }
    for (size_t i = 0; i < m.layer_count; i++) {
        assert_hex(m.layers[i].hex);
        assert_true(m.layers[i].size_bytes >= 0);
    }
    for (size_t n = 0; plug_oci_choose(&m, &host, entry, &entry, &err) == 0; n++) {
        assert_true(n < m.entry_count);
        assert_hex(entry->hex);
    }
    plug_oci_manifest_release(&m);
    return true;
}

static bool check_as_config(const char *text)
{
    struct plug_oci_config c;
    struct mu_error err;
    if (plug_oci_decode_config(text, strlen(text), &c, &err) < 0) {
        return false;
    }
    for (size_t i = 0; i < c.diff_ids.count; i++) {
        assert_hex(c.diff_ids.v[i]);
    }
    if (strstr(text, "\"Config\":{\"u" LONG_S "er\":\"app\"") != NULL &&
        strstr(text, "\"]},\"Config\"") != NULL) {
        assert_string_equal(c.user, "app");
    }
    plug_oci_config_release(&c);
    return true;
}

static void mutated_texts_are_refused_or_well_formed(void **state)
{
    static const char *const seeds[] = {whole_manifest, whole_index, whole_config,
                                        EMBEDDED("'size':2,'data':'e30='")};
    struct mu_prng random;
    size_t manifests = 0, configs = 0;
    (void)state;
    mu_prng_seed(&random, 1);
    for (size_t i = 0; i < 8000; i++) {
        mu_auto_free char *text = to_json(seeds[i % PLUG_COUNT_OF(seeds)]);
        for (uint64_t n = mu_prng_range(&random, 1, 3); n > 0; n--) {
            mutate(&random, &text);
        }
        manifests += check_as_manifest(text);
        configs += check_as_config(text);
    }
    /* Otherwise the mutations would test only the JSON parser. */
    assert_true(manifests > 200 && configs > 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_manifest_is_read_in_any_case),
        cmocka_unit_test(each_refusal_of_a_manifest_has_its_code),
        cmocka_unit_test(a_host_gets_the_entries_that_it_runs_best_first),
        cmocka_unit_test(an_index_without_the_platform_names_its_own),
        cmocka_unit_test(this_host_runs_the_baseline_of_its_architecture),
        cmocka_unit_test(a_configuration_is_read_in_any_case),
        cmocka_unit_test(a_user_that_cannot_be_read_is_an_error),
        cmocka_unit_test(mutated_texts_are_refused_or_well_formed),
    };
    return digest_start(NULL) < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
