/* See bases.h. */
#include "cli/images/reuse/bases.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/archive.h"
#include "cli/images/builder.h"
#include "containers/images/repo_digests.h"

#define CHECKING_BASE "Checking the base image"

/* BuildKit does not keep base images in the engine, but asks the registry at each build.
 * A pull would end that, and download layers that a reused image does not need. */
static char *digest_in_registry(struct cli_session *s, const char *image)
{
    static const char label[] = "\nDigest:";
    mu_auto_free char *text =
        cli_builder_try(s, CHECKING_BASE,
                        json_pack("[sssso]", "buildx", "imagetools", "inspect", "--",
                                  json_string_nocheck(image)));
    char *digest = text != NULL ? strstr(text, label) : NULL;
    if (digest == NULL) {
        return NULL;
    }
    digest += strlen(label);
    digest += strspn(digest, " \t");
    digest[strcspn(digest, " \r\n")] = '\0';
    return plug_is_digest(digest) ? mu_xstrdup(digest) : NULL;
}

static char *hash_unpublished(struct cli_session *s,
                              const struct cli_base_search *search,
                              const char *id)
{
    size_t i;
    const json_t *row;
    json_array_foreach (search->stored, i, row) {
        const char *known =
            cli_text(json_object_get(json_object_get(row, "build"), "bases"), id);
        if (known[0] != '\0' && cli_is(row, "repository", search->repository)) {
            return mu_xstrdup(known);
        }
    }
    int fd = cli_builder_open_file(s);
    if (fd < 0) {
        return NULL;
    }
    char *hash = cli_builder_save(s, id, fd) == CLI_DONE ? cli_archive_hash(fd) : NULL;
    (void)close(fd); /* nobody needs its bytes */
    return hash;
}

static char *identify_local(struct cli_session *s,
                            const struct cli_base_search *search,
                            const char *image,
                            const json_t *local)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(local, "digests"), i, entry) {
        const char *digest = plug_repo_digest(json_string_value(entry), image);
        if (digest != NULL) {
            return mu_xstrdup(digest);
        }
    }
    /* Each runner builds or imports such an image itself, and the id has the time. */
    char *hash = hash_unpublished(s, search, cli_text(local, "id"));
    if (hash != NULL) {
        (void)json_object_set_new(search->hashed, cli_text(local, "id"),
                                  json_string(hash));
    }
    return hash;
}

/* Such a builder does not see the engine's images. */
static bool has_external_builder(void)
{
    const char *name = getenv("BUILDX_BUILDER"); /* NOLINT(concurrency-mt-unsafe) */
    return name != NULL && name[0] != '\0' && strcmp(name, "default") != 0;
}

char *cli_base_identify(struct cli_session *s,
                        const struct cli_base_search *search,
                        const char *image)
{
    const char *pin = strchr(image, '@');
    if (pin != NULL) {
        return mu_xstrdup(pin + 1);
    }
    json_auto_t *local = cli_builder_find(s, image);
    const char *platform = cli_text(local, "platform");
    if (local != NULL && !has_external_builder() &&
        strncmp(search->platform, platform, strlen(platform)) == 0) {
        return identify_local(s, search, image, local);
    }
    char *digest = digest_in_registry(s, image);
    if (digest != NULL || local != NULL) {
        return digest;
    }
    /* The classic builder and Podman would pull the image too. */
    free(cli_builder_try(s, CHECKING_BASE,
                         json_pack("[sssso]", "pull", "--platform", search->platform,
                                   "--", json_string_nocheck(image))));
    local = cli_builder_find(s, image);
    return local != NULL ? identify_local(s, search, image, local) : NULL;
}
