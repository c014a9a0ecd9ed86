/* See rollback_text.h. */
#include "cli/output/rollback_text.h"

#include <string.h>

#include <muster/buf.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/fields.h"

enum { NAMES_BYTES_MAX = 16 * 1024 * 1024 }; /* more than a definition has */

static void add_name(struct mu_buf *names, const char *name)
{
    (void)mu_buf_printf(names, "%s%s", names->len > 0 ? ", " : "", name);
}

static void add_sentence(const char *lead, struct mu_buf *names, struct mu_strings *out)
{
    if (names->len > 0) {
        mu_auto_free char *line = mu_xasprintf("%s: %s.", lead, mu_buf_str(names));
        mu_strings_add(out, line);
    }
}

void cli_rollback_lines(const json_t *rollback,
                        bool uses_compose_keys,
                        struct mu_strings *out)
{
    static const char pin[] = "secretVersions.";
    MU_AUTO_BUF(members, NAMES_BYTES_MAX);
    MU_AUTO_BUF(secrets, NAMES_BYTES_MAX);
    MU_AUTO_BUF(kept, NAMES_BYTES_MAX);
    size_t i;
    json_t *one;
    if (uses_compose_keys) {
        (void)mu_buf_puts(&members, cli_text(rollback, "summary"));
    }
    const json_t *changes =
        members.len == 0 ? json_object_get(rollback, "changes") : NULL;
    json_array_foreach (changes, i, one) {
        const char *member = cli_text(one, "member");
        if (strncmp(member, pin, strlen(pin)) != 0) {
            add_name(&members, member);
        } else if (json_object_get(one, "after") != NULL) {
            add_name(&secrets, plug_project_secret_parse(member + strlen(pin)).key);
        }
    }
    json_array_foreach (json_object_get(rollback, "kept"), i, one) {
        add_name(&kept, json_is_string(one) ? json_string_value(one) : "");
    }
    add_sentence("What is rolled back", &members, out);
    add_sentence("These secrets get the values of that version again", &secrets, out);
    add_sentence("What stays, because it was added by hand or protects the app", &kept,
                 out);
    const json_t *warnings = json_object_get(rollback, "warnings");
    for (i = 0; json_is_string(json_array_get(warnings, i)); i++) {
        mu_auto_free char *line =
            mu_xasprintf("Warning: %s", json_string_value(json_array_get(warnings, i)));
        mu_strings_add(out, line);
    }
}
