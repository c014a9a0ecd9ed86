/* See fields.h. */
#include "cli/fields.h"

#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"

const char *cli_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text == NULL ? "" : text;
}

bool cli_is(const json_t *object, const char *name, const char *text)
{
    return strcmp(cli_text(object, name), text) == 0;
}

int64_t cli_integer(const json_t *object, const char *name)
{
    /* This accepts 2.0 as well. Integers up to 2^53 stay exact. */
    return (int64_t)cli_number(object, name);
}

double cli_number(const json_t *object, const char *name)
{
    return json_number_value(json_object_get(object, name));
}

json_t *cli_find(const json_t *array, const char *name, const char *text)
{
    size_t i;
    json_t *one;
    json_array_foreach (array, i, one) {
        if (cli_is(one, name, text)) {
            return one;
        }
    }
    return NULL;
}

bool cli_is_below(const char *id, const char *group)
{
    size_t len = strlen(group);
    return strcmp(group, "/") == 0 ||
           (strncmp(id, group, len) == 0 && (id[len] == '\0' || id[len] == '/'));
}

/* `group` has no slash at either end. */
static bool has_id_below(const json_t *value, const char *group)
{
    const char *id = json_string_value(value);
    bool has = id != NULL && cli_is_below(id + (id[0] == '/'), group);
    for (size_t i = 0; i < json_array_size(value) && !has; i++) {
        has = has_id_below(json_array_get(value, i), group);
    }
    return has;
}

void cli_keep_below(json_t *rows, const char *group, const char *const *members)
{
    mu_auto_free char *bare = mu_xstrdup(group + strspn(group, "/"));
    for (size_t len = strlen(bare); len > 0 && bare[len - 1] == '/'; len--) {
        bare[len - 1] = '\0';
    }
    for (size_t i = json_array_size(rows); i > 0 && bare[0] != '\0'; i--) {
        const json_t *row = json_array_get(rows, i - 1);
        bool is_kept = false;
        for (const char *const *m = members; *m != NULL && !is_kept; m++) {
            is_kept = has_id_below(json_object_get(row, *m), bare);
        }
        if (!is_kept) {
            (void)json_array_remove(rows, i - 1);
        }
    }
}

bool cli_row_is_service(const json_t *row)
{
    return !json_is_true(json_object_get(row, "holdsOnly")) &&
           !json_is_true(json_object_get(row, "retired"));
}

char *cli_joined(const json_t *array)
{
    MU_AUTO_BUF(text, SIZE_MAX / 2);
    for (size_t i = 0; i < json_array_size(array); i++) {
        const char *one = json_string_value(json_array_get(array, i));
        (void)mu_buf_printf(&text, "%s%s", i > 0 ? ", " : "", one != NULL ? one : "");
    }
    return mu_buf_take(&text);
}
