/* See export.h. */
#include "cli/commands/export.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/collection.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/session.h"

/* Write a temporary file and rename it, so that a failure leaves the old file as it is.
 * Only the owner may read the file, because variables of apps often hold passwords. */
static int write_file(struct cli_session *s, const char *path, const char *text)
{
    mu_auto_free char *temporary = mu_xasprintf("%s.%d.new", path, (int)getpid());
    /* O_EXCL refuses a file or link that is already there, because its owner could read
     * the passwords. */
    int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    int status = fd < 0 ? -errno : 0;
    if (fd >= 0) {
        struct cli_screen file = {.fd = fd};
        errno = 0;
        /* Without fsync(), a power failure after rename() could leave an empty file
         * instead of the old one. */
        bool is_written = cli_screen_write(&file, text, strlen(text)) && fsync(fd) == 0;
        status = is_written ? 0 : -errno;
        (void)close(fd); /* fsync has reported errors */
        if (status == 0 && rename(temporary, path) < 0) {
            status = -errno;
        }
        if (status < 0) {
            (void)unlink(temporary); /* report the earlier error */
        }
    }
    if (status < 0) {
        cli_error(s, "%s: %s", path, mu_strerror(status));
        return CLI_FAILED;
    }
    return CLI_DONE;
}

int cli_export(struct cli_session *s)
{
    json_t *root;
    int status = cli_get(s, "/v2/groups", &root);
    if (status != CLI_DONE) {
        return status;
    }
    struct cli_collection c;
    struct mu_error err;
    /* The export itself is `root`. The collection only checks the answer, and counts
     * what it holds. */
    if (cli_collection_read(root, &c, &err) < 0) {
        cli_error(s, "%s", err.text);
        cli_collection_release(&c);
        json_decref(root);
        return CLI_FAILED;
    }
    cli_collection_strip(root);
    const char *path = s->args.words.count == 0 ? "-" : s->args.words.v[0];
    /* Standard output is for pipes, so it gets only the JSON. */
    if (strcmp(path, "-") == 0) {
        cli_print_json(s, root);
    } else {
        char *text = json_dumps(root, JSON_INDENT(2));
        mu_auto_free char *whole = mu_xasprintf("%s\n", text);
        status = write_file(s, path, whole);
        free(text);
        json_decref(root);
        if (status == CLI_DONE) {
            size_t apps = json_array_size(c.apps), groups = json_array_size(c.groups);
            size_t pods = json_array_size(c.pods);
            mu_auto_free char *of_pods =
                pods == 0 ? mu_xstrdup("")
                          : mu_xasprintf(", %zu pod%s", pods, pods == 1 ? "" : "s");
            cli_say(s, "%s has %zu app%s%s and %zu group%s. 'muster import %s' reads it.",
                    path, apps, apps == 1 ? "" : "s", of_pods, groups,
                    groups == 1 ? "" : "s", path);
        }
    }
    cli_collection_release(&c);
    return status;
}
