/* Decides what the leader does about one image that a project pulls with its registry
 * credentials, and what the status says about it. Pure. README.md has the rules. */
#ifndef IMAGES_KEEPING_H
#define IMAGES_KEEPING_H

#include <stdbool.h>
#include <stdint.h>

/* What the registry has said to a request without credentials. */
enum img_access { IMG_UNTESTED, IMG_PUBLIC, IMG_PRIVATE };

struct img_keep_facts {
    enum img_access access;
    bool has_any_copy;   /* only a private image gets one, so it replaces the test */
    bool lacks_platform; /* the image runs on a host for which there is no copy */
    bool is_under_way;   /* a test or a download */
    bool has_failed;     /* the last attempt */
    bool is_due;         /* the pause after the last attempt is over */
    bool has_new_login;  /* since the last attempt began */
    bool may_test, may_download; /* other images leave room for that */
};

enum img_keep_action { IMG_KEEP_WAIT, IMG_KEEP_TEST, IMG_KEEP_DOWNLOAD };
/* Why a failover depends on the registry. */
enum img_keep_risk {
    IMG_RISK_NONE,
    IMG_RISK_PENDING,
    IMG_RISK_FAILED,
};

struct img_keep_decision {
    enum img_keep_action action;
    enum img_keep_risk risk;
};
struct img_keep_decision img_keep_decide(const struct img_keep_facts *f);

/* The pause after this many failures in a row, which is at least 1. */
uint64_t img_keep_pause_ms(unsigned failures);

#endif
