/* See doubts.h. */
#include "flags/doubts.h"

#include <ctype.h>
#include <string.h>

#include <muster/resources.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "codec/resources_json.h"
#include "flags/flags.h"

static const char *const standard[] = {"cpus", "mem", "disk", "ports", "gpus"};

/* The standard resource that a name resembles, or NULL. */
static const char *resembled(const char *name)
{
    static const struct {
        const char *word, *meant;
    } words[] = {{"cpu", "cpus"},   {"gpu", "gpus"},        {"core", "cpus"},
                 {"cores", "cpus"}, {"processors", "cpus"}, {"memory", "mem"},
                 {"ram", "mem"},    {"storage", "disk"}};
    mu_auto_free char *lower = mu_xstrdup(name);
    for (char *p = lower; *p != '\0'; p++) {
        *p = (char)tolower((unsigned char)*p);
    }
    for (size_t i = 0; i < MU_COUNT_OF(words); i++) {
        if (strcmp(lower, words[i].word) == 0) {
            return words[i].meant;
        }
    }
    return nearest_name(lower, standard, MU_COUNT_OF(standard));
}

/* An agent may offer resources of any name. So "cpu:1" is valid, but does not limit the
 * CPUs. */
static void doubt_resources(const char *value, struct mu_buf *warnings)
{
    struct mu_resources given = {0};
    struct mu_error err;
    mu_auto_free char *text = NULL;
    if (value[strspn(value, "; \t\r\n[]")] == '\0') {
        (void)mu_buf_puts(warnings, "--resources: names no resource, so the agent offers "
                                    "the whole host\n");
    } else if (resources_json_to_text(value, &text, &err) == 0 &&
               mu_resources_parse(text, "*", &given, &err) == 0) {
        for (size_t i = 0; i < given.count; i++) {
            const char *meant = resembled(given.v[i].name);
            if (meant != NULL && mu_resources_find(&given, meant, NULL) == NULL) {
                (void)mu_buf_printf(warnings,
                                    "--resources: '%s' is offered as a resource of its "
                                    "own, and '%s' keeps its default; did you mean "
                                    "'%s'?\n",
                                    given.v[i].name, meant, meant);
            }
        }
    }
    mu_resources_release(&given);
}

static bool begins_with_quote(const char *value)
{
    static const char *const quotes[] = {"\"", "'", "\u201c", "\u201e", "\u2018"};
    for (size_t i = 0; i < MU_COUNT_OF(quotes); i++) {
        if (strncmp(value, quotes[i], strlen(quotes[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* The value of a secret is "***" here, so this function has no doubts about secrets. */
static void doubt(void *arg, const char *name, const char *value)
{
    struct mu_buf *warnings = arg;
    if (value == NULL) {
        return;
    }
    /* JSON and the name of a cluster may contain any text. */
    bool is_free = value[0] == '{' || value[0] == '[' || strcmp(name, "cluster") == 0;
    bool has_comment = value[0] == '#' || strstr(value, " #") != NULL ||
                       strstr(value, "\t#") != NULL || strstr(value, "\n#") != NULL;
    if (begins_with_quote(value)) {
        (void)mu_buf_printf(
            warnings, "--%s: the quotes are a part of the value; remove them\n", name);
    } else if (has_comment && !is_free) {
        (void)mu_buf_printf(
            warnings, "--%s: the comment after '#' is a part of the value; remove it\n",
            name);
    } else if (strcmp(name, "resources") == 0) {
        doubt_resources(value, warnings);
    }
}

void flags_doubt(const struct flags *f, struct mu_buf *warnings)
{
    flags_each(f, doubt, warnings);
}
