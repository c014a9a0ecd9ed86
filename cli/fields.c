/* See fields.h. */
#include "cli/fields.h"

#include <string.h>

const char *cli_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text == NULL ? "" : text;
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
        if (strcmp(cli_text(one, name), text) == 0) {
            return one;
        }
    }
    return NULL;
}
