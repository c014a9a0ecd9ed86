/* See keeping.h. */
#include "keeping.h"

enum { FIRST_PAUSE_MS = 5 * 1000, DOUBLINGS_MAX = 8 };

struct img_keep_decision img_keep_decide(const struct img_keep_facts *f)
{
    struct img_keep_decision d = {IMG_KEEP_WAIT, IMG_RISK_NONE};
    bool may_begin = !f->is_under_way && (f->is_due || f->has_new_login);
    if (f->access != IMG_PRIVATE && !f->has_any_copy) {
        /* A public image is tested again now and then, because it may become private. */
        if (may_begin && f->may_test) {
            d.action = IMG_KEEP_TEST;
        }
        if (f->access == IMG_UNTESTED && f->has_failed) {
            d.risk = IMG_RISK_FAILED;
        }
    } else if (f->lacks_platform) {
        if (may_begin && f->may_download) {
            d.action = IMG_KEEP_DOWNLOAD;
        }
        d.risk = f->has_failed ? IMG_RISK_FAILED : IMG_RISK_PENDING;
    }
    return d;
}

uint64_t img_keep_pause_ms(unsigned failures)
{
    unsigned doublings = failures > DOUBLINGS_MAX ? DOUBLINGS_MAX : failures - 1;
    return (uint64_t)FIRST_PAUSE_MS << doublings;
}
