/* See codec_hiding.h. */
#include "definitions/changes/codec_hiding.h"

#include <jansson.h>

#include "definitions/changes/hiding.h"
#include "kit/alloc.h"

/* Of longer texts, only the size is shown. */
enum { SHOWN_VALUE_BYTES = 16 * 1024 };

/* Do the keys below this member belong to the user, and so say what their values are? */
static bool is_map_name(const char *name, size_t len)
{
    static const char *const maps[] = {"env", "environment", "labels", "options"};
    bool is = false;
    for (size_t i = 0; i < PLUG_COUNT_OF(maps); i++) {
        is = is || (strlen(maps[i]) == len && strncmp(name, maps[i], len) == 0);
    }
    return is;
}

/* Does the path lead to an entry of such a map with a secret name, or into a file with
 * such a name? "env.PASSWORD.secret" leads to the name of a secret, and not its value. */
bool mrt_member_is_secret(const char *member)
{
    const char *end = strrchr(member, '.');
    if (end != NULL && strcmp(end, ".passwordHash") == 0) {
        return true;
    }
    if (strncmp(member, "files.", 6) == 0) {
        return strcmp(end, ".text") == 0 &&
               mrt_name_is_secret(member, (size_t)(end - member));
    }
    for (const char *s = member; end != NULL && s < end; s += strcspn(s, ".") + 1) {
        size_t len = strcspn(s, ".");
        if (is_map_name(s, len)) {
            bool is_reference =
                strcmp(end, ".secret") == 0 && end != s + len && s[0] == 'e';
            return !is_reference && mrt_name_is_secret(s + len, strlen(s + len));
        }
    }
    return false;
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader of definitions limits their depth */
json_t *mrt_json_hidden(const char *member, json_t *v)
{
    const char *key;
    size_t i;
    json_t *inner, *copy;
    if (json_is_string(v)) {
        size_t len = json_string_length(v);
        char *text = len > SHOWN_VALUE_BYTES ? plug_format("(%zu bytes)", len)
                                             : mrt_text_hidden(json_string_value(v));
        copy = json_string_nocheck(
            mrt_member_is_secret(member) && text[0] != '\0' ? MRT_HIDDEN : text);
        free(text);
    } else if (json_is_array(v)) {
        copy = json_array();
        json_array_foreach (v, i, inner) {
            /* ["--password", "..."] */
            const char *last = i > 0 ? json_string_value(json_array_get(v, i - 1)) : NULL;
            bool is_value = last != NULL && last[0] == '-' &&
                            strpbrk(last, "= ") == NULL &&
                            mrt_name_is_secret(last, strlen(last));
            (void)json_array_append_new(copy, is_value ? json_string(MRT_HIDDEN)
                                                       : mrt_json_hidden(member, inner));
        }
    } else if (json_is_object(v)) {
        copy = json_object();
        json_object_foreach (v, key, inner) {
            char *below = plug_format("%s.%s", member, key);
            (void)json_object_set_new(copy, key, mrt_json_hidden(below, inner));
            free(below);
        }
    } else {
        copy = json_incref(v);
    }
    return copy;
}
