/* See clean_text.h. */
#include "cli/documents/clean_text.h"

#include <errno.h>
#include <string.h>

#include <muster/text.h>

#include "base/alloc.h"
#include "base/text_fault.h"
#include "cli/documents/place.h"
#include "cli/user_files.h"

#define TEXT_MAX ((size_t)CLI_TEXT_MAX_MIB * 1024 * 1024)
#define ORDER_MARK "\xef\xbb\xbf"

const char *cli_text_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

static int refuse_size(const char *name, struct mu_error *err)
{
    return cli_fail_at(err, MU_E_LIMIT, (struct cli_place){.file = name},
                       "the file is larger than the limit of %d MiB", CLI_TEXT_MAX_MIB);
}

int cli_text_read(const char *path, char **out_text, struct mu_error *err)
{
    const char *name = cli_text_name(path);
    MU_AUTO_BUF(raw, TEXT_MAX);
    int status = cli_read_input(path, &raw);
    if (status == -EFBIG) {
        return refuse_size(name, err);
    }
    if (status < 0) {
        return cli_fail_at(err, status, (struct cli_place){.file = name}, "%s",
                           mu_strerror(status));
    }
    return cli_text_clean(name, mu_buf_str(&raw), raw.len, out_text, err);
}

static void mend_lines(char *text)
{
    char *to = text;
    for (const char *s = text; *s != '\0';) {
        if (*s == '\r') {
            /* A file that was converted twice has CR CR LF. */
            size_t returns = strspn(s, "\r");
            size_t lines = s[returns] == '\n' ? 0 : returns;
            memset(to, '\n', lines);
            to += lines;
            s += returns;
        } else if (to > text && to[-1] == '\n' && strncmp(s, ORDER_MARK, 3) == 0) {
            s += 3; /* `cat` has joined files that each begin with the mark */
        } else if (*s == '\x1a' && s[1] == '\0') {
            s++; /* the `copy` of Windows ends a file with Ctrl-Z */
        } else {
            *to++ = *s++;
        }
    }
    *to = '\0';
}

int cli_text_clean(
    const char *name, const char *data, size_t len, char **out_text, struct mu_error *err)
{
    if (len > TEXT_MAX) {
        return refuse_size(name, err);
    }
    /* UTF-16 has 2 bytes for characters that take 3 in UTF-8. */
    MU_AUTO_BUF(text, 2 * TEXT_MAX);
    struct text_fault f;
    int status = text_decode_with_fault(data, len, &text, &f);
    if (status < 0 && memchr(data, '\n', len) == NULL) {
        /* The decoder counts only \n as the end of a line, so ask it again. */
        mu_auto_free char *lines = mu_xmemdup(data, len);
        for (size_t i = 0; i < len; i++) {
            lines[i] = lines[i] == '\r' ? '\n' : lines[i];
        }
        status = text_decode_with_fault(lines, len, &text, &f);
    }
    if (status < 0) {
        const struct cli_place at = {name, (unsigned)f.line, (unsigned)f.column};
        return cli_fail_at(err, status, at, "%s", f.cause);
    }
    *out_text = mu_buf_take(&text);
    mend_lines(*out_text);
    return 0;
}

static const char odd_space[] = "a no-break or typographic space; write a plain one";
static const char invisible[] = "an invisible character; delete it";

bool cli_text_looks_blank(const char *s)
{
    const char *cause = cli_text_lookalike(s);
    return cause == odd_space || cause == invisible;
}

const char *cli_text_lookalike(const char *s)
{
    static const struct {
        const char *characters[9], *cause;
    } table[] = {
        {{"\u201c", "\u201d", "\u201e", "\u2018", "\u2019", "\u201a", "\u00ab", "\u00bb"},
         "a typographic quotation mark; write \" or '"},
        {{"\u00a0", "\u2002", "\u2003", "\u2007", "\u2009", "\u202f", "\u3000"},
         odd_space},
        {{"\u2010", "\u2011", "\u2013", "\u2014", "\u2212"},
         "a typographic dash; write -"},
        {{"\u200b", "\u200e", "\u200f", "\u2060", "\u00ad", ORDER_MARK}, invisible},
    };
    for (size_t i = 0; (unsigned char)s[0] >= 0x80 && i < MU_COUNT_OF(table); i++) {
        for (const char *const *c = table[i].characters; *c != NULL; c++) {
            if (strncmp(s, *c, strlen(*c)) == 0) {
                return table[i].cause;
            }
        }
    }
    return NULL;
}
