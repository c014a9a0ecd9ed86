#include "skopeo.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "codec_image.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "program_calls.h"

enum { CONFIG_BYTES_MAX = 256 * 1024, CONFIG_FILES_MAX = 1000 };

/* ---- the host's rules ---- */

/* A rule for a registry contains its host name, or a wildcard. An escape could hide
 * either. So this finds too many rules rather than too few. */
static bool has_registry_rules(int dir, const char *name, const char *host)
{
    mu_auto_free char *text = plug_alloc(CONFIG_BYTES_MAX);
    ssize_t len = plug_read_file(dir, name, text, CONFIG_BYTES_MAX);
    if (len < 0 || len == CONFIG_BYTES_MAX - 1) {
        return len != -ENOENT;
    }
    bool has_table = false, has_host = false;
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        line += strspn(line, " \t[\"'");
        has_table |= strncasecmp(line, "registr", strlen("registr")) == 0;
        has_host |= line[0] != '#' &&
                    (strcasestr(line, host) != NULL || strpbrk(line, "*\\") != NULL);
    }
    return has_table && has_host;
}

static bool may_redirect(const char *etc, const char *host)
{
    struct mu_strings names = {0};
    mu_auto_free char *file = plug_format("%s/containers/registries.conf", etc);
    mu_auto_free char *more = plug_format("%s.d", file);
    bool has_rules = has_registry_rules(AT_FDCWD, file, host);
    int dir = open(more, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    has_rules |=
        dir < 0 ? errno != ENOENT : plug_read_names(dir, CONFIG_FILES_MAX, &names) < 0;
    /* Debian ships this list of aliases, which apply only to names without a registry. */
    for (size_t i = 0; i < names.count && !has_rules; i++) {
        has_rules = strcmp(names.v[i], "shortnames.conf") != 0 &&
                    has_registry_rules(dir, names.v[i], host);
    }
    plug_close(dir);
    mu_strings_release(&names);
    return has_rules;
}

static bool has_policy(const char *etc)
{
    mu_auto_free char *path = plug_format("%s/containers/policy.json", etc);
    mu_auto_free char *text = plug_alloc(CONFIG_BYTES_MAX);
    ssize_t len = plug_read_file(AT_FDCWD, path, text, CONFIG_BYTES_MAX);
    return len < 0 ? len != -ENOENT : !nat_decode_accepts_all(text, (size_t)len);
}

static bool has_certificates(const char *etc, const char *owner, const char *registry)
{
    mu_auto_free char *path = plug_format("%s/%s/certs.d/%s", etc, owner, registry);
    return access(path, F_OK) == 0;
}

struct nat_host_rules nat_skopeo_find_rules(const char *etc, const char *repository)
{
    mu_auto_free char *registry = plug_copy(repository, strcspn(repository, "/"));
    mu_auto_free char *host = plug_copy(registry, strcspn(registry, ":"));
    struct nat_host_rules rules = {.may_redirect = may_redirect(etc, host)};
    rules.has_any = rules.may_redirect || has_policy(etc) ||
                    has_certificates(etc, "containers", registry) ||
                    has_certificates(etc, "docker", registry);
    return rules;
}

/* ---- commands ---- */

static void begin_command(const char *verb, struct mu_strings *out)
{
    mu_strings_add(out, "skopeo");
    /* If the operator has a policy for image signatures, skopeo applies it. If there is
     * no policy file, turn the check off, because skopeo would otherwise refuse every
     * image. */
    if (access("/etc/containers/policy.json", F_OK) < 0 && errno == ENOENT) {
        mu_strings_add(out, "--insecure-policy");
    }
    mu_strings_add(out, verb);
}

void nat_skopeo_ask(const struct nat_image_name *name, struct mu_strings *out)
{
    mu_auto_free char *image = plug_format("docker://%s", name->full);
    begin_command("inspect", out);
    mu_strings_add(out, "--no-tags");
    mu_strings_add(out, "--format={{.Digest}}");
    mu_strings_add(out, "--authfile=" NAT_AUTH_FILE);
    /* Otherwise skopeo verifies, unless the host's registries.conf says `insecure`. */
    if (name->is_plain) {
        mu_strings_add(out, "--tls-verify=false");
    }
    mu_strings_add(out, image);
}

static char *archive_source(enum nat_archive_form form, const struct nat_image_name *name)
{
    switch (form) {
    case NAT_DOCKER_ONE:
        break;
    case NAT_DOCKER_NAMED:
        return plug_format("docker-archive:archive.tar:%s", name->given);
    case NAT_OCI_ONE:
        return plug_strdup("oci-archive:archive.tar");
    case NAT_OCI_NAMED:
        /* The index names its images by their tags. `given` has a tag or a digest. */
        return plug_format("oci-archive:archive.tar%s", strrchr(name->given, ':'));
    }
    return plug_strdup("docker-archive:archive.tar");
}

void nat_skopeo_copy(const struct nat_skopeo *s,
                     const struct nat_image_name *name,
                     const char *source,
                     struct mu_strings *out)
{
    mu_auto_free char *image = source == NULL ? archive_source(s->form, name)
                                              : plug_format("docker://%s", source);
    begin_command("copy", out);
    /* skopeo still checks signatures, but it cannot write them into the layout. */
    mu_strings_add(out, "--remove-signatures");
    if (!s->must_convert) {
        /* A conversion to the OCI format would drop Docker's health check from the
         * configuration, and change the digests of archives. */
        mu_strings_add(out, "--preserve-digests");
    }
    if (source != NULL) {
        mu_strings_add(out, "--retry-times=3");
        mu_strings_add(out, "--src-authfile=" NAT_AUTH_FILE);
        if (name->is_plain) {
            mu_strings_add(out, "--src-tls-verify=false");
        }
    }
    mu_strings_add(out, image);
    mu_strings_add(out, "oci:layout:latest");
}

bool nat_skopeo_adapt(struct nat_skopeo *s, bool is_file, const char **error)
{
    static const struct {
        enum nat_archive_form from, to;
        const char *error;
    } moves[] = {
        {NAT_DOCKER_ONE, NAT_DOCKER_NAMED, "expected 1 item"},
        {NAT_DOCKER_ONE, NAT_OCI_ONE, "manifest.json: file does not exist"},
        /* skopeo 1.18 */
        {NAT_DOCKER_ONE, NAT_OCI_ONE, "manifest.json\": file does not exist"},
        {NAT_OCI_ONE, NAT_OCI_NAMED, "more than one image"},
    };
    if (!s->must_convert && strstr(*error, "unknown flag: --preserve-digests") != NULL) {
        s->must_convert = true;
        return true;
    }
    for (size_t i = 0; is_file && i < PLUG_COUNT_OF(moves); i++) {
        if (moves[i].from == s->form && strstr(*error, moves[i].error) != NULL) {
            s->form = moves[i].to;
            return true;
        }
    }
    if (s->form == NAT_OCI_ONE && strstr(*error, "index.json: no such file") != NULL) {
        *error = "its file is neither from 'docker save' nor an OCI archive";
    }
    return false;
}
