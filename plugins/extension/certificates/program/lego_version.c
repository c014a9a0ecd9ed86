/* See lego_version.h. */
#include "lego_version.h"

#include <unistd.h>

#include "base/parse.h"
#include "kit/files.h"
#include "kit/program_call.h"
#include "steps.h"

#define TIMEOUT "PROPAGATION_TIMEOUT"

enum { VERSION_MS = 30 * 1000, USUAL_SECONDS = 120, SLOWEST_SECONDS = 1200 };

/* From the changelog and the source of lego 4.35.2. Before 4.27, it calls an API that
 * Hetzner has closed. Before 4.29 it calls one that Gandi has closed, and before 4.31 it
 * sends Gandi's key in a wrong header. Version 4.9 waits too briefly for many. */
static const struct crt_provider {
    const char *name, *prefix;
    int seconds, since;
} providers[] = {
    {"cloudflare", "CLOUDFLARE_", USUAL_SECONDS, 0},
    {"desec", "DESEC_", USUAL_SECONDS, 0},
    {"digitalocean", "DO_", USUAL_SECONDS, 0},
    {"exec", "EXEC_", USUAL_SECONDS, 0},
    {"gandiv5", "GANDIV5_", SLOWEST_SECONDS, CRT_LEGO(4, 31)},
    {"godaddy", "GODADDY_", USUAL_SECONDS, 0},
    {"hetzner", "HETZNER_", USUAL_SECONDS, CRT_LEGO(4, 27)},
    {"infomaniak", "INFOMANIAK_", USUAL_SECONDS, 0},
    {"ionos", "IONOS_", 900, 0},
    {"netcup", "NETCUP_", 900, 0},
    {"ovh", "OVH_", USUAL_SECONDS, 0},
    {"pdns", "PDNS_", USUAL_SECONDS, 0},
    {"rfc2136", "RFC2136_", USUAL_SECONDS, 0},
    {"route53", "AWS_", USUAL_SECONDS, 0},
};

/* NULL for a provider of --certificates_allow. */
static const struct crt_provider *provider_of(const json_t *input)
{
    for (size_t i = 0; i < MU_COUNT_OF(providers); i++) {
        if (strcmp(providers[i].name, plug_get_text(input, INPUT.provider)) == 0) {
            return &providers[i];
        }
    }
    return NULL;
}

static char *find_lego(const json_t *input)
{
    const char *name = plug_get_text(input, INPUT.lego), *path = crt_variable("PATH");
    mu_auto_free char *all = mu_xstrdup(name[0] == '/' ? ""
                                        : path != NULL ? path
                                                       : "/usr/bin");
    for (char *rest = all; rest != NULL;) {
        mu_auto_free char *file = mu_xasprintf("%s/%s", strsep(&rest, ":"), name);
        if (file[0] == '/' && access(file, X_OK) == 0) {
            return mu_steal(&file);
        }
    }
    return NULL;
}

/* lego prints "lego version 4.35.2 linux/amd64", perhaps with a "v". Debian's build of
 * 4.9.1 prints "dev" for the number, so that is the answer if there is none. */
static int version_of(const char *path)
{
    MU_AUTO_BUF(text, 4096);
    struct program_call call = {.argv = (const char *const[]){path, "--version", NULL},
                                .output = &text,
                                .limit_ms = VERSION_MS,
                                .has_own_group = true};
    int status = program_call(&call);
    const char *at = strstr(mu_buf_str(&text), "version ");
    if (status != 0 || at == NULL) {
        return CRT_LEGO(4, 9);
    }
    at += 8 + (at[8] == 'v');
    uint64_t major = plug_scan_u64(&at);
    if (*at != '.') {
        return CRT_LEGO(4, 9);
    }
    at++;
    uint64_t minor = plug_scan_u64(&at);
    return major > 0 && major < 1000 && minor < 1000 ? (int)CRT_LEGO(major, minor)
                                                     : CRT_LEGO(4, 9);
}

json_t *crt_lego_find(const json_t *input, struct crt_lego *out)
{
    *out = (struct crt_lego){.path = find_lego(input)};
    if (out->path == NULL) {
        return CRT_FAILURE(
            "the leader lacks the program '%s': install the package lego on all masters",
            plug_get_text(input, INPUT.lego));
    }
    out->version = version_of(out->path);
    const struct crt_provider *p = provider_of(input);
    const json_t *variables = plug_get(input, INPUT.variables);
    if (p != NULL && out->version < p->since) {
        return CRT_FAILURE("the leader's lego %d.%d cannot reach %s: get lego %d.%d or "
                           "newer for all masters, and name it in --certificates_lego",
                           out->version / 1000, out->version % 1000, p->name,
                           p->since / 1000, p->since % 1000);
    }
    if (plug_get(variables, VARIABLES.HETZNER_API_KEY) != NULL &&
        plug_get(variables, VARIABLES.HETZNER_API_TOKEN) == NULL) {
        return CRT_FAILURE("Hetzner has closed the API of HETZNER_API_KEY: give a token "
                           "of its Cloud API as HETZNER_API_TOKEN");
    }
    return NULL;
}

/* The seconds of the zone's variable. 0: there is none. -1: it is no positive number. */
static int64_t given_seconds(const json_t *input)
{
    const char *name;
    const json_t *value;
    json_object_foreach (plug_get(input, INPUT.variables), name, value) {
        uint64_t seconds;
        if (strstr(name, TIMEOUT) != NULL) {
            return mu_parse_u64(json_string_value(value), &seconds, NULL) == 0 &&
                           seconds > 0 && seconds < INT32_MAX
                       ? (int64_t)seconds
                       : -1;
        }
    }
    return 0;
}

json_t *crt_provider_check(const json_t *input)
{
    int64_t seconds = given_seconds(input);
    if (seconds < 0 || seconds > CRT_PROPAGATION_MAX_SECONDS) {
        return CRT_FAILURE(TIMEOUT " must be a number of seconds from 1 to %d",
                           CRT_PROPAGATION_MAX_SECONDS);
    }
    /* A zone of the other providers may come before lego is installed. */
    const struct crt_provider *p = provider_of(input);
    struct crt_lego lego = {0};
    json_t *failure = p != NULL && p->since > 0 ? crt_lego_find(input, &lego) : NULL;
    free(lego.path);
    return failure != NULL ? failure : json_object();
}

int64_t crt_propagation_seconds(const json_t *input, int64_t least, char **out_variable)
{
    const struct crt_provider *p = provider_of(input);
    int64_t usual = p != NULL ? p->seconds : SLOWEST_SECONDS,
            given = given_seconds(input);
    int64_t seconds = given > 0 ? given : usual > least ? usual : least;
    /* lego calls Muster's own code for Cloudflare as the provider `exec`. */
    *out_variable =
        p == NULL
            ? NULL
            : mu_xasprintf("%s" TIMEOUT,
                           strcmp(p->name, "cloudflare") == 0 ? "EXEC_" : p->prefix);
    return seconds < CRT_PROPAGATION_MAX_SECONDS ? seconds : CRT_PROPAGATION_MAX_SECONDS;
}
