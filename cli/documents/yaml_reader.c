/* See yaml_reader.h. It uses libyaml's events and not its loader. libyaml needs quadratic
 * time for nested brackets, and with events the tree's limit stops it early. */
#include "cli/documents/yaml_reader.h"

#include <errno.h>
#include <string.h>

#include <yaml.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/documents/clean_text.h"

#define STANDARD_TAG "tag:yaml.org,2002:"
#define QUOTE_IT "put the text in quotation marks"

struct yaml_input {
    const char *file, *text;
    bool has_compose_tags;
    struct cli_tree *tree;
    struct mu_error *err;
};

static bool begins_with(const char *s, const char *start)
{
    return strncmp(s, start, strlen(start)) == 0;
}

static struct cli_place place_of_mark(const struct yaml_input *in, yaml_mark_t mark)
{
    return (struct cli_place){in->file, (unsigned)mark.line + 1,
                              (unsigned)mark.column + 1};
}

static int refuse_at(const struct yaml_input *in, const char *s, const char *cause)
{
    return cli_fail_at(in->err, MU_E_INVALID,
                       cli_place_in(in->file, in->text, (size_t)(s - in->text)), "%s",
                       cause);
}

/* Refuse what libyaml would misread, or read slowly. */
static int check_characters(const struct yaml_input *in, size_t len)
{
    enum { TAG_DIRECTIVES_MAX = 16 }; /* libyaml compares each with all others */
    size_t directives = 0;
    for (size_t i = 0, n; i < len; i += n) {
        const char *s = in->text + i;
        n = (unsigned char)*s < 0x80 ? 1 : mu_utf8_sequence(s, len - i);
        uint32_t c = n == 1 ? (unsigned char)*s : mu_utf8_decode(s, n);
        /* libyaml takes U+0085, U+2028 and U+2029 for the end of a line. */
        if ((c < ' ' && c != '\n' && c != '\t') || (c >= 0x7f && c < 0xa0) ||
            c == 0x2028 || c == 0x2029 || c == 0xfffe || c == 0xffff) {
            return cli_fail_at(in->err, MU_E_INVALID, cli_place_in(in->file, in->text, i),
                               "a control character; delete it, or write \\u%04X between "
                               "double quotation marks",
                               c);
        }
        if (c == '\n' && begins_with(s + 1, "%TAG") &&
            ++directives > TAG_DIRECTIVES_MAX) {
            return refuse_at(in, s + 1,
                             "too many lines begin with %TAG; the limit is 16");
        }
    }
    return 0;
}

/* ---- syntax errors ---- */

static const char *text_at(const struct yaml_input *in, yaml_mark_t mark)
{
    const char *s = in->text;
    for (size_t i = 0; i < mark.index && *s != '\0'; i++) { /* it counts characters */
        do {
            s++;
        } while (((unsigned char)*s & 0xc0) == 0x80);
    }
    return s;
}

/* Look in the line around `s` for a cause that an editor does not show, or that came
 * with copying. Returns 0 if there is none. */
static int explain_line(const struct yaml_input *in, const char *s)
{
    while (s > in->text && s[-1] != '\n') {
        s--;
    }
    const char *word = s + strspn(s, " -");
    if (*word == '\t') {
        return refuse_at(in, word, "a tab; YAML is indented with spaces");
    }
    if (begins_with(word, "```")) {
        return refuse_at(in, word, "a Markdown code fence; leave out the lines with ```");
    }
    if (begins_with(s, "<<<<<<<") || begins_with(s, "=======")) {
        return refuse_at(in, s, "the mark of a merge conflict; resolve the conflict");
    }
    for (; *s != '\0' && *s != '\n' && *s != '#'; s++) {
        if (cli_text_lookalike(s) != NULL) {
            return refuse_at(in, s, cli_text_lookalike(s));
        }
    }
    return 0;
}

static int explain_syntax(const struct yaml_input *in, const yaml_parser_t *p)
{
    static const struct {
        const char *problem, *cause;
        bool is_at_context; /* the mistake is where the construct begins */
    } causes[] = {
        {"mapping values are not allowed",
         "this colon cannot begin a value; check the indentation and the colon in the "
         "line above, or " QUOTE_IT,
         false},
        {"could not find expected ':'", "a colon and a space must follow this key", true},
        {"did not find expected key",
         "a key was expected; check the indentation and the quotation marks", false},
        {"did not find expected '-'",
         "a - was expected; check the indentation and the quotation marks", false},
        {"block sequence entries are not allowed",
         "a list must begin in a line of its own; or " QUOTE_IT, false},
        {"found unexpected end of stream", "this quotation mark is never closed", true},
        {"found unexpected document indicator", "this quotation mark is never closed",
         true},
        {"found unknown escape",
         "a backslash between double quotation marks is written "
         "as \\\\",
         false},
        {"did not find expected hexdecimal",
         "a backslash between double quotation marks "
         "is written as \\\\",
         false},
        {"found character that cannot start",
         "a value cannot begin with this character; " QUOTE_IT, false},
        {"did not find expected alphabetic",
         "* and & need the name of an anchor; or " QUOTE_IT, true},
        {"did not find expected ',' or ']'",
         "a comma or ] is missing in this list, or a text in it needs quotation marks",
         true},
        {"did not find expected ',' or '}'",
         "a comma or } is missing in this map, or a text in it needs quotation marks",
         true},
    };
    if (p->problem == NULL) {
        return cli_fail_at(in->err, -ENOMEM, (struct cli_place){.file = in->file}, "%s",
                           mu_strerror(-ENOMEM));
    }
    size_t i = 0;
    while (i < MU_COUNT_OF(causes) && !begins_with(p->problem, causes[i].problem)) {
        i++;
    }
    bool is_known = i < MU_COUNT_OF(causes);
    const char *s = text_at(in, is_known && causes[i].is_at_context ? p->context_mark
                                                                    : p->problem_mark);
    int status = explain_line(in, s);
    if (status == 0) {
        status = is_known ? refuse_at(in, s, causes[i].cause)
                          : cli_fail_at(in->err, MU_E_INVALID,
                                        place_of_mark(in, p->problem_mark),
                                        "this is not YAML: %s", p->problem);
    }
    return status;
}

/* ---- events ---- */

static bool is_one_of(const char *s, const char *const *words)
{
    while (*words != NULL && strcmp(s, *words) != 0) {
        words++;
    }
    return *words != NULL;
}

static int take_tag(const struct yaml_input *in, const char *tag, struct cli_node *node)
{
    static const char *const compose[] = {"!reset", "!override", NULL};
    static const char *const typed[] = {"int", "float", "bool", "null", "merge", NULL};
    bool is_standard = begins_with(tag, STANDARD_TAG);
    const char *type = is_standard ? tag + strlen(STANDARD_TAG) : "";
    bool is_scalar = node->kind == CLI_NODE_SCALAR;
    if (in->has_compose_tags && is_one_of(tag, compose)) {
        node->tag = compose[strcmp(tag, compose[0]) != 0];
    } else if (is_scalar && (strcmp(type, "str") == 0 || is_one_of(type, typed))) {
        node->is_quoted = strcmp(type, "str") == 0;
    } else if (is_scalar ||
               strcmp(type, node->kind == CLI_NODE_MAP ? "map" : "seq") != 0) {
        /* This includes a lone !, which YAML would drop from `cmd: ! test -e file`. */
        return cli_fail_at(in->err, MU_E_INVALID, node->place,
                           "this tag is not supported; put a text that begins with ! in "
                           "quotation marks");
    }
    return 0;
}

/* To YAML, typographic quotation marks and no-break spaces are letters. So `a: “b”` is
 * valid, but not what its author meant. */
static int check_plain(const struct yaml_input *in, const struct cli_node *node)
{
    struct cli_place at = node->place;
    for (const char *s = node->text; *s != '\0'; at.column++) {
        const char *cause = cli_text_lookalike(s);
        const char *begin = s;
        do {
            s++;
        } while (((unsigned char)*s & 0xc0) == 0x80);
        if (cause == NULL) {
            continue;
        }
        bool is_blank = cli_text_looks_blank(begin);
        if (begin == node->text ||
            (is_blank && (*s == '\0' || begin[-1] == ':' || begin[-1] == '-'))) {
            return cli_fail_at(in->err, MU_E_INVALID, at, "%s, or " QUOTE_IT, cause);
        }
    }
    return 0;
}

static int take_node(const struct yaml_input *in,
                     struct cli_node node,
                     const yaml_char_t *tag,
                     const yaml_char_t *anchor)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL};
    int status = tag != NULL ? take_tag(in, (const char *)tag, &node) : 0;
    if (status == 0 && node.kind == CLI_NODE_SCALAR && !node.is_quoted) {
        status = check_plain(in, &node);
        node.kind = is_one_of(node.text, nulls) ? CLI_NODE_NULL : CLI_NODE_SCALAR;
    }
    return status < 0 ? status : cli_tree_add(in->tree, node, (const char *)anchor);
}

static int take_event(const struct yaml_input *in, const yaml_event_t *e)
{
    struct cli_node node = {.place = place_of_mark(in, e->start_mark)};
    switch (e->type) {
    case YAML_SCALAR_EVENT:
        node.kind = CLI_NODE_SCALAR;
        node.text = (const char *)e->data.scalar.value;
        node.is_quoted = e->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
        if (strlen(node.text) != e->data.scalar.length) {
            return cli_fail_at(in->err, MU_E_INVALID, node.place,
                               "a text cannot contain the character \\0");
        }
        return take_node(in, node, e->data.scalar.tag, e->data.scalar.anchor);
    case YAML_SEQUENCE_START_EVENT:
        node.kind = CLI_NODE_LIST;
        return take_node(in, node, e->data.sequence_start.tag,
                         e->data.sequence_start.anchor);
    case YAML_MAPPING_START_EVENT:
        node.kind = CLI_NODE_MAP;
        return take_node(in, node, e->data.mapping_start.tag,
                         e->data.mapping_start.anchor);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        return cli_tree_close(in->tree);
    case YAML_ALIAS_EVENT:
        return cli_tree_alias(in->tree, (const char *)e->data.alias.anchor, node.place);
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_START_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        break;
    }
    return 0;
}

int cli_yaml_read(const char *file,
                  const char *text,
                  bool has_compose_tags,
                  struct cli_tree *tree,
                  struct mu_error *err)
{
    struct yaml_input in = {file, text, has_compose_tags, tree, err};
    size_t len = strlen(text);
    int status = check_characters(&in, len);
    if (status < 0) {
        return status;
    }
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser)) {
        return explain_syntax(&in, &parser);
    }
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
    for (bool is_end = false; status == 0 && !is_end;) {
        yaml_event_t event;
        if (!yaml_parser_parse(&parser, &event)) {
            status = explain_syntax(&in, &parser);
            break;
        }
        is_end = event.type == YAML_STREAM_END_EVENT;
        status = take_event(&in, &event);
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    return status;
}
