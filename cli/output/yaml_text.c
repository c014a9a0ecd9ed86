/* See yaml_text.h. */
#include "cli/output/yaml_text.h"

#include <ctype.h>
#include <string.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "os/beyond_posix.h"

enum { FLOW_WIDTH = 100 };

/* YAML forbids the last two characters of the first plane. */
static bool needs_yaml_escape(uint32_t c)
{
    return mu_utf8_is_control(c) || c == 0xfffe || c == 0xffff;
}

/* Whether every reader of YAML takes the text without quotes as this text. */
static bool is_plain_yaml(const char *text)
{
    mu_auto_free char *word = mu_xasprintf(" %s ", text);
    for (const char *c = text; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c) && strchr("_-./", *c) == NULL) {
            return false;
        }
    }
    return (isalpha((unsigned char)text[0]) || text[0] == '/') &&
           os_find_caseless(" true false null yes no on off y n ", word) == NULL;
}

static void put_yaml_string(struct mu_buf *out, const char *text)
{
    if (is_plain_yaml(text)) {
        (void)mu_buf_puts(out, text);
        return;
    }
    (void)mu_buf_putc(out, '"');
    for (size_t left = strlen(text), len; left > 0; text += len, left -= len) {
        len = mu_utf8_sequence(text, left); /* jansson has checked the text */
        uint32_t c = mu_utf8_decode(text, len);
        if (c == '"' || c == '\\' || c == '\n' || c == '\t') {
            (void)mu_buf_printf(out, "\\%c", c == '\n' ? 'n' : c == '\t' ? 't' : *text);
        } else if (needs_yaml_escape(c)) {
            (void)mu_buf_printf(out, "\\u%04x", c);
        } else {
            (void)mu_buf_append(out, text, len);
        }
    }
    (void)mu_buf_putc(out, '"');
}

/* Whether the text is whole lines that a block after '|' keeps as they are. */
static bool suits_a_block(const char *text)
{
    size_t left = text != NULL ? strlen(text) : 0;
    if (left < 2 || isspace((unsigned char)text[0]) || text[left - 1] != '\n' ||
        text[left - 2] == '\n' || strstr(text, " \n") != NULL) {
        return false;
    }
    for (size_t len; left > 0; text += len, left -= len) {
        len = mu_utf8_sequence(text, left);
        if (*text != '\n' && needs_yaml_escape(mu_utf8_decode(text, len))) {
            return false;
        }
    }
    return true;
}

static void put_yaml_flow(struct mu_buf *out, json_t *value)
{
    const char *key, *comma = "";
    size_t index;
    json_t *inner;
    if (json_is_string(value)) {
        put_yaml_string(out, json_string_value(value));
    } else if (json_is_array(value)) {
        (void)mu_buf_putc(out, '[');
        json_array_foreach (value, index, inner) {
            (void)mu_buf_puts(out, index > 0 ? ", " : "");
            put_yaml_flow(out, inner);
        }
        (void)mu_buf_putc(out, ']');
    } else if (json_is_object(value)) {
        (void)mu_buf_putc(out, '{');
        json_object_foreach (value, key, inner) {
            (void)mu_buf_puts(out, comma);
            put_yaml_string(out, key);
            (void)mu_buf_puts(out, ": ");
            put_yaml_flow(out, inner);
            comma = ", ";
        }
        (void)mu_buf_putc(out, '}');
    } else {
        mu_auto_free char *text =
            json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        (void)mu_buf_puts(out, text);
    }
}

static void
put_yaml_members(struct mu_buf *out, json_t *object, int indent, bool is_in_list);

/* Append what follows "key:" or "-". Further lines get the indentation. */
static void put_yaml_value(struct mu_buf *out, json_t *value, int indent, bool is_in_list)
{
    const char *text = json_string_value(value);
    MU_AUTO_BUF(line, FLOW_WIDTH);
    size_t index;
    json_t *element;
    put_yaml_flow(&line, value);
    if (suits_a_block(text)) {
        (void)mu_buf_puts(out, " |\n");
        for (int len; *text != '\0'; text += len + 1) {
            len = (int)strcspn(text, "\n");
            (void)mu_buf_printf(out, "%*s%.*s\n", len > 0 ? indent : 0, "", len, text);
        }
    } else if (text != NULL || (mu_buf_ok(&line) && strstr(line.data, "\\n") == NULL)) {
        (void)mu_buf_putc(out, ' ');
        put_yaml_flow(out, value);
        (void)mu_buf_putc(out, '\n');
    } else if (json_is_object(value)) {
        (void)mu_buf_putc(out, is_in_list ? ' ' : '\n');
        put_yaml_members(out, value, indent, is_in_list);
    } else {
        (void)mu_buf_putc(out, '\n');
        json_array_foreach (value, index, element) {
            (void)mu_buf_printf(out, "%*s-", indent, "");
            put_yaml_value(out, element, indent + 2, true);
        }
    }
}

static void
put_yaml_members(struct mu_buf *out, json_t *object, int indent, bool is_in_list)
{
    const char *key;
    json_t *value;
    json_object_foreach (object, key, value) {
        /* In a list, the first member stands behind the '-'. */
        (void)mu_buf_printf(out, "%*s", is_in_list ? 0 : indent, "");
        is_in_list = false;
        put_yaml_string(out, key);
        (void)mu_buf_putc(out, ':');
        put_yaml_value(out, value, indent + 2, false);
    }
}

void cli_yaml_text(json_t *object, struct mu_buf *out)
{
    put_yaml_members(out, object, 0, false);
}
