/* See variables.h. The rules are those of the Compose specification, "Interpolation" and
 * "Env_file format". */
#include "cli/translate/reading/variables.h"

#include <string.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/documents/clean_text.h"
#include "cli/translate/reading/imports.h"
#include "cli/translate/reading/provenance.h"
#include "cli/translate/reading/references.h"

#define VARIABLE_START "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_"
#define VARIABLE_LETTERS VARIABLE_START "0123456789"
enum { NESTING_MAX = 20 };

struct cmp_node *cmp_process_variables(struct cmp_run *r)
{
    struct cmp_node *map = cmp_new(r, CLI_NODE_MAP, NULL);
    for (const char *const *e = r->world->environment; *e != NULL; e++) {
        size_t len = strcspn(*e, "=");
        if ((*e)[len] == '=') {
            cmp_put_text(r, map, mu_arena_memdup(&r->arena, *e, len), *e + len + 1);
        }
    }
    return map;
}

static const struct cmp_node *find_variable(const struct cmp_scope *scope,
                                            const char *name)
{
    const struct cmp_node *found = NULL;
    for (; scope != NULL; scope = scope->outer) {
        const struct cmp_node *n = cmp_member(scope->map, name);
        found = n != NULL && n->kind == CLI_NODE_SCALAR ? n : found;
    }
    return found;
}

const char *cmp_variable(const struct cmp_scope *scope, const char *name)
{
    const struct cmp_node *n = find_variable(scope, name);
    return n != NULL ? n->text : NULL;
}

void cmp_note_local(struct cmp_run *r, const char *name)
{
    if (r->local_variables == NULL) {
        r->local_variables = cmp_new(r, CLI_NODE_MAP, NULL);
    }
    if (cmp_member(r->local_variables, name) == NULL) {
        cmp_put_text(r, r->local_variables, name, "");
    }
}

static void note_local_variable(struct cmp_run *r,
                                const struct cmp_scope *scope,
                                const struct cmp_node *variable,
                                const struct cmp_node *user)
{
    struct plug_reference ref;
    if (cmp_reference_find(r, variable->text, &ref)) {
        while (scope->outer != NULL) {
            scope = scope->outer;
        }
        /* A pipeline's environment has text of strangers, such as a commit message. */
        if (cmp_member(scope->map, variable->key) == variable) {
            cmp_error(
                r, user,
                "The value of the variable %s must not contain '" PLUG_REFERENCE_START
                "'.",
                variable->key);
        }
        return;
    }
    cmp_note_local(r, variable->key);
}

const char *cmp_use_variable(struct cmp_run *r,
                             const struct cmp_scope *scope,
                             const char *name,
                             struct cmp_node *user)
{
    const struct cmp_node *n = find_variable(scope, name);
    const struct cmp_use *before = user->uses;
    const char *value = n != NULL ? n->text : NULL;
    if (n == NULL && cmp_import_scope(r, name) == NULL) {
        value = cmp_reference_to(r, name);
    }
    if (value == NULL && cmp_import_lists(cmp_import_get(r, ".env"), "empty", name)) {
        value = "";
    }
    cmp_note_use(r, user, value != NULL ? CMP_USES_VARIABLE : CMP_USES_UNSET, name);
    /* A value in .env may be made of other variables. */
    if (user->uses != before) {
        cmp_inherit_uses(r, user, n);
    }
    if (n != NULL && r->stored != NULL) {
        note_local_variable(r, scope, n, user);
    }
    return value;
}

/* ---- interpolation ---- */

struct expansion {
    struct cmp_run *r;
    const struct cmp_scope *scope;
    struct cmp_node *at;
    struct mu_buf out;
};

static size_t variable_length(const char *s)
{
    return s[0] != '\0' && strchr(VARIABLE_START, s[0]) != NULL
               ? strspn(s, VARIABLE_LETTERS)
               : 0;
}

/* The end of a message about an unset variable. */
static const char *advise_on_unset(struct cmp_run *r, const char *name, const char *usual)
{
    const char *file = cmp_import_scope(r, name);
    if (file == NULL) {
        return usual;
    }
    return mu_arena_printf(&r->arena,
                           "The stored value is only for 'env_file: %s'. To use it here "
                           "too, add it to .env, and import that file.",
                           file);
}

static void put_variable(struct expansion *x, const char *name, bool may_be_unset)
{
    const char *value = cmp_use_variable(x->r, x->scope, name, x->at);
    if (value == NULL && !may_be_unset) {
        x->r->gap_count++;
        cmp_warn(x->r, x->at, "The variable %s is not set, so it counts as empty. %s",
                 name,
                 advise_on_unset(x->r, name, "Set it, or write $$ for a dollar sign."));
    } else if (value != NULL && !mu_utf8_is_valid(value, strlen(value))) {
        cmp_error(x->r, x->at, "The value of the variable %s is not UTF-8.", name);
    } else if (value != NULL) {
        (void)mu_buf_puts(&x->out, value);
    }
}

/* Return the '}' that closes the '{' at s, or NULL. */
static const char *closing_brace(const char *s, const char *end)
{
    const char *last = NULL;
    for (size_t depth = 0; s < end; s++) {
        depth += *s == '{';
        last = *s == '}' ? s : last;
        if (*s == '}' && --depth == 0) {
            break;
        }
    }
    return last;
}

static bool expand_text(struct expansion *x, const char *s, const char *end, int depth);

/* s to end is the text between the braces. */
static bool expand_braces(struct expansion *x, const char *s, const char *end, int depth)
{
    size_t len = variable_length(s);
    mu_auto_free char *name = mu_xstrndup(s, len);
    const char *value = cmp_use_variable(x->r, x->scope, name, x->at);
    const char *sign = s + len + (s[len] == ':');
    bool is_set = value != NULL && (s[len] != ':' || value[0] != '\0');
    if (len > 0 && s + len == end) {
        put_variable(x, name, false);
        return true;
    }
    if (len == 0 || strchr("-+?", *sign) == NULL) {
        return false;
    }
    if (*sign == '+' ? is_set : *sign == '-' && !is_set) {
        return expand_text(x, sign + 1, end, depth + 1);
    }
    if (*sign == '?' && !is_set && x->r->tolerates_gaps) {
        x->r->gap_count++;
    } else if (*sign == '?' && !is_set) {
        const char *advice = advise_on_unset(
            x->r, name,
            "Set it, or add it to .env. If it is used only in environment, command, "
            "health checks or secrets, you can also store it with "
            "'muster compose variables set'.");
        cmp_error(x->r, x->at, "The variable %s needs a value%s%.*s. %s", name,
                  sign + 1 < end ? ": " : "", (int)(end - sign - 1), sign + 1, advice);
    } else if (*sign != '+') {
        put_variable(x, name, true);
    }
    return true;
}

static bool expand_text(struct expansion *x, const char *s, const char *end, int depth)
{
    while (s < end && depth <= NESTING_MAX && mu_buf_ok(&x->out)) {
        size_t len = *s == '$' ? variable_length(s + 1) : 0;
        if (len > 0) {
            mu_auto_free char *name = mu_xstrndup(s + 1, len);
            put_variable(x, name, false);
            s += 1 + len;
        } else if (s[0] == '$' && s[1] == '{') {
            const char *close = closing_brace(s + 1, end);
            if (close == NULL || !expand_braces(x, s + 2, close, depth)) {
                return false;
            }
            s = close + 1;
        } else {
            (void)mu_buf_putc(&x->out, *s);
            s += s[0] == '$' && s[1] == '$' ? 2 : 1;
        }
    }
    return depth <= NESTING_MAX;
}

void cmp_interpolate(struct cmp_run *r, const struct cmp_scope *scope, struct cmp_node *n)
{
    if (strchr(n->text, '$') == NULL || cmp_is_full(r)) {
        return;
    }
    struct expansion x = {r, scope, n, {.max = CMP_TEXT_MAX}};
    if (!expand_text(&x, n->text, n->text + strlen(n->text), 0)) {
        cmp_error(r, n,
                  "This value has a '${' that begins no variable. Write ${NAME} or "
                  "${NAME:-default}, at most 20 deep, or $$ for a dollar sign.");
    } else if (!mu_buf_ok(&x.out)) {
        cmp_error(r, n, "With its variables, this value is larger than 1 MiB.");
    }
    n->text = mu_arena_strdup(&r->arena, mu_buf_str(&x.out));
    mu_buf_release(&x.out);
}

/* `s` follows the name, and `end` is the closing brace. The first default counts. */
static void describe_variable(const char *s, const char *end, json_t *row)
{
    s += *s == ':';
    const char *field = *s == '-' ? "DefaultValue" : "PresenceValue";
    if (*s == '?') {
        (void)json_object_set_new(row, "Required", json_true());
    } else if ((*s == '-' || *s == '+') &&
               json_string_length(json_object_get(row, field)) == 0) {
        (void)json_object_set_new(row, field, json_stringn(s + 1, (size_t)(end - s - 1)));
    }
}

void cmp_variables_list(const char *text, json_t *out)
{
    const char *end = text + strlen(text);
    for (const char *s = text; (s = strchr(s, '$')) != NULL;) {
        const char *close = s[1] == '{' ? closing_brace(s + 1, end) : NULL;
        const char *name = s + 1 + (close != NULL);
        size_t len = variable_length(name);
        /* The search goes on behind the name, because a default may have variables too.
         */
        s = s[1] == '$' ? s + 2 : name + len;
        if (len > 0 && json_object_getn(out, name, len) == NULL) {
            (void)json_object_setn_new(out, name, len,
                                       json_pack("{s:s%, s:s, s:s, s:b}", "Name", name,
                                                 len, "DefaultValue", "", "PresenceValue",
                                                 "", "Required", false));
        }
        if (len > 0 && close != NULL) {
            describe_variable(s, close, json_object_getn(out, name, len));
        }
    }
}

/* ---- files of variables ---- */

struct env_reader {
    struct cmp_run *r;
    const struct cmp_scope *scope;
    const char *s;
    struct cmp_node here; /* has the place of the current line */
    bool is_raw;
};

static void skip_env_bytes(struct env_reader *e, size_t len)
{
    for (; len > 0; len--) {
        e->here.place.line += *e->s++ == '\n';
    }
}

/* Append what the backslash before `c` stands for between double quotes. */
static void put_env_escape(struct mu_buf *out, char c)
{
    static const char letters[] = "abfnrtv\\\"", meant[] = "\a\b\f\n\r\t\v\\\"";
    const char *found = strchr(letters, c);
    if (found != NULL) {
        (void)mu_buf_putc(out, meant[found - letters]);
    } else {
        /* The interpolation turns $$ into one $. */
        (void)mu_buf_printf(out, "%c%c", c == '$' ? '$' : '\\', c);
    }
}

static bool read_quoted_value(struct env_reader *e, struct cmp_node *value)
{
    MU_AUTO_BUF(text, 2 * CMP_TEXT_MAX);
    char quote = *e->s;
    const char *s = e->s + 1;
    for (; *s != quote && *s != '\0'; s++) {
        if (*s != '\\' || s[1] == '\0') {
            (void)mu_buf_putc(&text, *s);
        } else if (*++s == quote) {
            (void)mu_buf_putc(&text, quote);
        } else if (quote == '"') {
            put_env_escape(&text, *s);
        } else {
            (void)mu_buf_append(&text, s - 1, 2);
        }
    }
    if (*s == '\0') {
        cmp_error(e->r, value, "The value of %s has no closing %c.", value->key, quote);
        return false;
    }
    skip_env_bytes(e, (size_t)(s + 1 - e->s));
    value->text = mu_arena_strdup(&e->r->arena, mu_buf_str(&text));
    if (quote == '"') {
        cmp_interpolate(e->r, e->scope, value);
    }
    return true;
}

static bool read_env_value(struct env_reader *e, struct cmp_node *value)
{
    e->s += e->is_raw ? 0 : strspn(e->s, " \t");
    if (!e->is_raw && (*e->s == '"' || *e->s == '\'')) {
        return read_quoted_value(e, value);
    }
    size_t len = strcspn(e->s, "\n");
    char *text = mu_arena_memdup(&e->r->arena, e->s, len);
    e->s += len;
    value->text = text;
    if (e->is_raw) {
        return true;
    }
    const char *comment = strstr(text, " #"), *lookalike = cli_text_lookalike(text);
    len = comment != NULL ? (size_t)(comment - text) : len;
    while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t')) {
        len--;
    }
    text[len] = '\0';
    if (lookalike != NULL) {
        cmp_error(e->r, value,
                  "The value of %s begins with %s. If you mean that character, put the "
                  "value in quotes.",
                  value->key, lookalike);
    }
    cmp_interpolate(e->r, e->scope, value);
    return true;
}

static bool read_env_line(struct env_reader *e)
{
    if (cmp_begins(e->s, "export ") || cmp_begins(e->s, "export\t")) {
        e->s += 6 + strspn(e->s + 6, " \t");
    }
    struct cmp_node *value = cmp_new(e->r, CLI_NODE_SCALAR, &e->here);
    size_t len = strspn(e->s, VARIABLE_LETTERS ".-[]");
    value->key = mu_arena_memdup(&e->r->arena, e->s, len);
    e->s += len + strspn(e->s + len, " \t");
    if (len > 0 && (*e->s == '\n' || *e->s == '\0')) {
        /* A name alone passes on a variable that is set. */
        value->text = cmp_use_variable(e->r, e->scope, value->key, value);
        if (value->text == NULL) {
            cmp_inherit_uses(e->r, e->scope->map, value);
            return true;
        }
    } else if (len == 0 || (*e->s != '=' && *e->s != ':')) {
        const char *lookalike = cli_text_lookalike(e->s);
        cmp_error(e->r, value,
                  "This line is not NAME=VALUE%s%s. A name has letters, digits and '_', "
                  "and a comment begins with '#'.",
                  lookalike != NULL ? ", because it has " : "",
                  lookalike != NULL ? lookalike : "");
        return false;
    } else {
        e->s++;
        if (!read_env_value(e, value)) {
            return false;
        }
    }
    cmp_put(e->scope->map, value->key, value);
    if (e->scope->map->count > CMP_MEMBERS_MAX) {
        cmp_error(e->r, value, "There are more than %d variables.", CMP_MEMBERS_MAX);
        return false;
    }
    return !cmp_is_full(e->r);
}

void cmp_env_file_read(struct cmp_run *r,
                       const struct cmp_scope *scope,
                       const struct cmp_node *at,
                       const char *path,
                       bool is_raw)
{
    MU_AUTO_BUF(bytes, CMP_TEXT_MAX);
    mu_auto_free char *text = NULL;
    struct mu_error err;
    if (!cmp_read_file(r, at, path, &bytes)) {
        return;
    }
    if (cli_text_clean(path, mu_buf_str(&bytes), bytes.len, &text, &err) < 0) {
        cmp_error(r, NULL, "%s", err.text);
        return;
    }
    struct env_reader e = {r, scope, text, {.place = {path, 1, 1}, .folder = ""}, is_raw};
    for (bool goes_on = true; goes_on;) {
        skip_env_bytes(&e, strspn(e.s, " \t\n"));
        if (*e.s == '#') {
            e.s += strcspn(e.s, "\n");
        } else {
            goes_on = *e.s != '\0' && read_env_line(&e);
        }
    }
}
