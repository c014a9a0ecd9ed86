/* See template.h. */
#include "cli/commands/template.h"

#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "cli/user_files.h"
#include "system/file.h"

struct template_file {
    const char *template_name;
    const char *name;
    const unsigned char *text;
};

/* The files of one template are adjacent. */
static const struct template_file template_files[] = {
#include "template_files.inc" /* NOLINT(include): the build makes it */
};

struct template_span {
    const struct template_file *files;
    size_t count;
};

enum copy_state { COPY_MISSING, COPY_EQUAL, COPY_DIFFERENT };

static struct template_span find_template(const char *name)
{
    struct template_span found = {0};
    for (size_t i = 0; i < MU_COUNT_OF(template_files); i++) {
        if (strcmp(template_files[i].template_name, name) != 0) {
            continue;
        }
        if (found.count == 0) {
            found.files = &template_files[i];
        }
        found.count++;
    }
    return found;
}

static void list_templates(struct cli_session *s)
{
    size_t i = 0;
    while (i < MU_COUNT_OF(template_files)) {
        const char *name = template_files[i].template_name;
        cli_say(s, "%s", name);
        i += find_template(name).count;
    }
}

static enum copy_state compare_copy(const char *path, const struct template_file *file)
{
    struct stat st;
    /* After another error than ENOENT, the write fails too, and reports it. */
    if (lstat(path, &st) < 0) {
        return COPY_MISSING;
    }
    size_t len = strlen((const char *)file->text);
    MU_AUTO_BUF(copy, len + 1);
    if (!S_ISREG(st.st_mode) || cli_read_bytes(path, &copy) < 0 || copy.len != len) {
        return COPY_DIFFERENT;
    }
    return memcmp(mu_buf_str(&copy), file->text, len) == 0 ? COPY_EQUAL : COPY_DIFFERENT;
}

static size_t
report_differences(struct cli_session *s, struct template_span t, const char *dir)
{
    size_t count = 0;
    for (size_t i = 0; i < t.count; i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s", dir, t.files[i].name);
        if (compare_copy(path, &t.files[i]) == COPY_DIFFERENT) {
            cli_error(s, "%s differs from the template.", path);
            count++;
        }
    }
    return count;
}

static int write_template(struct cli_session *s, struct template_span t, const char *dir)
{
    struct mu_error err = {0};
    if (file_make_dirs(dir, 0755, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_FAILED;
    }
    size_t written = 0;
    for (size_t i = 0; i < t.count; i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s", dir, t.files[i].name);
        if (compare_copy(path, &t.files[i]) == COPY_EQUAL) {
            continue;
        }
        const char *text = (const char *)t.files[i].text;
        unsigned mode = strncmp(text, "#!", 2) == 0 ? 0755 : 0644;
        if (file_write_text(path, text, mode, &err) < 0) {
            cli_error(s, "%s", err.text);
            return CLI_FAILED;
        }
        written++;
    }
    if (written == 0) {
        cli_say(s, "%s is up to date.", dir);
        return CLI_DONE;
    }
    cli_say(s, "Wrote %zu %s to %s.", written, written == 1 ? "file" : "files", dir);
    return CLI_DONE;
}

int cli_template(struct cli_session *s)
{
    if (s->args.words.count == 0) {
        list_templates(s);
        return CLI_DONE;
    }
    const char *name = s->args.words.v[0];
    const char *dir = s->args.words.count > 1 ? s->args.words.v[1] : name;
    struct template_span t = find_template(name);
    if (t.count == 0) {
        cli_error(s, "There is no template '%s'. 'muster template' lists them.", name);
        return CLI_NOT_FOUND;
    }
    if (dir[0] == '\0') {
        cli_error(s, "DIRECTORY must not be empty.");
        return CLI_USAGE;
    }
    if (!cli_has(&s->args, CLI_OVERWRITE) && report_differences(s, t, dir) > 0) {
        cli_hint(s, "Nothing was written. Commit your changes, and add --overwrite.");
        return CLI_CONFLICT;
    }
    return write_template(s, t, dir);
}
