/* Fuzzes the decoder of manifests, indexes and configurations, which come from
 * registries. It must refuse a text, or return only digests that are safe in a path. */
#include <stdint.h>
#include <string.h>

#include "base/check.h"
#include "containers/images/codec_oci.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The fuzzer could not guess a real hash. */
static void hash_to_zeros(const char *data, size_t len, char out[PLUG_OCI_HEX_SIZE])
{
    MU_ASSERT(data[len] == '\0');
    memset(out, '0', PLUG_OCI_HEX_SIZE - 1);
    out[PLUG_OCI_HEX_SIZE - 1] = '\0';
}

static void check_hex(const char *hex)
{
    size_t len = strspn(hex, "0123456789abcdef");
    MU_ASSERT(len == PLUG_OCI_HEX_SIZE - 1 && hex[len] == '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct plug_oci_platform host = plug_oci_parse_platform("linux/arm64/v8");
    const struct plug_oci_descriptor *entry = NULL;
    struct plug_oci_manifest m = {0};
    struct plug_oci_config c = {0};
    struct mu_error err;
    if (plug_oci_decode_manifest((const char *)data, size, hash_to_zeros, &m, &err) ==
            0 &&
        !m.is_index) {
        check_hex(m.config.hex);
    }
    for (size_t i = 0; i < m.layer_count; i++) {
        check_hex(m.layers[i].hex);
    }
    for (size_t n = 0; plug_oci_choose(&m, &host, entry, &entry, &err) == 0; n++) {
        MU_ASSERT(n < m.entry_count);
        check_hex(entry->hex);
    }
    (void)!plug_oci_decode_config((const char *)data, size, &c, &err); /* or empty */
    for (size_t i = 0; i < c.diff_ids.count; i++) {
        check_hex(c.diff_ids.v[i]);
    }
    plug_oci_manifest_release(&m);
    plug_oci_config_release(&c);
    return 0;
}
