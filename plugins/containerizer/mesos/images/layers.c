#include "layers.h"

#include <stdio.h>

#include <muster/buf.h>

#include "credentials/digest.h"
#include "kit/alloc.h"

void nat_digest_of(const char *text, size_t len, char out[NAT_DIGEST_SIZE])
{
    struct digest digest;
    digest_of(text, len, &digest);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", digest.bytes[i]); /* fits */
    }
}

struct nat_layers nat_layers_plan(const struct mu_strings *diff_ids, size_t limit)
{
    size_t count = diff_ids->count < limit ? diff_ids->count : limit;
    /* An overlay needs a lower directory, even if the image has no files. */
    struct nat_layers layers = {.count = count > 0 ? count : 1};
    layers.v = plug_alloc(layers.count * sizeof(*layers.v));
    for (size_t i = 0; i < layers.count; i++) {
        struct nat_layer *layer = &layers.v[i];
        layer->first = i;
        layer->count = i + 1 < layers.count ? 1 : diff_ids->count - i;
        MU_AUTO_BUF(text, SIZE_MAX);
        (void)mu_buf_printf(&text, "below %s\n", i > 0 ? layers.v[i - 1].key : "");
        for (size_t k = 0; k < layer->count; k++) {
            (void)mu_buf_printf(&text, "archive %s\n", diff_ids->v[i + k]);
        }
        if (!mu_buf_ok(&text)) {
            abort(); /* out of memory: a key of a cut text would name other files */
        }
        nat_digest_of(mu_buf_str(&text), text.len, layer->key);
    }
    return layers;
}
