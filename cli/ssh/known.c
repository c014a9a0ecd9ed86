/* See known.h. A file maps each address of a host to its destination. */
#include "cli/ssh/known.h"

#include "cli/connection/profile.h"
#include "cli/session.h"
#include "join/authority.h"
#include "os/beyond_posix.h"
#include "system/file.h"

static char *known_hosts_path(const char *dir, const char *ca)
{
    char digits[AUTHORITY_FINGERPRINT_SIZE];
    struct mu_error err;
    return mu_xasprintf("%s/ssh-%.16s.json", dir,
                        authority_fingerprint(ca, digits, &err) == 0 ? digits : "");
}

void cli_known_store(const struct cli_remotes *all, const char *ca)
{
    mu_auto_free char *dir = cli_profile_own_dir();
    mu_auto_free char *path = known_hosts_path(dir, ca);
    json_auto_t *stored = json_load_file(path, 0, NULL), *known = json_object();
    (void)json_object_update(known, stored); /* there may be no file yet */
    for (size_t i = 0; i < all->hosts.count; i++) {
        const struct cli_remote *h = all->hosts.v[i];
        mu_auto_free char *addresses = mu_xstrdup(cli_remote_result(h, "addresses"));
        for (char *rest = addresses, *ip; (ip = os_split(&rest, " ")) != NULL;) {
            if (ip[0] != '\0') {
                (void)json_object_set_new(known, ip, json_string(h->destination));
            }
        }
    }
    mu_auto_free char *text = json_dumps(known, JSON_INDENT(1));
    struct mu_error err;
    if (file_make_dirs(dir, 0700, &err) < 0 ||
        file_write_text(path, text, 0600, &err) < 0) {
        cli_hint(all->s, "Warning: 'muster upgrade' will need the list of hosts: %s",
                 err.text);
    }
}

char *cli_known_find(const char *ca, const char *ip)
{
    mu_auto_free char *dir = cli_profile_own_dir();
    mu_auto_free char *path = known_hosts_path(dir, ca);
    json_auto_t *known = json_load_file(path, 0, NULL);
    const char *destination = json_string_value(json_object_get(known, ip));
    return destination != NULL ? mu_xstrdup(destination) : NULL;
}
