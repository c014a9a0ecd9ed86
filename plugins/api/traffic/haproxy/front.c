/* See front.h. */
#include "front.h"

#include <string.h>

/* An old worker passes the request on, because only the current one hears of changes. */
#define IS_HEALTH_CHECK "{ path " PLUG_HEALTH_PATH " } !{ stopping }"
#define HEALTH_ANSWER "content-type text/plain hdr cache-control no-store string"

bool hap_front_is_covered(const char *gateway_ip, const char *address)
{
    return strcmp(gateway_ip, "0.0.0.0") == 0 ? strchr(address, ':') == NULL
                                              : strcmp(gateway_ip, address) == 0;
}

bool hap_front_is_floating(const struct hap_front *f, const char *ip)
{
    for (size_t i = 0; f != NULL && i < f->wishes.address_count; i++) {
        if (strcmp(f->wishes.addresses[i], ip) == 0) {
            return true;
        }
    }
    return false;
}

void hap_front_write_description(const struct hap_front *f, struct mu_buf *out)
{
    if (f == NULL || f->wishes.address_count == 0) {
        return;
    }
    (void)mu_buf_puts(out, "    description serves");
    for (size_t i = 0; i < f->wishes.address_count; i++) {
        if (f->is_served[i]) {
            (void)mu_buf_printf(out, " [%s]", f->wishes.addresses[i]);
        }
    }
    (void)mu_buf_putc(out, '\n');
}

void hap_front_write_rules(const struct hap_front *f, struct mu_buf *out)
{
    if (f != NULL) {
        /* The first rule also notes the time, so that other requests pass fewer rules. */
        (void)mu_buf_puts(out, "    http-request return status 200 " HEALTH_ANSWER
                               " \"serving\\n\" if " IS_HEALTH_CHECK
                               " { date,set-var(" PLUG_ASKED_VARIABLE ") -m found }"
                               " { var(" PLUG_HEALTH_VARIABLE ") -m int 1 }\n"
                               "    http-request return status 503 " HEALTH_ANSWER
                               " \"use another gateway\\n\" if " IS_HEALTH_CHECK "\n");
    }
}

void hap_front_write_health(const struct hap_front *f, struct mu_buf *out)
{
    if (f != NULL) {
        (void)mu_buf_printf(out, "global\n    set-var " PLUG_HEALTH_VARIABLE " int(%d)\n",
                            f->wishes.is_healthy);
    }
}
