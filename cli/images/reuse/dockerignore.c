/* See dockerignore.h. */
#include "cli/images/reuse/dockerignore.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "base/alloc.h"
#include "os/beyond_posix.h"

/* Matching backtracks at each "**". */
enum { IGNORE_RECURSIONS_MAX = 4 };

static char *trim_pattern(char *text)
{
    for (size_t len = strlen(text); len > 0 && isspace((unsigned char)text[len - 1]);) {
        text[--len] = '\0';
    }
    return text + strspn(text, " \t");
}

/* Return the pattern without empty and "." parts, or NULL if its meaning is uncertain. */
static char *clean_pattern(char *text)
{
    /* Builders convert patterns to regular expressions, and escape different signs. */
    if (strpbrk(text, "\\|(){}+^") != NULL || strstr(text, "[!") != NULL) {
        return NULL;
    }
    mu_auto_free char *clean = mu_xcalloc(strlen(text) + 1, 1);
    size_t len = 0, recursions = 0;
    for (const char *part; (part = os_split(&text, "/")) != NULL;) {
        bool recurses = strstr(part, "**") != NULL;
        recursions += recurses;
        if (strcmp(part, "..") == 0 || (recurses && strcmp(part, "**") != 0) ||
            recursions > IGNORE_RECURSIONS_MAX) {
            return NULL;
        }
        if (part[0] == '\0' || strcmp(part, ".") == 0) {
            continue;
        }
        if (len > 0) {
            clean[len++] = '/';
        }
        memcpy(clean + len, part, strlen(part) + 1);
        len += strlen(part);
    }
    return mu_steal(&clean);
}

void cli_dockerignore_parse(const char *text, struct cli_dockerignore *out)
{
    *out = (struct cli_dockerignore){0};
    mu_auto_free char *copy =
        mu_xstrdup(text + (strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0));
    for (char *rest = copy, *line; (line = os_split(&rest, "\n")) != NULL;) {
        char *pattern = trim_pattern(line);
        if (line[0] == '#' || pattern[0] == '\0') {
            continue;
        }
        struct cli_ignore_rule rule = {.is_exception = pattern[0] == '!'};
        rule.pattern = clean_pattern(trim_pattern(pattern + rule.is_exception));
        if (rule.pattern == NULL && rule.is_exception) {
            rule.pattern = mu_xstrdup("**");
        }
        if (rule.pattern != NULL) {
            MU_VEC_PUSH(&out->rules, rule);
        }
    }
}

void cli_dockerignore_release(struct cli_dockerignore *ignore)
{
    for (size_t i = 0; i < ignore->rules.count; i++) {
        free(ignore->rules.v[i].pattern);
    }
    MU_VEC_RELEASE(&ignore->rules);
}

static const char *after_first_part(const char *path)
{
    path += strcspn(path, "/");
    return path + (*path == '/');
}

static bool first_part_matches(const char *pattern, const char *path, bool if_unsure)
{
    mu_auto_free char *wanted = mu_xstrndup(pattern, strcspn(pattern, "/"));
    mu_auto_free char *name = mu_xstrndup(path, strcspn(path, "/"));
    /* Builders count characters, but fnmatch() counts bytes. */
    bool counts = strpbrk(wanted, "?[") != NULL;
    for (const char *at = name; counts && *at != '\0'; at++) {
        if ((unsigned char)*at >= 0x80) {
            return if_unsure;
        }
    }
    return fnmatch(wanted, name, 0) == 0;
}

/* Whether the pattern matches the path, or a directory above it. */
/* NOLINTNEXTLINE(misc-no-recursion): at most IGNORE_RECURSIONS_MAX deep */
static bool pattern_covers(const char *pattern, const char *path, bool if_unsure)
{
    for (; *pattern != '\0' && *path != '\0'; path = after_first_part(path)) {
        if (strncmp(pattern, "**", 2) == 0) {
            if (pattern_covers(after_first_part(pattern), path, if_unsure)) {
                return true;
            }
        } else if (first_part_matches(pattern, path, if_unsure)) {
            pattern = after_first_part(pattern);
        } else {
            return false;
        }
    }
    return *pattern == '\0';
}

bool cli_dockerignore_excludes(const struct cli_dockerignore *ignore, const char *path)
{
    /* The last matching line decides. Builders disregard the pattern ".". */
    for (size_t i = ignore->rules.count; i-- > 0;) {
        const struct cli_ignore_rule *rule = &ignore->rules.v[i];
        if (rule->pattern[0] != '\0' &&
            pattern_covers(rule->pattern, path, rule->is_exception)) {
            return !rule->is_exception;
        }
    }
    return false;
}

static bool may_match_below(const char *pattern, const char *directory)
{
    while (*directory != '\0' && strncmp(pattern, "**", 2) != 0) {
        if (!first_part_matches(pattern, directory, true)) {
            return false;
        }
        pattern = after_first_part(pattern);
        directory = after_first_part(directory);
    }
    return *pattern != '\0';
}

bool cli_dockerignore_may_reenter(const struct cli_dockerignore *ignore,
                                  const char *directory)
{
    for (size_t i = 0; i < ignore->rules.count; i++) {
        const struct cli_ignore_rule *rule = &ignore->rules.v[i];
        if (rule->is_exception && may_match_below(rule->pattern, directory)) {
            return true;
        }
    }
    return false;
}
