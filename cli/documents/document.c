/* See document.h. */
#include "cli/documents/document.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "cli/documents/clean_text.h"
#include "cli/documents/tree.h"
#include "cli/documents/yaml_reader.h"
#include "cli/user_files.h"
#include "definitions/json/fault.h"
#include "definitions/json/number_texts.h"

/* ---- JSON. jansson knows no places, and libyaml refuses escapes such as \ud83d. ---- */

/* The length of the string, word or single character at `s`. */
static size_t json_token_length(const char *s)
{
    size_t n = 1;
    if (*s != '"') {
        return strchr(" \t\n,:{}[]", *s) != NULL ? 1 : strcspn(s, " \t\n\",:{}[]");
    }
    while (s[n] != '"') {
        n += s[n] == '\\' ? 2 : 1;
    }
    return n + 1;
}

static int take_json_scalar(const char *s,
                            size_t len,
                            struct cli_place at,
                            struct cli_tree *tree,
                            struct mu_error *err)
{
    bool is_quoted = *s == '"';
    json_t *text =
        is_quoted ? json_loadb(s, len, JSON_DECODE_ANY, NULL) : json_stringn(s, len);
    if (text == NULL) {
        return cli_fail_at(err, MU_E_INVALID, at,
                           "this string has an invalid \\u escape");
    }
    struct cli_node node = {.kind = *s == 'n' ? CLI_NODE_NULL : CLI_NODE_SCALAR,
                            .place = at,
                            .text = json_string_value(text),
                            .is_quoted = is_quoted};
    int status = cli_tree_add(tree, node, NULL);
    json_decref(text);
    return status;
}

/* mrt_json_fault() has accepted the text, at least down to the tree's greatest depth. */
static int read_json_text(const char *file,
                          const char *s,
                          struct cli_tree *tree,
                          struct mu_error *err)
{
    struct cli_place at = {file, 1, 1};
    int status = 0;
    while (status == 0 && *s != '\0') {
        size_t len = json_token_length(s);
        if (*s == '{' || *s == '[') {
            enum cli_node_kind kind = *s == '{' ? CLI_NODE_MAP : CLI_NODE_LIST;
            status =
                cli_tree_add(tree, (struct cli_node){.kind = kind, .place = at}, NULL);
        } else if (*s == '}' || *s == ']') {
            status = cli_tree_close(tree);
        } else if (strchr(" \t\n,:", *s) == NULL) {
            status = take_json_scalar(s, len, at, tree, err);
        }
        for (const char *end = s + len; s < end; s++) {
            at.line += *s == '\n';
            at.column = *s == '\n' ? 1 : at.column + (((unsigned char)*s & 0xc0) != 0x80);
        }
    }
    return status;
}

/* ---- files ---- */

static bool has_ending(const char *name, const char *ending)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL && strcasecmp(dot, ending) == 0;
}

static int read_clean(const char *name,
                      const char *text,
                      unsigned flags,
                      struct cli_documents *out,
                      struct mu_error *err)
{
    char first = text[strspn(text, " \t\n")];
    bool may_be_json = first == '{' || first == '[' || has_ending(name, ".json");
    size_t at = 0;
    struct mu_error fault;
    bool is_json = may_be_json && mrt_json_fault_at(text, strlen(text), &at, &fault) == 0;
    if (may_be_json && !is_json && !has_ending(name, ".yaml") &&
        !has_ending(name, ".yml")) {
        return cli_fail_at(err, MU_E_INVALID, cli_place_in(name, text, at), "%s",
                           fault.text);
    }
    struct cli_documents d = {0};
    const char *file = mu_arena_strdup(&d.arena, name);
    struct cli_tree *tree = cli_tree_create(&d.arena, err);
    int status =
        is_json ? read_json_text(file, text, tree, err)
                : cli_yaml_read(file, text, (flags & CLI_COMPOSE_TAGS) != 0, tree, err);
    if (status == 0) {
        d.v = cli_tree_documents(tree, &d.count);
        *out = d;
    } else {
        cli_documents_release(&d);
    }
    cli_tree_destroy(tree);
    return status;
}

int cli_documents_parse(const char *name,
                        const char *data,
                        size_t len,
                        unsigned flags,
                        struct cli_documents *out,
                        struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    int status = cli_text_clean(name, data, len, &text, err);
    return status < 0 ? status : read_clean(name, text, flags, out, err);
}

void cli_documents_release(struct cli_documents *d)
{
    mu_arena_release(&d->arena);
    *d = (struct cli_documents){0};
}

int cli_documents_read_json(const char *path, json_t **out, struct mu_error *err)
{
    const char *name = cli_text_name(path);
    mu_auto_free char *text = NULL;
    int status = cli_read_file(path, &text, err);
    if (status < 0) {
        return status;
    }
    size_t len = strlen(text);
    MU_AUTO_BUF(quoted, 3 * len + 1);
    mrt_json_quote_numbers(text, len, &quoted);
    json_t *json = json_loadb(mu_buf_str(&quoted), quoted.len, 0, NULL);
    if (json == NULL) {
        struct cli_documents d = {0};
        status = cli_documents_parse(name, text, len, 0, &d, err);
        struct cli_node all = {.kind = CLI_NODE_LIST, .children = d.v, .count = d.count};
        json = d.count == 0 ? NULL : cli_node_json(d.count == 1 ? d.v : &all);
        cli_documents_release(&d);
    }
    if (json == NULL) {
        return status < 0
                   ? status
                   : cli_fail_at(err, MU_E_INVALID, (struct cli_place){.file = name},
                                 "the file is empty");
    }
    *out = json;
    return 0;
}
