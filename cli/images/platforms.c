/* See platforms.h. */
#include "cli/images/platforms.h"

#include "base/alloc.h"
#include "cli/fields.h"
#include "containers/images/codec_oci.h"

static bool runs_on(const char *image, const char *host)
{
    const struct plug_oci_platform of_image = plug_oci_parse_platform(image);
    const struct plug_oci_platform of_host = plug_oci_parse_platform(host);
    return plug_oci_runs_on(&of_image, &of_host);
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
