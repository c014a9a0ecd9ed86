/* See shell.h. The rules are those of POSIX, "Shell Command Language", section 2.2. */
#include "cli/translate/stored/shell.h"

#include "base/alloc.h"
#include "cli/translate/reading/provenance.h"
#include "cli/translate/reading/references.h"
#include "kit/texts.h"

/* ---- one script ---- */

enum { SHELL_DEPTH_MAX = 32 };

struct shell_scan {
    /* The characters that end the open quotes, substitutions and comments, from index 1.
     */
    char closers[SHELL_DEPTH_MAX + 1];
    size_t depth;
    size_t arithmetic_depth; /* of the open $(( )); 0: none */
    char previous;
    bool is_escaped;
    bool is_unknown; /* behind a here-document, or too deep */
};

static void open_shell_context(struct shell_scan *scan, char closer)
{
    if (scan->depth == SHELL_DEPTH_MAX) {
        scan->is_unknown = true;
    } else {
        scan->closers[++scan->depth] = closer;
    }
}

static void scan_shell_character(struct shell_scan *scan, char c)
{
    char closer = scan->closers[scan->depth], previous = scan->previous;
    bool is_quoted = closer == '"';
    scan->previous = c;
    if (scan->is_escaped) {
        scan->is_escaped = false;
        scan->previous = '_';
    } else if (c == closer) {
        scan->depth--;
        if (scan->depth < scan->arithmetic_depth) {
            scan->arithmetic_depth = 0;
        }
    } else if (closer == '\'' || closer == '\n') {
        return;
    } else if (c == '\\') {
        scan->is_escaped = true;
    } else if (c == '`' || c == '"' || (c == '\'' && !is_quoted)) {
        open_shell_context(scan, c);
    } else if (c == '(' && (!is_quoted || previous == '$')) {
        open_shell_context(scan, ')');
        if (previous == '(' && scan->arithmetic_depth == 0) {
            scan->arithmetic_depth = scan->depth;
        }
    } else if (c == '#' && !is_quoted && strchr(" \t\n;&|(", previous) != NULL) {
        open_shell_context(scan, '\n');
    } else if (c == '<' && previous == '<' && !is_quoted) {
        scan->is_unknown = true;
    }
}

static void
put_shell_variable(struct mu_buf *out, const struct shell_scan *scan, const char *name)
{
    char closer = scan->closers[scan->depth];
    if (closer == '"') {
        (void)mu_buf_printf(out, "${" PLUG_VARIABLE_PREFIX "%s}", name);
    } else if (closer == '\'') {
        (void)mu_buf_printf(out, "'\"${" PLUG_VARIABLE_PREFIX "%s}\"'", name);
    } else {
        (void)mu_buf_printf(out, "\"${" PLUG_VARIABLE_PREFIX "%s}\"", name);
    }
}

static void protect_script(struct cmp_run *r, struct cmp_node *script)
{
    MU_AUTO_BUF(out, CMP_MEMORY_MAX);
    struct shell_scan scan = {.previous = ' '};
    struct plug_reference ref;
    const char *at = script->text;
    for (; cmp_reference_find(r, at, &ref); at = ref.end) {
        for (; at < ref.start; at++) {
            scan_shell_character(&scan, *at);
            (void)mu_buf_putc(&out, *at);
        }
        if (scan.is_unknown || scan.arithmetic_depth > 0 || scan.is_escaped ||
            scan.previous == '$') {
            cmp_error(
                r, script,
                "The stored variable %s cannot be quoted here, such as in arithmetic or "
                "after '<<'. Add it to 'environment', and write $$%s here.",
                ref.name, ref.name);
        }
        put_shell_variable(&out, &scan, ref.name);
        scan.previous = '_';
    }
    if (at != script->text) {
        script->text = mu_arena_printf(&r->arena, "%s%s", mu_buf_str(&out), at);
    }
}

/* ---- finding the scripts ---- */

enum script_search { SEEKS_SHELL, SEEKS_OPTION, SEEKS_SCRIPT };

static bool names_shell(const char *word)
{
    static const char *const shells[] = {"sh", "ash", "bash", "dash", "ksh", "zsh"};
    const char *slash = strrchr(word, '/');
    return plug_is_among(slash != NULL ? slash + 1 : word, shells, MU_COUNT_OF(shells));
}

/* The search may begin in `entrypoint` and go on in `command`. */
static enum script_search
protect_words(struct cmp_run *r, struct cmp_node *word, enum script_search search)
{
    for (; word != NULL; word = word->next) {
        const char *text = word->text;
        if (search == SEEKS_SHELL) {
            search = names_shell(text) ? SEEKS_OPTION : SEEKS_SHELL;
        } else if (text[0] != '-') {
            if (search == SEEKS_SCRIPT) {
                protect_script(r, word);
            }
            search = SEEKS_SHELL;
        } else if (text[1] != '-') {
            search = strchr(text, 'c') != NULL ? SEEKS_SCRIPT : search;
            /* As in -o pipefail. */
            if (strpbrk(text, "oO") != NULL && word->next != NULL) {
                word = word->next;
            }
        }
    }
    return search;
}

/* The engine's error for a missing executable would quote the value. */
static void refuse_as_executable(struct cmp_run *r, const struct cmp_node *word)
{
    struct plug_reference ref;
    if (cmp_reference_below(r, word, &ref) != NULL) {
        cmp_error(r, word,
                  "The stored variable %s cannot be in the first word of a command. "
                  "Begin with the executable, or name it in 'entrypoint'.",
                  ref.name);
    }
}

/* Turn CMD into the CMD-SHELL with the same meaning. */
static void join_check_words(struct cmp_run *r, struct cmp_node *test)
{
    MU_AUTO_BUF(line, CMP_MEMORY_MAX);
    struct cmp_node *script = test->first->next;
    (void)mu_buf_puts(&line, "exec");
    for (const struct cmp_node *word = script; word != NULL; word = word->next) {
        (void)mu_buf_puts(&line, " '");
        for (const char *c = word->text; *c != '\0'; c++) {
            (void)(*c == '\'' ? mu_buf_puts(&line, "'\\''") : mu_buf_putc(&line, *c));
        }
        (void)mu_buf_putc(&line, '\'');
    }
    test->first->text = "CMD-SHELL";
    script->text = mu_arena_strdup(&r->arena, mu_buf_str(&line));
    while (script->next != NULL) {
        cmp_inherit_uses(r, script, script->next);
        cmp_remove(test, script->next);
    }
}

/* The agent runs every check through a shell, so no reference may stay in it. */
static void protect_check(struct cmp_run *r, struct cmp_node *test)
{
    struct plug_reference ref;
    if (cmp_reference_below(r, test, &ref) == NULL || test->count < 2) {
        return;
    }
    if (strcmp(test->first->text, "CMD") == 0) {
        refuse_as_executable(r, test->first->next);
        (void)protect_words(r, test->first->next, SEEKS_SHELL);
        join_check_words(r, test);
    }
    protect_script(r, test->first->next);
}

void cmp_shell_protect(struct cmp_run *r, const struct cmp_node *service)
{
    struct cmp_node *entrypoint = cmp_first(cmp_get(service, "entrypoint"));
    struct cmp_node *command = cmp_first(cmp_get(service, "command"));
    refuse_as_executable(r, entrypoint);
    if (entrypoint == NULL && command != NULL && command->text[0] != '-') {
        refuse_as_executable(r, command);
    }
    (void)protect_words(r, command, protect_words(r, entrypoint, SEEKS_SHELL));
    protect_check(r, cmp_get(service, "healthcheck.test"));
}
