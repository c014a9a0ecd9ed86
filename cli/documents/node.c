/* See node.h. */
#include "cli/documents/node.h"

#include <string.h>

#include "definitions/json/number_texts.h"

const struct cli_node *cli_node_get(const struct cli_node *map, const char *key)
{
    for (size_t i = 0; map != NULL && map->kind == CLI_NODE_MAP && i < map->count; i++) {
        if (strcmp(map->children[i].key, key) == 0) {
            return &map->children[i];
        }
    }
    return NULL;
}

/* ---- paths ---- */

/* Paths do not escape their keys, so the longest key wins: "a.b" before "a". */
static const struct cli_node *step_into_map(const struct cli_node *map, const char **path)
{
    const char *rest = *path + (**path == '/' || **path == '.');
    const struct cli_node *best = NULL;
    size_t best_len = 0;
    for (size_t i = 0; i < map->count; i++) {
        const char *key = map->children[i].key;
        size_t len = strlen(key);
        /* strchr() also finds the end of the path. */
        if (len > best_len && strncmp(rest, key, len) == 0 &&
            strchr("/.([", rest[len]) != NULL) {
            best = &map->children[i];
            best_len = len;
        }
    }
    *path = rest + best_len;
    return best;
}

static const struct cli_node *step_into_list(const struct cli_node *list,
                                             const char **path)
{
    const char *digits = *path + strspn(*path, "/([");
    const char *end = digits;
    size_t index = 0;
    while (*end >= '0' && *end <= '9' && index < list->count) {
        index = 10 * index + (size_t)(*end++ - '0');
    }
    *path = end + (*end == ')' || *end == ']');
    return end > digits && index < list->count ? &list->children[index] : NULL;
}

const struct cli_node *
cli_node_find(const struct cli_node *root, const char *path, bool *out_is_exact)
{
    const struct cli_node *last = root;
    const struct cli_node *next = root;
    while (next != NULL && path[0] != '\0' && strcmp(path, "/") != 0) {
        next = last->kind == CLI_NODE_MAP ? step_into_map(last, &path)
                                          : step_into_list(last, &path);
        last = next != NULL ? next : last;
    }
    if (out_is_exact != NULL) {
        *out_is_exact = next != NULL;
    }
    return last;
}

/* ---- JSON ---- */

static bool is_either(const char *text, const char *one, const char *other)
{
    return strcmp(text, one) == 0 || strcmp(text, other) == 0;
}

static json_t *scalar_json(const struct cli_node *node, bool wants_text)
{
    const char *text = node->text;
    json_t *value = NULL;
    if (node->is_quoted) {
        return json_string_nocheck(text);
    }
    if (is_either(text, "true", "false") ||
        (!wants_text &&
         (is_either(text, "True", "False") || is_either(text, "TRUE", "FALSE")))) {
        value = json_boolean(text[0] == 't' || text[0] == 'T');
    } else if (!wants_text && mrt_json_is_number(text, strlen(text))) {
        value = json_loads(text, JSON_DECODE_ANY, NULL); /* NULL if it is too large */
    }
    return value != NULL ? value : json_string_nocheck(text);
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static json_t *node_json(const struct cli_node *node, bool wants_text)
{
    if (node->kind == CLI_NODE_NULL || node->kind == CLI_NODE_SCALAR) {
        return node->kind == CLI_NODE_NULL ? json_null() : scalar_json(node, wants_text);
    }
    wants_text = wants_text || (node->key != NULL &&
                                mrt_json_is_text_member(node->key, strlen(node->key)));
    json_t *all = node->kind == CLI_NODE_MAP ? json_object() : json_array();
    for (size_t i = 0; i < node->count; i++) {
        const struct cli_node *child = &node->children[i];
        json_t *value = node_json(child, wants_text);
        (void)(child->key != NULL ? json_object_set_new_nocheck(all, child->key, value)
                                  : json_array_append_new(all, value));
    }
    return all;
}

json_t *cli_node_json(const struct cli_node *node)
{
    return node_json(node, false);
}
