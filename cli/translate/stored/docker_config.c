/* See docker_config.h. */
#include "cli/translate/stored/docker_config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/user_files.h"
#include "containers/images/codec_credentials.h"
#include "kit/program_call.h"
#include "os/beyond_posix.h"

/* A helper may wait for the user to unlock a keyring. */
enum { DOCKER_CONFIG_MAX = 1024 * 1024, CREDENTIAL_HELPER_MS = 120 * 1000 };

static char *docker_config_path(void)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the CLI has one thread */
    const char *directory = getenv("DOCKER_CONFIG"), *home = getenv("HOME");
    if (directory != NULL && directory[0] != '\0') {
        return mu_xasprintf("%s/config.json", directory);
    }
    return mu_xasprintf("%s/.docker/config.json", home != NULL ? home : "");
}

/* Returns the result of program_call(). */
static int
run_credential_helper(const char *name, const char *address, struct mu_buf *out)
{
    int input = os_scratch_file("registry");
    if (input < 0) {
        return -errno;
    }
    const char *const argv[] = {name, "get", NULL};
    struct program_call call = {.argv = argv,
                                .input_fd = input,
                                .errors_fd = STDERR_FILENO,
                                .output = out,
                                .limit_ms = CREDENTIAL_HELPER_MS};
    int status =
        pwrite(input, address, strlen(address), 0) < 0 ? -errno : program_call(&call);
    (void)close(input); /* it was only in memory */
    return status;
}

static int ask_credential_helper(const struct plug_registry_entry *entry,
                                 json_t *auths,
                                 struct mu_error *err)
{
    MU_AUTO_BUF(output, DOCKER_CONFIG_MAX);
    mu_auto_free char *name = mu_xasprintf("docker-credential-%s", entry->helper);
    int status = strchr(name, '/') != NULL
                     ? -EINVAL
                     : run_credential_helper(name, entry->address, &output);
    if (status < 0) {
        return mu_fail(err, status,
                       "Cannot run %s, which Docker's config.json names for %s: %s.",
                       name, entry->registry, mu_strerror(status));
    }
    /* The helpers' protocol has no other sign of a missing entry. */
    if (status != 0 && strstr(mu_buf_str(&output), "credentials not found") != NULL) {
        return 0;
    }
    json_auto_t *response = json_loads(mu_buf_str(&output), 0, NULL);
    if (status != 0 || !json_is_object(response)) {
        return mu_fail(err, MU_E_INVALID,
                       "%s has failed for %s. Run 'docker login' again.", name,
                       entry->registry);
    }
    const char *user = cli_text(response, "Username"),
               *secret = cli_text(response, "Secret");
    if (strcmp(user, "<token>") == 0) {
        (void)json_object_set_new(auths, entry->registry,
                                  json_pack("{ss}", "identitytoken", secret));
    } else if (secret[0] != '\0') {
        (void)json_object_set_new(
            auths, entry->registry,
            json_pack("{ssss}", "username", user, "password", secret));
    }
    return 0;
}

int cmp_docker_config_read(const char *image, json_t *auths, struct mu_error *err)
{
    MU_AUTO_BUF(text, DOCKER_CONFIG_MAX);
    mu_auto_free char *path = docker_config_path();
    int rc = cli_read_bytes(path, &text);
    if (rc == -ENOENT || (rc == 0 && text.len == 0)) {
        return 0;
    }
    if (rc < 0) {
        return mu_fail(err, rc, "Cannot read %s: %s.", path, mu_strerror(rc));
    }
    struct plug_registry_entry entry;
    struct mu_error why;
    rc = plug_registry_entry_decode(mu_buf_str(&text), text.len, image, &entry, &why);
    if (rc < 0) {
        rc = mu_fail(err, rc, "Cannot use %s: %s.", path, why.text);
    } else if (entry.helper != NULL) {
        rc = ask_credential_helper(&entry, auths, err);
    } else if (entry.json != NULL) {
        (void)json_object_set_new(auths, entry.registry, json_loads(entry.json, 0, NULL));
    }
    plug_registry_entry_release(&entry);
    return rc;
}
