#include "codec_refusal.h"

#include <jansson.h>

#include "kit/alloc.h"

char *img_decode_refusal(const char *body, size_t len)
{
    json_t *root = json_loadb(body, len, 0, NULL);
    const json_t *first = json_array_get(json_object_get(root, "errors"), 0);
    const char *message = json_string_value(json_object_get(first, "message"));
    char *reason = message == NULL
                       ? plug_strdup("")
                       : plug_format(": %.*s", (int)strcspn(message, "\r\n"), message);
    json_decref(root);
    return reason;
}
