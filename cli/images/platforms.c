/* See platforms.h. */
#include "cli/images/platforms.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"

static bool runs_on(const char *image, const char *host)
{
    /* These processors also run the programs of their 32-bit ancestors. */
    static const char *const older[][2] = {{"linux/386", "linux/amd64"},
                                           {"linux/arm", "linux/arm64"}};
    for (size_t i = 0; i < MU_COUNT_OF(older); i++) {
        if (strcmp(image, older[i][0]) == 0 && strcmp(host, older[i][1]) == 0) {
            return true;
        }
    }
    return strcmp(image, host) == 0;
}

static bool knows_all_hosts(const json_t *listing)
{
    return json_is_true(json_object_get(listing, "platforms_known"));
}

enum cli_fit cli_platform_fit(const json_t *listing, const char *platform)
{
    const json_t *host, *hosts = json_object_get(listing, "platforms");
    size_t i, count = 0;
    json_array_foreach (hosts, i, host) {
        count += json_is_string(host) && runs_on(platform, json_string_value(host));
    }
    if (count == 0) {
        return knows_all_hosts(listing) ? CLI_FITS_NONE : CLI_FITS_NONE_KNOWN;
    }
    return count == json_array_size(hosts) ? CLI_FITS_ALL : CLI_FITS_SOME;
}

char *cli_platform_explain(const json_t *listing, const char *image, const char *platform)
{
    const json_t *hosts = json_object_get(listing, "platforms");
    mu_auto_free char *all = cli_joined(hosts);
    bool is_guess = !knows_all_hosts(listing) && json_array_size(hosts) == 1;
    return mu_xasprintf("The image %s is for %s, but %s %s.", image, platform,
                        is_guess ? "the leading master runs" : "the hosts run", all);
}
